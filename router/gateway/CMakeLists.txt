homeport_folder(USES replicator router/directory router/requests)
