homeport_folder(USES core/messaging/evaluate daemon/failover)
