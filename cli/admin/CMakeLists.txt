homeport_folder(COLD USES cli/failover)
