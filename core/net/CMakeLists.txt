homeport_folder(USES core/tls LINK PkgConfig::ZMQ)
