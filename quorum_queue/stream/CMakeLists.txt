homeport_folder(PLANTED USES core/config quorum_queue/protocol)
