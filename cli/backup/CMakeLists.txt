homeport_folder(COLD USES cli/hosts cli/queue)
