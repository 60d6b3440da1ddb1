# first_sync_test.cc measures glibc's heap.
homeport_test(router_test
  wire/*_test.cc requests/*_test.cc gateway/*_test.cc client/*_test.cc front/*_test.cc GLIBC_HEAP
  USES router/gateway router/front messaging_world LINK homeport_released_headers)
homeport_test(api_test api/*_test.cc NO_THREADS USES router/api router/gateway messaging_world)
foreach(test router_test api_test)
  target_compile_definitions(${test} PRIVATE HOMEPORT_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
endforeach()
homeport_test(access_test access/*_test.cc NO_THREADS USES router/api router/nodes messaging_world)
homeport_test(overload_test overload/*_test.cc NO_THREADS
  USES router/front router/nodes messaging_world)

# Simulated regions with gateways, clients and leases.
homeport_test(gateway_worlds_test worlds/*_test.cc NO_THREADS
  USES router/gateway router/client coordination/registry coordination/store region_world)

# Simulated regions with nodes, and the unit tests of the parts that only nodes use.
homeport_test(nodes_test nodes/*.cc model/*.cc WITH_BUGS NO_THREADS TIMEOUT 400 SLOW Rules/PlantedNodeBugTest.*
  USES router/nodes router/client coordination/registry coordination/store region_world)
