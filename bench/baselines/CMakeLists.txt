homeport_program(bare_quorum bare_quorum.cc USES core/flags
  LINK fmt::fmt PkgConfig::XXHASH PkgConfig::ZMQ)
# A program's own sources are normally not optimised, but this one holds the measured code.
target_compile_options(bare_quorum PRIVATE -O2)
set_property(TARGET bare_quorum PROPERTY DISABLE_PRECOMPILE_HEADERS ON)
