homeport_folder(USES router/directory router/requests)
