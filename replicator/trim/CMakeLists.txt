homeport_folder(PLANTED USES core/messaging/evaluate)
