# End-to-end tests: real processes, by default in the production shape (../harness/README.md).
# Each runs a cluster of a dozen processes, and so takes a core.
macro(homeport_e2e_test name script)
  homeport_script_test(e2e.${name} ${script} BUSY ${ARGN})
endmacro()

# Under a sanitizer, a test that measures a rate or a load has no processor time to share.
set(alone_if_sanitized "")
if(HOMEPORT_SANITIZE)
  set(alone_if_sanitized ALONE)
endif()

# The core tests, which run on every commit.
homeport_script_test(e2e.alerts alerts_test.py)
homeport_e2e_test(api api_test.py SECONDS 20)
homeport_e2e_test(backup backup_test.py SECONDS 15 ARGS whole_cluster)
homeport_e2e_test(cli cli_test.py ${alone_if_sanitized} SECONDS 25)
homeport_script_test(e2e.help help_test.py SECONDS 5)
homeport_e2e_test(hosts hosts_test.py SECONDS 5 ARGS planning port_of_former_incarnation readiness)
homeport_e2e_test(import_own_again import_test.py SECONDS 15 ARGS own again)
homeport_e2e_test(messaging messaging_test.py SECONDS 60 TIMEOUT 600)
homeport_e2e_test(network network_test.py SECONDS 5 ARGS stock_clients)
homeport_e2e_test(nodes_zones nodes_test.py SECONDS 25 ARGS zones)
homeport_e2e_test(operators operators_test.py SECONDS 20
  ARGS viewers bodies audit_over_http failover_by_token)
homeport_e2e_test(overload overload_test.py SECONDS 5 ARGS bad_keys deadlines)
homeport_e2e_test(queue_alone queue_alone_test.py SECONDS 5)
homeport_e2e_test(round_trip round_trip_test.py SECONDS 30 TIMEOUT 600)
homeport_e2e_test(tls tls_test.py SECONDS 20)
homeport_e2e_test(tokens tokens_test.py SECONDS 30)
homeport_e2e_test(tutorial tutorial_test.py SECONDS 60 TIMEOUT 600)
homeport_e2e_test(visibility visibility_test.py SECONDS 30)
homeport_e2e_test(demo ${CMAKE_BINARY_DIR}/bin/homeport ALONE ARGS demo)

foreach(name amnesiac browser chat crowd follow front gateway migrate names region_add saved_files)
  homeport_e2e_test(${name} ${name}_test.py SLOW SECONDS 25 TIMEOUT 900)
endforeach()
if(NOT HOMEPORT_SANITIZE)  # A sanitizer must be loaded first, and so must libfaketime.
  homeport_e2e_test(clock clock_test.py SLOW SECONDS 20)
endif()
homeport_e2e_test(false_success false_success_test.py SLOW SECONDS 40 ARGS authority signals)
homeport_e2e_test(backup_archive backup_test.py SLOW SECONDS 35 ARGS damage point_in_time)
homeport_e2e_test(backup_faults backup_test.py SLOW SECONDS 60 TIMEOUT 600
  ARGS under_traffic across_failover incomplete_archive secure)
homeport_e2e_test(bad_input bad_input_test.py SLOW SECONDS 60 TIMEOUT 600)
homeport_e2e_test(chat_public chat_test.py SLOW SECONDS 20 ARGS public)
homeport_e2e_test(coordination coordination_test.py SLOW SECONDS 35)
homeport_e2e_test(directories directories_test.py SLOW SECONDS 45 TIMEOUT 600)
homeport_e2e_test(drain drain_test.py SLOW SECONDS 25 TIMEOUT 600)
homeport_e2e_test(etcd_tls etcd_tls_test.py SLOW SECONDS 45 TIMEOUT 600)
homeport_e2e_test(failover failover_test.py SLOW SECONDS 100 TIMEOUT 600)
homeport_e2e_test(failover_by_lease failover_by_lease_test.py SLOW ALONE SECONDS 40)
homeport_e2e_test(failover_on_etcd failover_on_etcd_test.py SLOW ALONE SECONDS 20)
homeport_e2e_test(full_disk full_disk_test.py SLOW SECONDS 50)
homeport_e2e_test(groups groups_test.py SLOW SECONDS 100 TIMEOUT 900)
foreach(story add_and_remove abandoned_addition started_before_setup rejoin restore_to_hosts
        slow_store)
  homeport_e2e_test(hosts_${story} hosts_test.py SLOW ALONE SECONDS 50 TIMEOUT 900 ARGS ${story})
endforeach()
homeport_e2e_test(import_own_quiet import_test.py SLOW SECONDS 10 ARGS own quiet)
homeport_e2e_test(import_real_faults import_test.py SLOW SECONDS 130 TIMEOUT 1800
  ARGS real faults)
homeport_e2e_test(import_real_live import_test.py SLOW SECONDS 90 TIMEOUT 900 ARGS real live)
homeport_e2e_test(import_real_quiet import_test.py SLOW SECONDS 200 TIMEOUT 1800
  ARGS real quiet)
