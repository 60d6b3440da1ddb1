# homeport_core: pure ground floor; homeport_io: files, sockets, logs; homeport_os: that, RocksDB and HTTP. Protocol
# folders link only the first.
homeport_library(core
  check.cc status.cc codec.cc config/config.cc config/names_config.cc store/store.cc store/memory_store.cc
  compression.cc store/store_layer.cc store/scan_cache.cc store/buffered_store.cc store/background_job.cc config/table_reader.cc text.cc config/unicode_names.cc net/zmtp.cc
  LINK CapnProto::capnp fmt::fmt PkgConfig::XXHASH PkgConfig::ZSTD PkgConfig::TOMLPP nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS}
       Threads::Threads)
# The messaging core: commands to entries, entries to rows, queries. Pure.
homeport_library(messaging
  messaging/model/keys.cc messaging/model/rows.cc messaging/model/user_rows.cc messaging/model/user_end.cc messaging/model/commands.cc messaging/entries/entry_bytes.cc messaging/entries/entry.cc messaging/entries/outruns.cc messaging/entries/pending_places.cc
  messaging/entries/draft.cc messaging/evaluate/drafted_view.cc messaging/evaluate/evaluator.cc
  messaging/evaluate/evaluate_accounts.cc messaging/evaluate/evaluate_messages.cc messaging/evaluate/evaluate_groups.cc
  messaging/evaluate/evaluate_intents.cc messaging/evaluate/evaluate_devices.cc messaging/evaluate/evaluate_old.cc
  messaging/evaluate/evaluate_contacts.cc messaging/evaluate/evaluate_recall.cc messaging/evaluate/evaluate_positions.cc
  messaging/evaluate/evaluate_records.cc messaging/evaluate/evaluate_moves.cc messaging/query/records.cc
  messaging/model/operations.cc messaging/evaluate/evaluate_operations.cc
  config/name_rules.cc messaging/model/handles.cc messaging/failover/released_names.cc messaging/evaluate/evaluate_handles.cc
  messaging/evaluate/evaluate_once.cc messaging/model/executed.cc
  messaging/entries/intents.cc messaging/query/queries.cc messaging/query/sync.cc
  messaging/query/snapshot.cc messaging/model/contact.cc messaging/entries/report.cc messaging/entries/describe.cc messaging/entries/takeovers.cc messaging/failover/region_snapshot.cc
  messaging/failover/missed.cc
  messaging/failover/gap_members.cc
  messaging/failover/takeover_attempt.cc messaging/entries/tail.cc messaging/failover/tail_entry.cc messaging/evaluate/evaluate_tail.cc messaging/failover/restate.cc messaging/query/reading_order.cc
  messaging/failover/conflicts.cc
  SCHEMAS messaging/model/messaging.capnp
  LINK homeport_core PkgConfig::XXHASH PkgConfig::SODIUM)
homeport_library(io
  io/files.cc io/load_config.cc net/listen_address.cc net/socket.cc net/zmtp_tcp.cc net/zmtp_router.cc net/zmtp_dealers.cc net/reconnects.cc io/log.cc
  LINK homeport_core PkgConfig::ZMQ spdlog::spdlog Threads::Threads)
homeport_library(os
  os/rocks_store.cc os/http.cc
  LINK homeport_io homeport_rocksdb PkgConfig::HTTPLIB prometheus-cpp::core)
homeport_test(core_test
  tests/status_test.cc tests/codec_test.cc tests/config_test.cc tests/store_test.cc
  tests/buffered_store_test.cc
  tests/text_test.cc
  tests/files_test.cc tests/zmtp_test.cc tests/zmtp_router_test.cc tests/zmtp_dealers_test.cc tests/socket_test.cc tests/ids_test.cc tests/http_test.cc tests/log_test.cc
  SCHEMAS tests/probe.capnp
  LINK homeport_os)
homeport_test(messaging_test
  tests/messaging/evaluate/evaluator_test.cc tests/messaging/evaluate/evaluate_accounts_test.cc
  tests/messaging/evaluate/evaluate_messages_test.cc tests/messaging/evaluate/evaluate_groups_test.cc
  tests/messaging/evaluate/evaluate_intents_test.cc tests/messaging/evaluate/evaluate_devices_test.cc tests/messaging/evaluate/evaluate_old_test.cc
  tests/messaging/evaluate/evaluate_contacts_test.cc tests/messaging/evaluate/evaluate_owned_groups_test.cc
  tests/messaging/evaluate/evaluate_recall_test.cc tests/messaging/evaluate/evaluate_positions_test.cc
  tests/messaging/query/records_test.cc tests/messaging/evaluate/evaluate_moves_test.cc tests/messaging/entries/outruns_test.cc tests/messaging/entries/pending_places_test.cc
  tests/messaging/model/operations_test.cc
  tests/name_rules_test.cc tests/messaging/evaluate/evaluate_handles_test.cc
  tests/messaging/evaluate/linearizable_test.cc tests/messaging/evaluate/handles_random_test.cc
  tests/messaging/evaluate/evaluate_once_test.cc tests/messaging/evaluate/group_retention_test.cc
  tests/messaging/query/sync_test.cc tests/messaging/query/sync_random_test.cc tests/messaging/entries/entry_test.cc tests/messaging/entries/entry_bytes_test.cc tests/messaging/query/queries_test.cc
  tests/messaging/query/snapshot_test.cc tests/messaging/model/rows_test.cc tests/messaging/evaluate/random_test.cc
  tests/messaging/evaluate/drafted_view_test.cc tests/messaging/model/contact_test.cc
  tests/messaging/entries/describe_test.cc tests/messaging/entries/takeovers_test.cc tests/messaging/failover/region_snapshot_test.cc
  tests/messaging/failover/takeover_attempt_test.cc tests/messaging/failover/tail_entry_test.cc
  tests/messaging/failover/gap_members_test.cc
  tests/messaging/failover/conflicts_test.cc tests/messaging/world.cc
  LINK homeport_messaging)
