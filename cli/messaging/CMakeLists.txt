homeport_folder(COLD USES cli/security cli/common)
