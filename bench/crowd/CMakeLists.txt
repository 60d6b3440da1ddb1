homeport_folder(USES bench)
