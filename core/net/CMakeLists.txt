homeport_folder(USES core/io LINK PkgConfig::ZMQ)
