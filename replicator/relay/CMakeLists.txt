homeport_folder(USES quorum_queue/replica quorum_queue/storage replicator)
