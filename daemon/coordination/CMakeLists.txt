homeport_folder(
  USES core/messaging/evaluate coordination/registry coordination/backends quorum_queue/client)
