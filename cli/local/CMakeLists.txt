homeport_folder(COLD USES daemon/node cli/security)
