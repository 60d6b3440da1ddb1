homeport_test(quorum_queue_test
  protocol/*_test.cc replica/*_test.cc stream/*_test.cc repair/*_test.cc NO_THREADS
  USES quorum_queue/replica quorum_queue/stream quorum_queue/repair)
homeport_test(queue_server_test
  storage/*_test.cc server/*_test.cc client/*_test.cc keeper/*_test.cc
  USES quorum_queue/server quorum_queue/keeper)

# The examples use the include paths of release 9b9a805.
foreach(example append_and_read line_queue)
  homeport_program(${example} ../example/${example}.cc
    USES quorum_queue/server quorum_queue/keeper LINK homeport_released_headers)
endforeach()
add_test(NAME queue.example
  COMMAND sh -c "d=$(mktemp -d) && \"$0\" $d/queue; rc=$?; rm -rf $d; exit $rc"
          $<TARGET_FILE:append_and_read>)
set_tests_properties(queue.example PROPERTIES TIMEOUT 60 PASS_REGULAR_EXPRESSION "read 6: five")
if(NOT HOMEPORT_SANITIZE)  # Another project's programs would need the same sanitizers.
  add_test(NAME queue.installed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/installed_test.sh
                                        ${CMAKE_BINARY_DIR} ${CMAKE_CXX_COMPILER})
  set_tests_properties(queue.installed PROPERTIES TIMEOUT 300)
endif()
