homeport_folder(COLD USES core/store coordination/protocol)