homeport_e2e_test(left_behind left_behind_test.py SLOW SECONDS 25)
homeport_e2e_test(life life_test.py SLOW ALONE SECONDS 25 TIMEOUT 600)
homeport_e2e_test(names_conflict names_conflict_test.py SLOW SECONDS 20 TIMEOUT 600)
homeport_e2e_test(names_failover names_failover_test.py SLOW SECONDS 100 TIMEOUT 600)
homeport_e2e_test(network_addresses network_test.py SLOW SECONDS 20
  ARGS ipv6 listen_addresses wildcard_addresses)
homeport_e2e_test(nodes_commands nodes_test.py SLOW ALONE SECONDS 40
  ARGS commands addresses foreign_directories)
homeport_e2e_test(nodes_hosts nodes_test.py SLOW SECONDS 40 ARGS rebuild separate_hosts long_poll)
foreach(story convert convert_after_failover etcd failover lease moves replicas)
  homeport_e2e_test(nodes_${story} nodes_regions_test.py SLOW ALONE SECONDS 35 TIMEOUT 600
    ARGS ${story})
endforeach()
homeport_e2e_test(oidc oidc_test.py SLOW SECONDS 35 TIMEOUT 600)
homeport_e2e_test(old_copy old_copy_test.py SLOW SECONDS 35 TIMEOUT 600)
homeport_e2e_test(operators_roles operators_test.py SLOW SECONDS 30 TIMEOUT 600
  ARGS operators processes audit failover_without_provider exposure)
homeport_e2e_test(outage_local outage_test.py SLOW SECONDS 40
  ARGS full_store failing_store stuck_loop standalone_gateway)
homeport_e2e_test(outage_peers outage_test.py SLOW SECONDS 45
  ARGS no_quorum lost_lease dead_replica dead_coordinator restart)
homeport_e2e_test(overload_floods overload_test.py SLOW ALONE SECONDS 35 TIMEOUT 900
  ARGS daemon nodes)
homeport_e2e_test(replace replace_test.py SLOW SECONDS 40 TIMEOUT 900)
homeport_e2e_test(return return_test.py SLOW SECONDS 150 TIMEOUT 900)
foreach(story tls secret)
  homeport_e2e_test(rollout_${story} tls_rollout_test.py SLOW ALONE SECONDS 120 TIMEOUT 1200
    ARGS ${story})
endforeach()
homeport_e2e_test(silent_peers silent_peers_test.py SLOW SECONDS 90 TIMEOUT 600)
homeport_e2e_test(tls_files tls_test.py SLOW SECONDS 35
  ARGS wrong_servers bad_files outside_ca daemon_ports queue_through_stunnel)
homeport_e2e_test(tls_limits tls_test.py SLOW SECONDS 65 TIMEOUT 600
  ARGS connection_limit unfinished_requests monitoring_limits time_limits)
homeport_e2e_test(tokens_nodes tokens_test.py SLOW SECONDS 20 ARGS nodes own_keys)
homeport_e2e_test(trim trim_test.py SLOW SECONDS 30 TIMEOUT 900)
homeport_e2e_test(upgrade upgrade_test.py SLOW ALONE SECONDS 70 TIMEOUT 900 ARGS stops_and_resumes)
homeport_e2e_test(volumes volumes_test.py SLOW SECONDS 50 TIMEOUT 600)
homeport_e2e_test(wan wan_test.py SLOW ALONE SECONDS 10)

# Scenarios of docker/scenarios as processes: tests/scenarios/README.md. `make docker-test` runs
# them in containers.
function(homeport_scenario_test name scenario)
  homeport_e2e_test(scenario_${name} ../scenarios/run.py SLOW ALONE SECONDS 35 TIMEOUT 600
    ARGS ${CMAKE_SOURCE_DIR}/docker/scenarios/${scenario}.toml ${ARGN}
         --out ${CMAKE_BINARY_DIR}/scenario-runs)
endfunction()
homeport_script_test(scenarios.runner ../scenarios/runner_test.py)
if(NOT HOMEPORT_SANITIZE)  # Their seconds are real ones.
  foreach(scenario replica_killed last_copy asymmetric_cut flapping_link narrow_wan writer_stopped
          disk_replaced daemon_killed users_move clock_set_back region_fails_over region_cut_off
          zombie nodes_conversion)
    homeport_scenario_test(${scenario} ${scenario})
  endforeach()
  foreach(scenario node_killed zone_silent zone_lost_in_isolation node_maintenance node_disk_lost)
    homeport_scenario_test(${scenario} ${scenario} --secure)
  endforeach()
  homeport_scenario_test(last_copy_without_copies last_copy --off copies)
endif()

include(console.cmake)
include(dashboard.cmake)
include(conversations.cmake)
include(sdk.cmake)
