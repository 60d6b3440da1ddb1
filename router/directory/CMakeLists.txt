homeport_folder(USES core/messaging/query router/wire)
