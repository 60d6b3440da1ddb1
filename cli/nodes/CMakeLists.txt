homeport_folder(COLD USES cli/admin)
