homeport_folder(COLD USES cli/common LINK PkgConfig::CURL PkgConfig::SODIUM)
