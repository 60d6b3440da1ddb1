homeport_folder(USES core)
