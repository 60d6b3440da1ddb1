homeport_folder(USES core/io LINK OpenSSL::SSL nlohmann_json::nlohmann_json)
