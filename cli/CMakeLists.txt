# homeport_cli: all but the two mains; pure parts first.
homeport_library(cli_parts
  irc.cc output.cc
  LINK homeport_core nlohmann_json::nlohmann_json fmt::fmt PkgConfig::XXHASH)
homeport_library(cli
  accounts.cc bench.cc bench_cluster.cc bench_names.cc chat.cc cluster.cc command_line.cc contact.cc coordination.cc record.cc demo.cc device.cc group.cc history.cc http_get.cc ids.cc import_irc.cc journal.cc local_cluster.cc
  make_cluster.cc make_region.cc messages.cc migrate.cc migrator.cc moving.cc names.cc progress.cc queue.cc
  queue_entries.cc queue_group.cc queue_report.cc queue_status.cc queue_verify.cc region.cc region_add.cc region_orders.cc send.cc status.cc supervisor.cc supervisor_growth.cc sync.cc up.cc up_state.cc user.cc dead_region.cc failover.cc failover_facts.cc failover_plan.cc
  rejoin.cc refill.cc drained_list.cc homecoming.cc who_moves.cc region_kill.cc region_ready.cc conflicts.cc
  verify.cc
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
