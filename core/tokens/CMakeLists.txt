homeport_folder(USES core/tls LINK PkgConfig::CJOSE PkgConfig::CURL PkgConfig::SODIUM)
