homeport_folder(COLD USES daemon/region cli/common)
