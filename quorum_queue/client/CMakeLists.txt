homeport_folder(USES core/net quorum_queue/stream)
