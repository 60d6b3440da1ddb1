homeport_folder(USES core/messaging/failover coordination/protocol)
