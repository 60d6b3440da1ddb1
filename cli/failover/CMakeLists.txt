homeport_folder(COLD USES daemon/tail cli/local cli/queue cli/migrate)
homeport_uses_asio(homeport_cli_failover)
