homeport_folder(
  USES quorum_queue/server quorum_queue/keeper replicator/relay replicator/node router/gateway router/front
       daemon/coordination daemon/bootstrap daemon/health daemon/upkeep)
