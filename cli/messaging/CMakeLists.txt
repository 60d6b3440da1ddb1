homeport_folder(COLD USES cli/common)
