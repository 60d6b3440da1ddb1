homeport_folder(COLD LINK CLI11::CLI11)
