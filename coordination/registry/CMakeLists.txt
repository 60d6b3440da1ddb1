homeport_folder(PLANTED USES core/messaging/failover coordination/protocol)
