# homeport_gateway and homeport_api: pure. homeport_client: the library applications link. homeport_front: its HTTP
# counterpart. homeport_region_host: assembly.
homeport_library(gateway
  gateway/gateway.cc gateway/gateway_acknowledgements.cc gateway/gateway_arrivals.cc gateway/gateway_commands.cc gateway/gateway_orders.cc gateway/gateway_polls.cc gateway/gateway_reads.cc gateway/gateway_strangers.cc
  gateway/admission.cc gateway/region_report.cc front/gateway_door.cc requests/arrivals.cc gateway/follower.cc gateway/follow_journal.cc directory/region_states.cc requests/long_polls.cc directory/local_reads.cc directory/directory.cc requests/strangers.cc requests/request_rates.cc wire/renumber.cc requests/token_bucket.cc wire/wire_request.cc wire/wire_change.cc wire/wire_response.cc wire/wire_response_encode.cc
  ../daemon/bootstrap/snapshot_wire.cc
  SCHEMAS wire/client.capnp ../daemon/bootstrap/snapshot.capnp
  LINK homeport_replicator)
homeport_library(api
  api/api.cc api/api_args.cc api/api_answers.cc api/stream_session.cc api/upstream.cc api/forwarder.cc
  LINK homeport_gateway nlohmann_json::nlohmann_json)
homeport_library(front
  front/http_front.cc front/front_hub.cc front/gateway_host.cc front/account_maker.cc
  LINK homeport_api homeport_client homeport_os Boost::headers)
homeport_library(client
  client/calls.cc client/client.cc client/client_accounts.cc client/client_calls.cc client/client_names.cc client/session.cc client/seen_messages.cc
  LINK homeport_gateway homeport_os)
homeport_library(region_host
  ../daemon/region/region_host.cc ../daemon/region/region_directory.cc ../daemon/coordination/region_coordination.cc ../daemon/coordination/region_ids.cc ../daemon/coordination/region_fence.cc ../daemon/region/region_metrics.cc ../daemon/region/region_watch.cc ../daemon/region/store_flusher.cc ../daemon/region/shard_digester.cc
  ../daemon/region/neighbours.cc ../daemon/region/pulse.cc ../daemon/region/region_groups.cc ../daemon/region/region_queues.cc ../daemon/bootstrap/bootstrap.cc ../daemon/bootstrap/snapshot_lender.cc
  ../daemon/coordination/region_takeovers.cc ../daemon/region/relay_fetcher.cc ../daemon/tail/tail_host.cc ../daemon/tail/trimmed_tail.cc ../daemon/region/known_elsewhere.cc
  LINK homeport_gateway homeport_front homeport_relay homeport_coordination_os homeport_os)
# Regions for the gateway's tests come from those of the messaging core.
homeport_test(router_test
  tests/wire/wire_test.cc tests/gateway/gateway_test.cc tests/gateway/gateway_news_test.cc tests/gateway/gateway_arrivals_test.cc tests/gateway/gateway_strangers_test.cc
  tests/front/gateway_door_test.cc tests/gateway/gateway_limits_test.cc tests/gateway/gateway_fence_test.cc
  tests/gateway/acknowledgements_test.cc tests/requests/repeat_filter_test.cc tests/requests/token_bucket_test.cc tests/client/calls_test.cc tests/client/client_test.cc tests/client/client_regions_test.cc tests/client/session_test.cc tests/client/seen_messages_test.cc tests/wire/reading_order_test.cc
  tests/client/drafts_test.cc tests/client/first_sync_test.cc tests/gateway/follower_test.cc tests/gateway/gateway_orders_test.cc tests/client/record_reads_test.cc tests/client/handles_test.cc ../daemon/tests/gateway_takeovers_test.cc
  ../daemon/tests/trimmed_tail_test.cc
  ../core/tests/messaging/world.cc
  LINK homeport_client homeport_region_host)
# Worlds with gateways: those of the client library, and of regions with leases.
homeport_test(gateway_worlds_test
  tests/worlds/gateway_worlds_test.cc tests/worlds/fenced_worlds_test.cc
  ../replicator/tests/world.cc ../replicator/tests/world_checks.cc ../replicator/tests/witness.cc
  ../replicator/tests/failovers.cc
  LINK homeport_client homeport_coordination)
homeport_test(api_test
  tests/api/api_test.cc tests/api/stream_session_test.cc tests/api/upstream_test.cc tests/api/forwarder_test.cc
  ../core/tests/messaging/world.cc
  LINK homeport_api)
target_compile_definitions(router_test PRIVATE HOMEPORT_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
target_compile_definitions(api_test PRIVATE HOMEPORT_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
homeport_test(region_host_test
  ../daemon/tests/region_host_test.cc ../daemon/tests/region_watch_test.cc ../daemon/tests/store_flusher_test.cc ../daemon/tests/neighbours_test.cc ../daemon/tests/region_coordination_test.cc
  ../daemon/tests/region_fence_test.cc ../daemon/tests/bootstrap_test.cc ../daemon/tests/region_takeovers_test.cc ../daemon/tests/relay_fetcher_test.cc ../daemon/tests/known_elsewhere_test.cc
  LINK homeport_client homeport_region_host)
target_compile_definitions(region_host_test PRIVATE TEST_SERVER="$<TARGET_FILE:coordination_test_server>")
add_dependencies(region_host_test coordination_test_server)
