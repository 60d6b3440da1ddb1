homeport_folder(COLD USES quorum_queue/server quorum_queue/client cli/common)
