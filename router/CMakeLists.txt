# homeport_gateway and homeport_api: pure. homeport_client: the library applications link. homeport_front: its HTTP
# counterpart. homeport_region_host: assembly.
homeport_library(gateway
  gateway.cc gateway_acknowledgements.cc gateway_arrivals.cc gateway_commands.cc gateway_orders.cc gateway_polls.cc gateway_reads.cc gateway_strangers.cc
  admission.cc region_report.cc gateway_door.cc arrivals.cc follower.cc follow_journal.cc region_states.cc long_polls.cc local_reads.cc directory.cc strangers.cc request_rates.cc renumber.cc token_bucket.cc wire_request.cc wire_change.cc wire_response.cc wire_response_encode.cc
  snapshot_wire.cc
  SCHEMAS client.capnp snapshot.capnp
  LINK homeport_replicator)
homeport_library(api
  api.cc api_args.cc api_answers.cc stream_session.cc upstream.cc forwarder.cc
  LINK homeport_gateway nlohmann_json::nlohmann_json)
homeport_library(front
  http_front.cc front_hub.cc gateway_host.cc account_maker.cc
  LINK homeport_api homeport_client homeport_os Boost::headers)
homeport_library(client
  calls.cc client.cc client_accounts.cc client_calls.cc client_names.cc session.cc seen_messages.cc
  LINK homeport_gateway homeport_os)
homeport_library(region_host
  region_host.cc region_directory.cc region_coordination.cc region_ids.cc region_fence.cc region_metrics.cc region_watch.cc store_flusher.cc shard_digester.cc
  neighbours.cc pulse.cc region_groups.cc region_queues.cc bootstrap.cc snapshot_lender.cc
  region_takeovers.cc relay_fetcher.cc tail_host.cc trimmed_tail.cc known_elsewhere.cc
  LINK homeport_gateway homeport_front homeport_relay homeport_coordination_os homeport_os)
# Regions for the gateway's tests come from those of the messaging core.
homeport_test(router_test
  tests/wire_test.cc tests/gateway_test.cc tests/gateway_news_test.cc tests/gateway_arrivals_test.cc tests/gateway_strangers_test.cc
  tests/gateway_door_test.cc tests/gateway_limits_test.cc tests/gateway_fence_test.cc
  tests/acknowledgements_test.cc tests/repeat_filter_test.cc tests/token_bucket_test.cc tests/calls_test.cc tests/client_test.cc tests/client_regions_test.cc tests/session_test.cc tests/seen_messages_test.cc tests/reading_order_test.cc
  tests/drafts_test.cc tests/first_sync_test.cc tests/follower_test.cc tests/gateway_orders_test.cc tests/record_reads_test.cc tests/handles_test.cc tests/gateway_takeovers_test.cc
  tests/trimmed_tail_test.cc
  ../core/tests/messaging/world.cc
  LINK homeport_client homeport_region_host)
# Worlds with gateways: those of the client library, and of regions with leases.
homeport_test(gateway_worlds_test
  tests/gateway_worlds_test.cc tests/fenced_worlds_test.cc
  ../replicator/tests/world.cc ../replicator/tests/world_checks.cc ../replicator/tests/witness.cc
  ../replicator/tests/failovers.cc
  LINK homeport_client homeport_coordination)
homeport_test(api_test
  tests/api_test.cc tests/stream_session_test.cc tests/upstream_test.cc tests/forwarder_test.cc
  ../core/tests/messaging/world.cc
  LINK homeport_api)
target_compile_definitions(router_test PRIVATE HOMEPORT_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
target_compile_definitions(api_test PRIVATE HOMEPORT_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
homeport_test(region_host_test
  tests/region_host_test.cc tests/region_watch_test.cc tests/store_flusher_test.cc tests/neighbours_test.cc tests/region_coordination_test.cc
  tests/region_fence_test.cc tests/bootstrap_test.cc tests/region_takeovers_test.cc tests/relay_fetcher_test.cc tests/known_elsewhere_test.cc
  LINK homeport_client homeport_region_host)
target_compile_definitions(region_host_test PRIVATE TEST_SERVER="$<TARGET_FILE:coordination_test_server>")
add_dependencies(region_host_test coordination_test_server)
