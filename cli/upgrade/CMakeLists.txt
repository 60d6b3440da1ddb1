homeport_folder(COLD USES cli/nodes cli/hosts)
