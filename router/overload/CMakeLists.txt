homeport_folder(USES router/wire)
