# Protocol half only: links the pure libraries.
homeport_library(replicator
  applier.cc command_batcher.cc command_queue.cc shard_primary.cc replayer.cc region.cc trim/trimmer.cc trim/milestones.cc intent_keeper.cc
  takeover_participant.cc background_reader.cc tail_reader.cc
  LINK homeport_messaging homeport_quorum_queue)
# The relay log of a region: a SegmentLog and its index, with a thread that syncs.
homeport_library(relay
  relay/relay_log.cc
  LINK homeport_replicator homeport_queue_server)
homeport_test(replicator_test
  tests/unit/shard_primary_test.cc tests/unit/replayer_test.cc tests/worlds/region_test.cc tests/world.cc tests/world_checks.cc tests/witness.cc
  tests/unit/trimmer_test.cc tests/unit/intent_keeper_test.cc tests/unit/intent_keeper_replicas_test.cc tests/unit/milestones_test.cc tests/worlds/region_trim_test.cc
  tests/worlds/region_devices_test.cc tests/worlds/region_relations_test.cc tests/worlds/region_moves_test.cc tests/worlds/regrant_test.cc tests/worlds/region_join_test.cc
  tests/failovers.cc tests/worlds/region_takeovers_test.cc tests/worlds/region_returns_test.cc tests/worlds/region_flips_test.cc tests/worlds/takeover_names_test.cc
  tests/worlds/command_batcher_test.cc tests/worlds/late_tail_test.cc tests/unit/tail_reader_test.cc tests/worlds/trimmed_tail_test.cc tests/worlds/unreachable_replicas_test.cc
  LINK homeport_replicator TIMEOUT 400)
homeport_test(relay_log_test
  tests/unit/relay_log_test.cc tests/unit/relay_log_full_test.cc
  LINK homeport_relay)
