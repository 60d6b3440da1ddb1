homeport_folder(
  COLD
  USES core/messaging/evaluate coordination/registry coordination/backends quorum_queue/client)
