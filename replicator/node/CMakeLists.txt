homeport_folder(PLANTED USES replicator/relay_streams quorum_queue/repair)
