homeport_program(coordination_test_server test_server.cc USES coordination/backends)
homeport_test(coordination_test *_test.cc *_backend.cc TIMEOUT 240
  USES coordination/backends coordination/registry)
target_compile_definitions(coordination_test PRIVATE
  TEST_SERVER="$<TARGET_FILE:coordination_test_server>")
add_dependencies(coordination_test coordination_test_server)
