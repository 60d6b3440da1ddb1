# Fuzz targets. The corpus goes through them in every build; libFuzzer itself needs clang: the preset "fuzz".
homeport_library(fuzz_targets
  target.cc queue_targets.cc log_targets.cc client_targets.cc api_targets.cc messaging_targets.cc
  coordination_targets.cc node_targets.cc security_targets.cc COLD
  USES quorum_queue/replica quorum_queue/storage router/api daemon/bootstrap replicator/node
       core/tokens)

homeport_program(homeport-fuzz-replay replay_main.cc USES fuzz_targets)
homeport_script_test(fuzz.corpus replay.sh BUSY)

option(HOMEPORT_FUZZ "Build homeport-fuzz, with libFuzzer" OFF)
if(HOMEPORT_FUZZ)
  homeport_program(homeport-fuzz fuzz_main.cc USES fuzz_targets)
  target_link_options(homeport-fuzz PRIVATE -fsanitize=fuzzer)
endif()
