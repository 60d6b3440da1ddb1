homeport_folder(USES core/net quorum_queue/replica quorum_queue/storage LINK prometheus-cpp::core)
