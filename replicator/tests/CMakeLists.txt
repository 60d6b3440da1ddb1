# The simulator of whole regions.
homeport_library(region_world world.cc world_checks.cc witness.cc failovers.cc trace.cc
  USES replicator quorum_queue/replica quorum_queue/repair LINK GTest::gtest)

homeport_test(replicator_test unit/*_test.cc worlds/*_test.cc WITH_BUGS NO_THREADS TIMEOUT 400
  SLOW Rules/PlantedTakeoverTest.* USES region_world core/messaging/views)
homeport_test(relay_log_test relay/*_test.cc USES replicator/relay)
