homeport_folder(COLD
  USES coordination/registry coordination/backends quorum_queue/client replicator/relay_streams)
