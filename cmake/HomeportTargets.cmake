# The functions with which every folder declares its targets. CONTRIBUTING.md explains the build.
#
# homeport_folder([COLD] [PLANTED] [EXCEPT files...] [USES folders...] [LINK libraries...])
#     Makes the library homeport_<path with underscores> of all sources and schemas in the current
#     folder. PLANTED says that the sources contain HOMEPORT_PLANTED.
# homeport_library(NAME SOURCES... [COLD] [PLANTED] [SCHEMAS ...] [USES ...] [LINK ...])
#     Makes the library homeport_NAME of the listed sources.
# homeport_program(NAME SOURCES... [WITH_BUGS] [GLIBC_HEAP] [USES ...] [LINK ...])
#     Makes a program. It uses tcmalloc unless GLIBC_HEAP is given.
# homeport_test(NAME SOURCES... [NO_THREADS] [SLOW filter] [SCHEMAS ...] [TIMEOUT seconds] ...)
#     Makes a GoogleTest program, with one CTest entry for each test. Sources may be glob patterns.
#     The ThreadSanitizer build leaves out a program with NO_THREADS. The tests that match the
#     GoogleTest filter SLOW belong to the slow tier. The other arguments are those of a program.
#
# COLD libraries, programs' own sources and tests are compiled with less optimisation, because they
# are not on the path of a message. WITH_BUGS links the copies of the PLANTED libraries in which
# bugs can be switched on. Our own sources are compiled with warnings as errors.

option(HOMEPORT_UNITY "Use unity builds and precompiled headers" ON)
set(HOMEPORT_COLD_FLAGS "" CACHE STRING "Compiler flags for code that is not on the hot path")
set(HOMEPORT_SANITIZE "" CACHE STRING "Sanitizers, as in -fsanitize=")

# For targets that have no code of their own.
set(HOMEPORT_EMPTY_SOURCE ${CMAKE_BINARY_DIR}/empty.cc)
file(CONFIGURE OUTPUT ${HOMEPORT_EMPTY_SOURCE} CONTENT "")

add_library(homeport_flags INTERFACE)
target_compile_options(homeport_flags INTERFACE -Wall -Wextra -Wshadow -Wnon-virtual-dtor -Werror)
target_include_directories(homeport_flags INTERFACE ${CMAKE_SOURCE_DIR})

if(HOMEPORT_SANITIZE)
  add_compile_options(-fsanitize=${HOMEPORT_SANITIZE} -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${HOMEPORT_SANITIZE})
  if(HOMEPORT_SANITIZE MATCHES undefined)  # By default, UBSan prints a line and carries on.
    add_compile_options(-fno-sanitize-recover=undefined)
  endif()
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # g++ 12 sees uninitialised variants where a sanitizer's instrumentation hides the index.
    # It also reports bounds errors on paths that cannot run. The release build keeps them all.
    add_compile_options(-Wno-maybe-uninitialized -Wno-array-bounds -Wno-stringop-overflow
                        -Wno-stringop-overread)
  endif()
  # These builds are never shipped, so one copy of the libraries serves tests and programs alike.
  add_compile_definitions(HOMEPORT_PLANTED_BUGS)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # In a unity build every source is an included file, where g++ mistakes a class with a member of
  # a file-private type for a violation of the one-definition rule.
  target_compile_options(homeport_flags INTERFACE -Wno-subobject-linkage)
endif()

# Where binutils has gold, it links a program with RocksDB in a third of the time.
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=gold HOMEPORT_HAS_GOLD)
if(HOMEPORT_HAS_GOLD)
  add_link_options(-fuse-ld=gold)
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # The compiler does not collect garbage until it has allocated 1 GiB.
  target_compile_options(homeport_flags INTERFACE --param=ggc-min-heapsize=1048576)
endif()

# A precompiled header holds only other projects' headers, so editing ours never rebuilds it.
function(_homeport_precompile kind)
  if(NOT HOMEPORT_UNITY)
    return()
  endif()
  add_library(homeport_pch_${kind} OBJECT EXCLUDE_FROM_ALL ${HOMEPORT_EMPTY_SOURCE})
  target_link_libraries(homeport_pch_${kind} PRIVATE homeport_flags fmt::fmt)
  list(TRANSFORM ARGN REPLACE "(.+)" "<\\1>")
  target_precompile_headers(homeport_pch_${kind} PRIVATE ${ARGN})
  if(NOT kind STREQUAL hot)
    target_compile_options(homeport_pch_${kind} PRIVATE ${HOMEPORT_COLD_FLAGS})
  endif()
