# End-to-end tests: real processes, driven through the CLI. Python's standard library only.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(HOMEPORT_IRC_LOGS "${CMAKE_SOURCE_DIR}/../shared/data/ubuntu-irc" CACHE PATH
    "Real chat logs; tests that need them skip when they are not there")

# One at a time, and first (COST), so that unit tests run beside them while they wait. ALONE: not even those, for one that
# counts in real seconds.
function(homeport_e2e_test name script)
  cmake_parse_arguments(A "ALONE" "TIMEOUT" "ARGS" ${ARGN})
  if(NOT A_TIMEOUT)
    set(A_TIMEOUT 300)
  endif()
  homeport_timeout(A_TIMEOUT)
  add_test(NAME e2e.${name}
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${A_ARGS})
  set_tests_properties(e2e.${name} PROPERTIES
    TIMEOUT ${A_TIMEOUT} SKIP_RETURN_CODE 77 RUN_SERIAL ${A_ALONE} RESOURCE_LOCK e2e
    ENVIRONMENT "HOMEPORT_BIN=${CMAKE_BINARY_DIR}/bin;HOMEPORT_IRC_LOGS=${HOMEPORT_IRC_LOGS};PYTHONDONTWRITEBYTECODE=1")
  if(NOT A_ALONE)
    set_tests_properties(e2e.${name} PROPERTIES COST 1000)
  endif()
endfunction()

homeport_e2e_test(import_own_quiet import_test.py ARGS own quiet)
homeport_e2e_test(import_own_again import_test.py ARGS own again)
homeport_e2e_test(import_real_quiet import_test.py ARGS real quiet TIMEOUT 900)
homeport_e2e_test(import_real_faults import_test.py ARGS real faults TIMEOUT 1800)
homeport_e2e_test(import_real_live import_test.py ARGS real live TIMEOUT 900)
homeport_e2e_test(trim trim_test.py TIMEOUT 900)
homeport_e2e_test(cli cli_test.py)
homeport_e2e_test(coordination coordination_test.py)
homeport_e2e_test(bad_input bad_input_test.py)
homeport_e2e_test(api api_test.py)
homeport_e2e_test(front front_test.py)
homeport_e2e_test(gateway gateway_test.py)
homeport_e2e_test(wan wan_test.py ALONE)
homeport_e2e_test(chat chat_test.py)
homeport_e2e_test(chat_public chat_test.py ARGS public)
homeport_e2e_test(browser browser_test.py)
homeport_e2e_test(full_disk full_disk_test.py)
homeport_e2e_test(queue_alone queue_alone_test.py)
homeport_e2e_test(replace replace_test.py TIMEOUT 900)
homeport_e2e_test(amnesiac amnesiac_test.py TIMEOUT 900)
homeport_e2e_test(groups groups_test.py TIMEOUT 900)
homeport_e2e_test(migrate migrate_test.py TIMEOUT 900)
homeport_e2e_test(drain drain_test.py TIMEOUT 600)
homeport_e2e_test(follow follow_test.py)
homeport_e2e_test(region_add region_add_test.py TIMEOUT 900)
homeport_e2e_test(names names_test.py)
homeport_e2e_test(names_failover names_failover_test.py TIMEOUT 600)
homeport_e2e_test(names_conflict names_conflict_test.py TIMEOUT 600)
homeport_e2e_test(failover failover_test.py TIMEOUT 600)
homeport_e2e_test(return return_test.py TIMEOUT 600)
homeport_e2e_test(old_copy old_copy_test.py TIMEOUT 600)
homeport_e2e_test(life life_test.py TIMEOUT 600)
homeport_e2e_test(failover_by_lease failover_by_lease_test.py ALONE)
homeport_e2e_test(failover_on_etcd failover_on_etcd_test.py ALONE)
homeport_e2e_test(left_behind left_behind_test.py)

# The story that a newcomer sees first.
add_test(NAME e2e.demo COMMAND homeport demo)
set(DEMO_TIMEOUT 300)
homeport_timeout(DEMO_TIMEOUT)
set_tests_properties(e2e.demo PROPERTIES TIMEOUT ${DEMO_TIMEOUT} RUN_SERIAL TRUE)

# Scenarios of docker/scenarios, the short ones: most as processes, some in containers; tests/scenarios/README.md.
function(homeport_scenario_test name)
  cmake_parse_arguments(A "" "OFF" "" ${ARGN})
  set(off "")
  set(without "")
  if(A_OFF)
    set(off --off ${A_OFF})
    set(without _without_${A_OFF})
  endif()
  homeport_e2e_test(scenario_${name}${without} ../scenarios/run.py ALONE TIMEOUT 240
    ARGS ${CMAKE_SOURCE_DIR}/docker/scenarios/${name}.toml ${off} --out ${CMAKE_BINARY_DIR}/scenario-runs)
endfunction()
add_test(NAME scenarios.runner COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/tests/scenarios/runner_test.py)
set_tests_properties(scenarios.runner PROPERTIES TIMEOUT 60 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
if(NOT HOMEPORT_SANITIZE)  # their seconds are real ones
  foreach(scenario replica_killed last_copy asymmetric_cut flapping_link narrow_wan writer_stopped disk_replaced daemon_killed
          users_move clock_set_back region_fails_over region_cut_off zombie)
    homeport_scenario_test(${scenario})
  endforeach()
  homeport_scenario_test(last_copy OFF copies)
  add_test(NAME e2e.scenarios_in_containers
           COMMAND ${CMAKE_SOURCE_DIR}/tests/scenarios/docker_test.sh --out ${CMAKE_BINARY_DIR}/scenario-runs
                   ${CMAKE_SOURCE_DIR}/docker/scenarios/zone_lost.toml
                   ${CMAKE_SOURCE_DIR}/docker/scenarios/coordination_cut.toml)
  set_tests_properties(e2e.scenarios_in_containers PROPERTIES
    TIMEOUT 600 SKIP_RETURN_CODE 77 RUN_SERIAL TRUE ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endif()
