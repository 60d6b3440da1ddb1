// Drives a StreamSession over one WebSocket connection, on the HTTP frontend's thread.
#pragma once

#include <boost/beast/http/message.hpp>
#include <boost/beast/http/string_body.hpp>
#include <memory>

#include "router/front/connection_place.h"
#include "router/front/front_hub.h"
#include "router/front/front_socket.h"
#include "router/requests/token_bucket.h"

namespace homeport::router {

// Accepts the upgrade `request` and returns at once. The connection is served until either side
// closes it. It holds `place`, its slot under the connection limits, until then.
void ServeWebSocket(FrontHub* hub, std::shared_ptr<ConnectionPlace> place, FrontSocket stream,
                    const ConnectionBucket& bucket,
                    const boost::beast::http::request<boost::beast::http::string_body>& request);

}  // namespace homeport::router
