homeport_folder(COLD USES bench cli/local)
