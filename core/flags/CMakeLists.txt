homeport_folder(COLD USES core LINK CLI11::CLI11)
