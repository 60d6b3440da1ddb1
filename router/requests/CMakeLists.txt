homeport_folder(USES router/wire LINK Boost::headers)
