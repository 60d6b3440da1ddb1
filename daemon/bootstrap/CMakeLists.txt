homeport_folder(COLD USES coordination/registry coordination/backends router/wire)
