homeport_folder(USES daemon/tail router/nodes)
