homeport_folder(USES core/messaging/model)
