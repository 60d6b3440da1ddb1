# homeport_coordination: messages, codec, the machines, pure. homeport_coordination_os: our own server, and
# clients of it and of etcd.
homeport_library(coordination
  protocol/messages.cc protocol/codec.cc store/store_machine.cc store/memory_coordination.cc protocol/settler.cc protocol/mirror.cc protocol/lease_keeper.cc backends/etcd_json.cc
  protocol/record_change.cc registry/registry.cc registry/region_lease.cc registry/takeover_registry.cc registry/takeover_clerk.cc registry/auto_failover.cc
  SCHEMAS protocol/coordination.capnp
  LINK homeport_messaging nlohmann_json::nlohmann_json)
homeport_library(coordination_os
  backends/coordination_server.cc backends/embedded_client.cc backends/etcd_client.cc backends/http_transfers.cc backends/open.cc
  LINK homeport_coordination homeport_os PkgConfig::CURL)
homeport_program(coordination_test_server tests/test_server.cc LINK homeport_coordination_os)
homeport_test(coordination_test
  tests/store_machine_test.cc tests/codec_test.cc tests/etcd_json_test.cc tests/registry_test.cc tests/region_lease_test.cc tests/takeover_registry_test.cc tests/takeover_clerk_test.cc
  tests/lossy_network_test.cc tests/auto_failover_test.cc
  tests/embedded_client_test.cc tests/etcd_client_test.cc tests/conformance_test.cc tests/memory_backend.cc tests/embedded_backend.cc tests/etcd_backend.cc
  LINK homeport_coordination_os TIMEOUT 240)
target_compile_definitions(coordination_test PRIVATE
  TEST_SERVER="$<TARGET_FILE:coordination_test_server>")
add_dependencies(coordination_test coordination_test_server)
