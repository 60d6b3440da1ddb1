homeport_folder(PLANTED USES replicator)
