# Fuzz targets. The corpus goes through them in every build; libFuzzer itself needs clang: the preset "fuzz".
homeport_library(fuzz_targets
  target.cc queue_targets.cc log_targets.cc client_targets.cc api_targets.cc messaging_targets.cc
  coordination_targets.cc COLD
  USES quorum_queue/replica quorum_queue/storage router/api daemon/bootstrap)

homeport_program(homeport-fuzz-replay replay_main.cc USES fuzz_targets)
add_test(NAME fuzz.corpus COMMAND homeport-fuzz-replay ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
set_tests_properties(fuzz.corpus PROPERTIES TIMEOUT 120)

option(HOMEPORT_FUZZ "Build homeport-fuzz, with libFuzzer" OFF)
if(HOMEPORT_FUZZ)
  homeport_program(homeport-fuzz fuzz_main.cc USES fuzz_targets)
  target_link_options(homeport-fuzz PRIVATE -fsanitize=fuzzer)
endif()

# Two seconds a target, where build-fuzz has been built, as `make test` does.
add_test(NAME fuzz.short COMMAND ${CMAKE_SOURCE_DIR}/tests/fuzz/run.sh 2)
set_tests_properties(fuzz.short PROPERTIES TIMEOUT 120 SKIP_RETURN_CODE 77)
