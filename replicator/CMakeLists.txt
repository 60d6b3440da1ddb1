# Protocol half only: links the pure libraries.
homeport_library(replicator
  applier.cc command_batcher.cc command_queue.cc shard_primary.cc replayer.cc region.cc trimmer.cc milestones.cc intent_keeper.cc
  takeover_participant.cc background_reader.cc tail_reader.cc
  LINK homeport_messaging homeport_quorum_queue)
# The relay log of a region: a SegmentLog and its index, with a thread that syncs.
homeport_library(relay
  relay_log.cc
  LINK homeport_replicator homeport_queue_server)
homeport_test(replicator_test
  tests/shard_primary_test.cc tests/replayer_test.cc tests/region_test.cc tests/world.cc tests/world_checks.cc tests/witness.cc
  tests/trimmer_test.cc tests/intent_keeper_test.cc tests/intent_keeper_replicas_test.cc tests/milestones_test.cc tests/region_trim_test.cc
  tests/region_devices_test.cc tests/region_relations_test.cc tests/region_moves_test.cc tests/regrant_test.cc tests/region_join_test.cc
  tests/failovers.cc tests/region_takeovers_test.cc tests/region_returns_test.cc tests/region_flips_test.cc tests/takeover_names_test.cc
  tests/command_batcher_test.cc tests/late_tail_test.cc tests/tail_reader_test.cc tests/trimmed_tail_test.cc tests/unreachable_replicas_test.cc
  LINK homeport_replicator TIMEOUT 400)
homeport_test(relay_log_test
  tests/relay_log_test.cc tests/relay_log_full_test.cc
  LINK homeport_relay)
