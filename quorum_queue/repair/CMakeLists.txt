homeport_folder(PLANTED USES quorum_queue/protocol)
