homeport_folder(USES core/config LINK PkgConfig::SODIUM)
