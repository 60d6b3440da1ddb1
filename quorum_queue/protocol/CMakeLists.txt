homeport_folder(USES core LINK PkgConfig::XXHASH)
