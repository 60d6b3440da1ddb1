homeport_folder(COLD USES core/messaging/failover coordination/protocol)
