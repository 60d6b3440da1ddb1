homeport_folder(USES quorum_queue/repair quorum_queue/client LINK prometheus-cpp::core)
