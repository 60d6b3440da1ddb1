// One client's HTTP connection to the frontend. It is implemented in http_front.cc.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>

#include "router/front/front_hub.h"

namespace homeport::router {

// Serves the connection on the hub's thread until it ends. `address` is its key in SharedLimits.
void ServeHttp(FrontHub* hub, boost::asio::ip::tcp::socket socket, uint64_t address);

}  // namespace homeport::router
