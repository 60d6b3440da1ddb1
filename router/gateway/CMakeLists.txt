homeport_folder(USES replicator router/access)
