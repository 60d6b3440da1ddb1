# homeport_script_test(NAME SCRIPT [SECONDS n] [SLOW] [BUSY | ALONE] [TIMEOUT n] [ARGS ...])
#     Adds a test that is a Python script or another executable file. Exit code 77 means skipped.
#
# SECONDS is its nominal duration. Long tests start first, and slices of the slow tier are balanced
# by it. A SLOW test runs in `make test` only when its slice is chosen. Tests run side by side, two
# for each core. A BUSY test takes a whole core, and an ALONE test, which counts real seconds, takes
# the whole machine.
set(HOMEPORT_IRC_LOGS "${CMAKE_SOURCE_DIR}/../shared/data/ubuntu-irc" CACHE PATH
    "Real chat logs; tests that need them skip when they are not there")

function(homeport_script_test name script)
  cmake_parse_arguments(A "SLOW;BUSY;ALONE" "SECONDS;TIMEOUT" "ARGS" ${ARGN})
  if(NOT A_TIMEOUT)
    set(A_TIMEOUT 300)
  endif()
  homeport_timeout(A_TIMEOUT)
  cmake_path(ABSOLUTE_PATH script NORMALIZE OUTPUT_VARIABLE command)
  if(script MATCHES "[.]py$")
    list(PREPEND command ${Python3_EXECUTABLE})
  endif()
  add_test(NAME ${name} COMMAND ${command} ${A_ARGS})
  set(environment HOMEPORT_BIN=${CMAKE_BINARY_DIR}/bin HOMEPORT_IRC_LOGS=${HOMEPORT_IRC_LOGS}
                  PYTHONDONTWRITEBYTECODE=1)
  set_tests_properties(${name} PROPERTIES
    TIMEOUT ${A_TIMEOUT} SKIP_RETURN_CODE 77 RUN_SERIAL ${A_ALONE} ENVIRONMENT "${environment}")
  if(A_SECONDS)
    set_tests_properties(${name} PROPERTIES COST ${A_SECONDS})
  endif()
  if(A_BUSY OR HOMEPORT_SANITIZE)
    set_tests_properties(${name} PROPERTIES PROCESSORS 2)
  endif()
  if(A_SLOW)
    set_tests_properties(${name} PROPERTIES LABELS slow)
  endif()
endfunction()
