homeport_folder(USES core/os router/client router/api)
