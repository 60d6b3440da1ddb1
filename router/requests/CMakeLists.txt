homeport_folder(USES router/overload LINK Boost::headers)
