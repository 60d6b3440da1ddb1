homeport_folder(
  USES quorum_queue/server quorum_queue/keeper replicator/relay router/nodes router/front
       daemon/coordination daemon/bootstrap daemon/health daemon/upkeep)
