homeport_folder(
  USES core/store core/io
  LINK homeport_rocksdb PkgConfig::HTTPLIB prometheus-cpp::core)
