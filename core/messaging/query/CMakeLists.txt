homeport_folder(USES core/messaging/entries)
