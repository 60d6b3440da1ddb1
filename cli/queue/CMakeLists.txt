homeport_folder(COLD USES quorum_queue/server daemon/failover cli/common)
