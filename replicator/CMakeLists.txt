homeport_folder(PLANTED USES core/messaging/evaluate quorum_queue/stream replicator/trim)
