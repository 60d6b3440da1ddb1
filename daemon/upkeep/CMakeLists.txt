homeport_folder(USES core/os core/messaging/views)
