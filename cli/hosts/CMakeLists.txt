homeport_folder(COLD USES cli/local)
