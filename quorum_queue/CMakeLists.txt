# homeport_quorum_queue: the protocol machines, pure. homeport_queue_server: disk and sockets around them.
set(machines
  protocol/messages.cc replica/entry_index.cc replica/run_block.cc protocol/wire_parts.cc protocol/codec.cc protocol/codec_encode.cc replica/log_record.cc
  replica/replica.cc replica/replica_log.cc replica/replica_recovering.cc replica/replica_replay.cc replica/replica_stream.cc replica/replica_answers.cc replica/replica_feeds.cc
  stream/batch_log.cc stream/group_choice.cc stream/grant_record.cc repair/retire.cc stream/replica_progress.cc stream/writer_takeover.cc stream/writer.cc stream/reader.cc
  repair/held_runs.cc repair/loss_watch.cc repair/mend_plan.cc repair/mend_findings.cc repair/mender.cc repair/restorer.cc repair/disk_life.cc repair/admitter.cc
  repair/regrouper.cc)
homeport_library(quorum_queue ${machines}
  SCHEMAS protocol/queue.capnp
  LINK homeport_core PkgConfig::XXHASH)
# The same with bugs that can be switched on (planted.h): for the simulator and homeportd-planted, never for a product.
homeport_library(quorum_queue_planted ${machines}
  LINK homeport_quorum_queue_schemas homeport_core PkgConfig::XXHASH)
target_compile_definitions(homeport_quorum_queue_planted PRIVATE HOMEPORT_PLANTED_BUGS)
set_target_properties(homeport_quorum_queue_planted PROPERTIES EXCLUDE_FROM_ALL TRUE)
homeport_library(queue_server
  client/local_grant_store.cc keeper/life_store.cc server/identity.cc storage/segment_format.cc storage/record_offsets.cc storage/segment_recovery.cc storage/segment_log.cc
  storage/segment_pool.cc storage/page_writer.cc storage/segment_scrubber.cc server/log_verify.cc server/replica_server.cc
  server/replica_metrics.cc client/queue_endpoint.cc client/queue_writer.cc client/queue_reader.cc keeper/queue_keeper.cc
  keeper/keeper_metrics.cc
  LINK homeport_quorum_queue homeport_io prometheus-cpp::core)
homeport_test(quorum_queue_test
  tests/replica/entry_index_test.cc tests/replica/replica_test.cc tests/replica/replica_feeds_test.cc
  tests/replica/replica_replay_test.cc tests/replica/replica_lost_test.cc
  tests/stream/group_choice_test.cc tests/repair/retire_test.cc tests/stream/replica_progress_test.cc
  tests/stream/writer_takeover_test.cc tests/stream/writer_test.cc tests/stream/writer_groups_test.cc tests/stream/reader_test.cc
  tests/protocol/codec_test.cc tests/replica/log_record_test.cc tests/replica/holdings_test.cc
  tests/repair/held_runs_test.cc tests/repair/mend_plan_test.cc tests/repair/mender_test.cc tests/replica/mended_copy_test.cc
  tests/replica/replica_restore_test.cc tests/repair/restorer_test.cc tests/repair/admitter_test.cc tests/repair/regrouper_test.cc
  LINK homeport_quorum_queue)
homeport_test(queue_server_test
  tests/storage/segment_log_test.cc tests/storage/log_damage_test.cc tests/server/log_verify_test.cc
  tests/client/grants_test.cc tests/keeper/life_store_test.cc
  tests/server/replica_server_test.cc tests/client/queue_drivers_test.cc tests/keeper/replace_disk_test.cc tests/keeper/keeper_metrics_test.cc
  LINK homeport_queue_server)
homeport_program(append_and_read example/append_and_read.cc LINK homeport_queue_server)
homeport_program(line_queue example/line_queue.cc LINK homeport_queue_server)
add_test(NAME queue.example
         COMMAND sh -c "d=$(mktemp -d) && \"$0\" $d/queue; rc=$?; rm -rf $d; exit $rc" $<TARGET_FILE:append_and_read>)
set_tests_properties(queue.example PROPERTIES TIMEOUT 60 PASS_REGULAR_EXPRESSION "read 6: five")
if(NOT HOMEPORT_SANITIZE)  # another project's programs would need the same sanitizers
  add_test(NAME queue.installed
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tests/installed_test.sh ${CMAKE_BINARY_DIR} ${CMAKE_CXX_COMPILER})
  set_tests_properties(queue.installed PROPERTIES TIMEOUT 300)
endif()
