homeport_folder(PLANTED USES core/messaging/query)
