homeport_test(region_host_test *_test.cc USES daemon/node messaging_world)
target_compile_definitions(region_host_test PRIVATE
  TEST_SERVER="$<TARGET_FILE:coordination_test_server>")
add_dependencies(region_host_test coordination_test_server)
