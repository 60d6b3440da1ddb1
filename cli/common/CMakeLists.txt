homeport_folder(COLD USES core/flags router/directory router/client router/api
  LINK PkgConfig::HTTPLIB)
