# Keeps the include paths and the target names of release 9b9a805 working.

# Every header that has moved gets a forwarding header at its old path, unless one is checked in.
set(HOMEPORT_RELEASED_HEADERS ${CMAKE_BINARY_DIR}/released_headers)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/released_sources.tsv)
file(STRINGS cmake/released_sources.tsv rows REGEX "^[a-z_/]+[.]h\t")
list(FILTER rows EXCLUDE REGEX "(^|/)tests/")
foreach(row IN LISTS rows)
  string(REPLACE "\t" ";" includes "${row}")
  list(POP_FRONT includes old_path)
  list(GET includes 0 HOMEPORT_PATH_OF_${old_path})
  if(NOT EXISTS ${CMAKE_SOURCE_DIR}/${old_path})
    list(TRANSFORM includes REPLACE "(.+)" "#include \"\\1\"\n")
    string(JOIN "" text "// This header has moved.\n#pragma once\n" ${includes})
    file(CONFIGURE OUTPUT ${HOMEPORT_RELEASED_HEADERS}/${old_path} CONTENT "${text}")
  endif()
endforeach()
add_library(homeport_released_headers INTERFACE)
target_include_directories(homeport_released_headers INTERFACE ${HOMEPORT_RELEASED_HEADERS})

function(_homeport_released_target name)
  add_library(homeport_${name} INTERFACE)
  list(TRANSFORM ARGN REPLACE "/" "_")
  list(TRANSFORM ARGN PREPEND homeport_)
  target_link_libraries(homeport_${name} INTERFACE
    $<BUILD_INTERFACE:homeport_released_headers> ${ARGN})
endfunction()

# cmake/Install.cmake exports these.
_homeport_released_target(released_core core/config core/store)
target_link_libraries(homeport_released_core INTERFACE nlohmann_json::nlohmann_json)
_homeport_released_target(io released_core core/net)
_homeport_released_target(quorum_queue
  released_core quorum_queue/replica quorum_queue/stream quorum_queue/repair)
_homeport_released_target(queue_server quorum_queue io quorum_queue/server quorum_queue/keeper)

# The client library, with the pure functions that router/client.h also declared in the release.
_homeport_released_target(client io router/client core/messaging/failover)

# The other libraries that a target inside this project could link.
_homeport_released_target(os io core/os)
_homeport_released_target(messaging released_core core/messaging/evaluate)
_homeport_released_target(coordination messaging coordination/store coordination/registry)
_homeport_released_target(coordination_os coordination os coordination/backends)
_homeport_released_target(relay messaging queue_server replicator/relay)
_homeport_released_target(gateway messaging quorum_queue router/gateway)
_homeport_released_target(api gateway router/api)
_homeport_released_target(front api client os router/front)
_homeport_released_target(region_host front relay coordination_os daemon/tail)
