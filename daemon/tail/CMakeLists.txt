homeport_folder(COLD USES daemon/region)
