homeport_folder(USES core/os router/client router/api)
homeport_uses_asio(homeport_router_front)
