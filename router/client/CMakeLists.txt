homeport_folder(USES core/net router/overload)
