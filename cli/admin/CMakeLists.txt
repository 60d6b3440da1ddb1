homeport_folder(COLD USES cli/local cli/migrate)
