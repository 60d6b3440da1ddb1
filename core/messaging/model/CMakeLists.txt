homeport_folder(USES core/store core/messaging/values LINK PkgConfig::XXHASH)
