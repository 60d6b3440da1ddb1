homeport_folder(USES router/requests LINK nlohmann_json::nlohmann_json)
