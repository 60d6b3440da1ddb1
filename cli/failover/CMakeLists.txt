homeport_folder(COLD USES daemon/tail cli/hosts cli/queue cli/migrate)
