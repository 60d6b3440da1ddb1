homeport_folder(USES replicator router/access router/chat)
