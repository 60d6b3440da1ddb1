homeport_folder(COLD USES daemon/tail cli/local cli/queue cli/migrate)
