homeport_folder(USES core/messaging/views router/directory router/api)
