cmake_minimum_required(VERSION 3.25)
file(STRINGS core/version.h version REGEX "kVersion = ")
string(REGEX MATCH "[0-9]+[.][0-9]+[.][0-9]+" version "${version}")
# C: only for a check inside the Cap'n Proto package, which fails with a C++ compiler.
project(homeport VERSION ${version} LANGUAGES C CXX DESCRIPTION "Multi-datacenter replication and sync")

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS core/version.h)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Dependencies)
include(HomeportTargets)
include(HomeportTests)

enable_testing()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/layers.txt)
file(STRINGS cmake/layers.txt layers REGEX "^[a-z]")
list(TRANSFORM layers REPLACE " .*" "")
foreach(folder ${layers})
  add_subdirectory(${folder})
endforeach()
include(Compatibility)
include(Install)

foreach(folder core coordination quorum_queue replicator router daemon cli)
  add_subdirectory(${folder}/tests)
endforeach()
add_subdirectory(examples)
add_subdirectory(tests)

# The generated headers, which the linter needs.
get_property(schemas GLOBAL PROPERTY HOMEPORT_SCHEMAS)
add_custom_target(schemas DEPENDS ${schemas})
