homeport_folder(PLANTED USES router/gateway replicator/node quorum_queue/replica)
