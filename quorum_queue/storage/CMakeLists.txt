homeport_folder(USES core/io quorum_queue/protocol)
