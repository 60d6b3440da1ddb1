homeport_folder(PLANTED USES router/gateway replicator/node)
