homeport_folder(COLD USES core LINK PkgConfig::TOMLPP PkgConfig::XXHASH ${CMAKE_DL_LIBS})
