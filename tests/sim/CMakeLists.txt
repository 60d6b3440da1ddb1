# The world of one stream.
homeport_library(sim
  disk_image.cc event_log.cc log_messages.cc queue_checker.cc stream_checkers.cc
  sim_network.cc sim_options.cc sim_replica.cc
  queue_sim.cc queue_sim_processes.cc queue_sim_faults.cc queue_sim_end.cc queue_sim_groups.cc queue_sim_regroup.cc
  queue_sim_mend.cc queue_sim_memory.cc queue_sim_restore.cc queue_sim_amnesia.cc
  planted_bug.cc bugs_messages.cc bugs_machines.cc bugs_groups.cc bugs_mend.cc bugs_restore.cc
  bugs_amnesia.cc bugs_damage.cc
  WITH_BUGS USES quorum_queue/replica quorum_queue/stream quorum_queue/repair)
homeport_program(homeport-sim sim_main.cc WITH_BUGS
  USES sim core/flags LINK nlohmann_json::nlohmann_json)
homeport_test(queue_sim_test queue_sim_test.cc WITH_BUGS NO_THREADS USES sim TIMEOUT 300)

# Besides the fixed seeds: a few that no one has seen, derived from the commit (Makefile). A failure prints its seed.
function(homeport_commit_seeds name test filter seeds)
  add_test(NAME sim.${name}_commit_seeds
           COMMAND sh -c "HOMEPORT_SEED=\${HOMEPORT_COMMIT_SEED:-1} HOMEPORT_SEEDS=${seeds} exec \"$0\" \"$@\""
                   $<TARGET_FILE:${test}> --gtest_filter=${filter})
  set(timeout 300)
  homeport_timeout(timeout)
  set_tests_properties(sim.${name}_commit_seeds PROPERTIES TIMEOUT ${timeout} PROCESSORS 2)
endfunction()
homeport_commit_seeds(queue queue_sim_test QueueSimTest.KeepsItsPromises 200)
homeport_commit_seeds(region replicator_test RegionTest.LosesNothingAndDeliversOnceUnderRandomFaults 20)
homeport_commit_seeds(gateway gateway_worlds_test GatewayWorldsTest.EveryDeviceGetsAllOnceWhateverIsLostOnTheWay 5)
homeport_commit_seeds(takeovers replicator_test RandomTakeoversTest.NothingIsLostNorTwiceWhoeverDiesAndWhateverFails 5)
homeport_commit_seeds(nodes nodes_test RandomNodesTest.NothingIsLostDoubledOrStaleWhateverFails 5)
homeport_commit_seeds(model nodes_test ReferenceModelTest.AgreesWithNodes 5)
add_test(NAME sim.tells_a_failure COMMAND homeport-sim --seeds 400 --bug fill-skipped)
set_tests_properties(sim.tells_a_failure PROPERTIES
  TIMEOUT 120 PASS_REGULAR_EXPRESSION "breaks a promise.*options: .*the last 50 events.*again: homeport-sim --seeds 1 --start")
