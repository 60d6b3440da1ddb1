homeport_folder(LINK CapnProto::capnp fmt::fmt PkgConfig::ZSTD Threads::Threads)
