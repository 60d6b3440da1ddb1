homeport_folder(USES core/config LINK spdlog::spdlog)
