homeport_folder(COLD USES bench/crowd cli/local)
