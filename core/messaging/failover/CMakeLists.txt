homeport_folder(USES core/messaging/query)