endfunction()
set(common_headers algorithm array atomic chrono condition_variable deque filesystem functional map
  memory mutex optional set sstream string thread unordered_map variant vector fmt/format.h
  capnp/generated-header-support.h capnp/message.h capnp/serialize.h)
_homeport_precompile(hot ${common_headers})
_homeport_precompile(cold ${common_headers} nlohmann/json.hpp)
_homeport_precompile(test ${common_headers} random gtest/gtest.h)
if(HOMEPORT_UNITY)
  target_link_libraries(homeport_pch_test PRIVATE GTest::gtest)
endif()

function(_homeport_use_precompiled target kind)
  if(HOMEPORT_UNITY)
    target_precompile_headers(${target} REUSE_FROM homeport_pch_${kind})
    target_link_libraries(${target} PRIVATE fmt::fmt)
  endif()
endfunction()

# Replaces the sources of `target` by a few files that include them.
function(_homeport_unity target)
  list(LENGTH ARGN count)
  if(NOT HOMEPORT_UNITY OR count LESS 2)
    return()
  endif()
  execute_process(
    COMMAND ${Python3_EXECUTABLE} -S ${CMAKE_SOURCE_DIR}/scripts/unity_build.py
            ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}/${target} ${ARGN}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} OUTPUT_VARIABLE units COMMAND_ERROR_IS_FATAL ANY)
  set_property(TARGET ${target} PROPERTY SOURCES ${units})
endfunction()

function(_homeport_schemas target)
  set(CAPNPC_SRC_PREFIX ${CMAKE_SOURCE_DIR})
  set(CAPNPC_IMPORT_DIRS ${CMAKE_SOURCE_DIR})
  set(CAPNPC_OUTPUT_DIR ${CMAKE_BINARY_DIR}/schemas)
  file(MAKE_DIRECTORY ${CAPNPC_OUTPUT_DIR})
  list(TRANSFORM ARGN PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE files)
  capnp_generate_cpp(sources headers ${files})
  add_library(${target}_schemas STATIC ${sources} ${headers})
  target_include_directories(${target}_schemas SYSTEM PUBLIC $<BUILD_INTERFACE:${CAPNPC_OUTPUT_DIR}>)
  target_link_libraries(${target}_schemas PUBLIC CapnProto::capnp)
  target_link_libraries(${target} PUBLIC ${target}_schemas)
  set_property(GLOBAL APPEND PROPERTY HOMEPORT_SCHEMAS ${target}_schemas)
endfunction()

# Gives `target` its flags, its sources and its libraries, from the caller's parsed arguments.
# The property HOMEPORT_HOT lists the fully optimised libraries that it uses, directly or not.
macro(_homeport_configure target)
  list(TRANSFORM A_USES REPLACE "/" "_")
  list(TRANSFORM A_USES PREPEND homeport_)
  target_link_libraries(${target} PUBLIC $<BUILD_INTERFACE:homeport_flags> ${A_USES} ${A_LINK})
  set(hot "")
  foreach(used IN LISTS A_USES)
    get_property(below TARGET ${used} PROPERTY HOMEPORT_HOT)  # Fails for a folder further up.
    list(APPEND hot ${below})
  endforeach()
  list(REMOVE_DUPLICATES hot)
  set_property(TARGET ${target} PROPERTY HOMEPORT_HOT ${hot})
  if(A_COLD)
    target_compile_options(${target} PRIVATE ${HOMEPORT_COLD_FLAGS})
  endif()
  if(A_TEST)
    _homeport_use_precompiled(${target} test)
  elseif(A_COLD)
    _homeport_use_precompiled(${target} cold)
  else()
    _homeport_use_precompiled(${target} hot)
  endif()
  if(A_WITH_BUGS)
    target_compile_definitions(${target} PRIVATE HOMEPORT_PLANTED_BUGS)
  endif()
  _homeport_unity(${target} ${A_UNPARSED_ARGUMENTS})
  if(A_SCHEMAS)
    _homeport_schemas(${target} ${A_SCHEMAS})
  endif()
endmacro()

function(homeport_library name)
  cmake_parse_arguments(A "COLD;PLANTED;WITH_BUGS" "" "SCHEMAS;USES;LINK" ${ARGN})
  set(target homeport_${name})
  add_library(${target} STATIC ${A_UNPARSED_ARGUMENTS})
  _homeport_configure(${target})
  if(NOT A_COLD)
    set_property(TARGET ${target} APPEND PROPERTY HOMEPORT_HOT ${target})
  endif()
  if(A_PLANTED AND NOT HOMEPORT_SANITIZE)
    get_target_property(sources ${target} SOURCES)
    add_library(${target}_planted STATIC EXCLUDE_FROM_ALL ${sources})
    target_link_libraries(${target}_planted PRIVATE ${target})
    _homeport_use_precompiled(${target}_planted hot)
    target_compile_definitions(${target}_planted PRIVATE HOMEPORT_PLANTED_BUGS)
  endif()
