homeport_folder(COLD USES core/tokens cli/common)
