homeport_folder(USES core LINK PkgConfig::TOMLPP PkgConfig::XXHASH ${CMAKE_DL_LIBS})