endfunction()

function(homeport_folder)
  cmake_parse_arguments(F "" "" "EXCEPT;USES;LINK" ${ARGN})
  file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc)
  file(GLOB schemas RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.capnp)
  list(REMOVE_ITEM sources "" ${F_EXCEPT})
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  string(REPLACE "/" "_" name ${folder})
  homeport_library(${name} ${sources} ${F_UNPARSED_ARGUMENTS}
    SCHEMAS ${schemas} USES ${F_USES} LINK ${F_LINK})
endfunction()

# The linker keeps the first copy that it sees of an inline function or a template instance. The
# optimised libraries therefore come first, and whole, so that no slow copy from cold code replaces
# theirs. The same order lets the planted copies take the place of the shipped libraries.
macro(_homeport_executable name)
  add_executable(${name} ${A_UNPARSED_ARGUMENTS})
  set(A_COLD TRUE)
  _homeport_configure(${name})
  set(archives "")
  foreach(library IN LISTS hot)
    if(A_WITH_BUGS AND TARGET ${library}_planted)
      set(library ${library}_planted)
      add_dependencies(${name} ${library})
    endif()
    list(APPEND archives $<TARGET_FILE:${library}>)
  endforeach()
  target_link_options(${name} PRIVATE -Wl,--whole-archive ${archives} -Wl,--no-whole-archive)
  set_property(TARGET ${name} PROPERTY LINK_DEPENDS ${archives})
endmacro()

function(homeport_program name)
  cmake_parse_arguments(A "GLIBC_HEAP;WITH_BUGS" "" "USES;LINK" ${ARGN})
  _homeport_executable(${name})
  if(NOT HOMEPORT_SANITIZE AND NOT A_GLIBC_HEAP)  # Sanitizers have an allocator of their own.
    target_link_libraries(${name} PRIVATE PkgConfig::TCMALLOC)
  endif()
endfunction()

# homeport_timeout(VAR) scales a time limit in seconds: sanitizers make tests many times slower.
function(homeport_timeout seconds)
  if(HOMEPORT_SANITIZE)
    math(EXPR scaled "10 * ${${seconds}}")
    set(${seconds} ${scaled} PARENT_SCOPE)
  endif()
endfunction()

include(GoogleTest)
function(homeport_test name)
  cmake_parse_arguments(A "GLIBC_HEAP;NO_THREADS;WITH_BUGS" "SLOW;TIMEOUT" "SCHEMAS;USES;LINK" ${ARGN})
  if(NOT A_TIMEOUT)
    set(A_TIMEOUT 120)
  endif()
  homeport_timeout(A_TIMEOUT)
  set(A_TEST TRUE)
  file(GLOB A_UNPARSED_ARGUMENTS CONFIGURE_DEPENDS ${A_UNPARSED_ARGUMENTS})
  _homeport_executable(${name})
  target_link_libraries(${name} PRIVATE homeport_test_main)
  if(NOT HOMEPORT_SANITIZE AND NOT A_GLIBC_HEAP)
    target_link_libraries(${name} PRIVATE PkgConfig::TCMALLOC)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  if(A_NO_THREADS AND HOMEPORT_SANITIZE STREQUAL thread)
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL TRUE)
    return()
  endif()
  set(properties TIMEOUT ${A_TIMEOUT})
  if(A_NO_THREADS OR HOMEPORT_SANITIZE)  # It computes and never waits, so it takes a whole core.
    list(APPEND properties PROCESSORS 2)
  endif()
  gtest_discover_tests(${name} TEST_FILTER "*-${A_SLOW}" DISCOVERY_TIMEOUT 60
    PROPERTIES ${properties})
  if(A_SLOW)
    gtest_discover_tests(${name} TEST_FILTER ${A_SLOW} DISCOVERY_TIMEOUT 60
      PROPERTIES ${properties} LABELS slow COST 20)
  endif()
endfunction()

# Call this for a library that includes Boost.Asio. Its handlers run behind memory fences, which
# ThreadSanitizer ignores and g++ therefore warns of. The queue of handlers also has a mutex.
function(homeport_uses_asio target)
  if(HOMEPORT_SANITIZE STREQUAL thread AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    target_compile_options(${target} PRIVATE -Wno-tsan)
  endif()
endfunction()
