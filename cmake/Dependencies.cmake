# Everything Homeport links, found in one place. All of it is in Debian 12; scripts/install-deps.sh
# lists the packages.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
# The system's interpreter comes first: it sees the Python packages that Debian installs.
find_program(Python3_EXECUTABLE python3 HINTS /usr/bin)
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
find_package(CapnProto REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(GTest REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(prometheus-cpp REQUIRED COMPONENTS core)
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET libzmq)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(TOMLPP REQUIRED IMPORTED_TARGET tomlplusplus)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(CJOSE REQUIRED IMPORTED_TARGET cjose)
pkg_check_modules(TCMALLOC REQUIRED IMPORTED_TARGET libtcmalloc_minimal)
pkg_check_modules(HTTPLIB REQUIRED IMPORTED_TARGET cpp-httplib)

# CMake 3.25 turns libzmq's `-isystem DIR` into an include directory only when it first configures.
# The changed command line would make the second build compile half of the project again.
set(zmq_directories $CACHE{ZMQ_INCLUDE_DIRS} $CACHE{ZMQ_CFLAGS_OTHER})
set(zmq_options $CACHE{ZMQ_CFLAGS_OTHER})
list(FILTER zmq_directories INCLUDE REGEX "^/")
list(FILTER zmq_options EXCLUDE REGEX "^(/|-isystem$)")
set_target_properties(PkgConfig::ZMQ PROPERTIES
  INTERFACE_INCLUDE_DIRECTORIES "${zmq_directories}" INTERFACE_COMPILE_OPTIONS "${zmq_options}")

# RocksDB's archive: as a shared library it asks the loader for a thread-local counter at each comparison of two keys.
find_library(ROCKSDB_ARCHIVE NAMES librocksdb.a rocksdb REQUIRED)
add_library(homeport_rocksdb INTERFACE)
if(HOMEPORT_SANITIZE)  # tsan.supp knows it by the name of the shared library
  target_link_libraries(homeport_rocksdb INTERFACE rocksdb)
else()
  # An imported target, so that CMake puts these libraries after the archive on the link line.
  add_library(rocksdb_archive UNKNOWN IMPORTED)
  set_target_properties(rocksdb_archive PROPERTIES IMPORTED_LOCATION ${ROCKSDB_ARCHIVE}
    INTERFACE_LINK_LIBRARIES "snappy;z;bz2;lz4;PkgConfig::ZSTD")
  target_link_libraries(homeport_rocksdb INTERFACE rocksdb_archive)
endif()

# Archives, too, of what is called many times for each message: no jump through the loader's table.
if(NOT HOMEPORT_SANITIZE)
  foreach(name capnp kj xxhash zstd tcmalloc_minimal)
    find_library(${name}_ARCHIVE NAMES lib${name}.a ${name} REQUIRED)
  endforeach()
  set_property(TARGET CapnProto::capnp PROPERTY IMPORTED_LOCATION ${capnp_ARCHIVE})
  set_property(TARGET CapnProto::kj PROPERTY IMPORTED_LOCATION ${kj_ARCHIVE})
  set_property(TARGET PkgConfig::XXHASH PROPERTY INTERFACE_LINK_LIBRARIES ${xxhash_ARCHIVE})
  set_property(TARGET PkgConfig::ZSTD PROPERTY INTERFACE_LINK_LIBRARIES ${zstd_ARCHIVE})
  set_property(TARGET PkgConfig::TCMALLOC PROPERTY INTERFACE_LINK_LIBRARIES ${tcmalloc_minimal_ARCHIVE})
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # All clones and work trees share what one of them has compiled: paths are looked at from the build directory.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}
    CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
endif()
