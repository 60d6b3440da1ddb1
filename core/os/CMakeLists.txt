homeport_folder(
  USES core/store core/tls
  LINK homeport_rocksdb PkgConfig::HTTPLIB prometheus-cpp::core)
