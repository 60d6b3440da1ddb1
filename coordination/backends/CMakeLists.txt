homeport_folder(
  COLD
  USES core/net core/os coordination/store
  LINK PkgConfig::CURL nlohmann_json::nlohmann_json)
