homeport_folder(USES core/os replicator router/wire)
