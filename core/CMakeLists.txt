# homeport_core: pure ground floor; homeport_io: files, sockets, logs; homeport_os: that, RocksDB and HTTP. Protocol
# folders link only the first.
homeport_library(core
  check.cc status.cc codec.cc config.cc names_config.cc store.cc memory_store.cc
  compression.cc store_layer.cc scan_cache.cc buffered_store.cc background_job.cc table_reader.cc text.cc unicode_names.cc zmtp.cc
  LINK CapnProto::capnp fmt::fmt PkgConfig::XXHASH PkgConfig::ZSTD PkgConfig::TOMLPP nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS}
       Threads::Threads)
# The messaging core: commands to entries, entries to rows, queries. Pure.
homeport_library(messaging
  messaging/keys.cc messaging/rows.cc messaging/user_rows.cc messaging/user_end.cc messaging/commands.cc messaging/entry_bytes.cc messaging/entry.cc messaging/outruns.cc messaging/pending_places.cc
  messaging/draft.cc messaging/drafted_view.cc messaging/evaluator.cc
  messaging/evaluate_accounts.cc messaging/evaluate_messages.cc messaging/evaluate_groups.cc
  messaging/evaluate_intents.cc messaging/evaluate_devices.cc messaging/evaluate_old.cc
  messaging/evaluate_contacts.cc messaging/evaluate_recall.cc messaging/evaluate_positions.cc
  messaging/evaluate_records.cc messaging/evaluate_moves.cc messaging/records.cc
  messaging/operations.cc messaging/evaluate_operations.cc
  messaging/name_rules.cc messaging/handles.cc messaging/released_names.cc messaging/evaluate_handles.cc
  messaging/evaluate_once.cc messaging/executed.cc
  messaging/intents.cc messaging/queries.cc messaging/sync.cc
  messaging/snapshot.cc messaging/contact.cc messaging/report.cc messaging/describe.cc messaging/takeovers.cc messaging/region_snapshot.cc
  messaging/missed.cc
  messaging/gap_members.cc
  messaging/takeover_attempt.cc messaging/tail.cc messaging/tail_entry.cc messaging/evaluate_tail.cc messaging/restate.cc messaging/reading_order.cc
  messaging/conflicts.cc
  SCHEMAS messaging/messaging.capnp
  LINK homeport_core PkgConfig::XXHASH PkgConfig::SODIUM)
homeport_library(io
  files.cc load_config.cc listen_address.cc socket.cc zmtp_tcp.cc zmtp_router.cc zmtp_dealers.cc reconnects.cc log.cc
  LINK homeport_core PkgConfig::ZMQ spdlog::spdlog Threads::Threads)
homeport_library(os
  rocks_store.cc http.cc
  LINK homeport_io homeport_rocksdb PkgConfig::HTTPLIB prometheus-cpp::core)
homeport_test(core_test
  tests/status_test.cc tests/codec_test.cc tests/config_test.cc tests/store_test.cc
  tests/buffered_store_test.cc
  tests/text_test.cc
  tests/files_test.cc tests/zmtp_test.cc tests/zmtp_router_test.cc tests/zmtp_dealers_test.cc tests/socket_test.cc tests/ids_test.cc tests/http_test.cc tests/log_test.cc
  SCHEMAS tests/probe.capnp
  LINK homeport_os)
homeport_test(messaging_test
  tests/messaging/evaluator_test.cc tests/messaging/evaluate_accounts_test.cc
  tests/messaging/evaluate_messages_test.cc tests/messaging/evaluate_groups_test.cc
  tests/messaging/evaluate_intents_test.cc tests/messaging/evaluate_devices_test.cc tests/messaging/evaluate_old_test.cc
  tests/messaging/evaluate_contacts_test.cc tests/messaging/evaluate_owned_groups_test.cc
  tests/messaging/evaluate_recall_test.cc tests/messaging/evaluate_positions_test.cc
  tests/messaging/records_test.cc tests/messaging/evaluate_moves_test.cc tests/messaging/outruns_test.cc tests/messaging/pending_places_test.cc
  tests/messaging/operations_test.cc
  tests/messaging/name_rules_test.cc tests/messaging/evaluate_handles_test.cc
  tests/messaging/linearizable_test.cc tests/messaging/handles_random_test.cc
  tests/messaging/evaluate_once_test.cc tests/messaging/group_retention_test.cc
  tests/messaging/sync_test.cc tests/messaging/sync_random_test.cc tests/messaging/entry_test.cc tests/messaging/entry_bytes_test.cc tests/messaging/queries_test.cc
  tests/messaging/snapshot_test.cc tests/messaging/rows_test.cc tests/messaging/random_test.cc
  tests/messaging/drafted_view_test.cc tests/messaging/contact_test.cc
  tests/messaging/describe_test.cc tests/messaging/takeovers_test.cc tests/messaging/region_snapshot_test.cc
  tests/messaging/takeover_attempt_test.cc tests/messaging/tail_entry_test.cc
  tests/messaging/gap_members_test.cc
  tests/messaging/conflicts_test.cc tests/messaging/world.cc
  LINK homeport_messaging)
