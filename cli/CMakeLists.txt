# homeport_cli: all but the two mains; pure parts first.
homeport_library(cli_parts
  messaging/irc.cc common/output.cc
  LINK homeport_core nlohmann_json::nlohmann_json fmt::fmt PkgConfig::XXHASH)
homeport_library(cli
  common/accounts.cc bench/bench.cc bench/bench_cluster.cc bench/bench_names.cc messaging/chat.cc common/cluster.cc common/command_line.cc messaging/contact.cc admin/coordination.cc messaging/record.cc demo.cc messaging/device.cc messaging/group.cc admin/history.cc common/http_get.cc messaging/ids.cc messaging/import_irc.cc common/journal.cc local/local_cluster.cc
  local/make_cluster.cc local/make_region.cc common/messages.cc migrate/migrate.cc migrate/migrator.cc migrate/moving.cc messaging/names.cc common/progress.cc queue/queue.cc
  queue/queue_entries.cc queue/queue_group.cc queue/queue_report.cc queue/queue_status.cc queue/queue_verify.cc admin/region.cc local/region_add.cc common/region_orders.cc messaging/send.cc admin/status.cc local/supervisor.cc local/supervisor_growth.cc messaging/sync.cc local/up.cc local/up_state.cc messaging/user.cc failover/dead_region.cc failover/failover.cc failover/failover_facts.cc failover/failover_plan.cc
  failover/rejoin.cc migrate/refill.cc migrate/drained_list.cc migrate/homecoming.cc common/who_moves.cc local/region_kill.cc local/region_ready.cc failover/conflicts.cc
  admin/verify.cc
  LINK homeport_cli_parts homeport_bench homeport_client homeport_region_host
       homeport_queue_server homeport_coordination_os homeport_messaging CLI11::CLI11
       PkgConfig::HTTPLIB)
homeport_program(homeport main.cc LINK homeport_cli)
homeport_program(homeportd homeportd.cc coordinator.cc
  LINK homeport_cli_parts homeport_coordination_os homeport_region_host homeport_queue_server CLI11::CLI11)
homeport_test(cli_test
  tests/irc_test.cc tests/output_test.cc
  LINK homeport_cli_parts)
homeport_test(cli_cluster_test
  tests/make_cluster_test.cc tests/make_region_test.cc tests/migrator_test.cc tests/queue_test.cc tests/queue_entries_test.cc tests/failover_plan_test.cc tests/who_moves_test.cc tests/moving_test.cc tests/drained_list_test.cc
  ../core/tests/messaging/world.cc
  LINK homeport_cli)
