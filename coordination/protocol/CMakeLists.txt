homeport_folder(COLD USES core)
