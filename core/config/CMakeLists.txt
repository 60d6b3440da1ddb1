homeport_folder(USES core/security LINK PkgConfig::TOMLPP PkgConfig::XXHASH ${CMAKE_DL_LIBS})
