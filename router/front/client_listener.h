// Opens the socket at which a gateway accepts ZeroMQ clients.
#pragma once

#include <memory>
#include <string>

#include "core/net/zmtp_router.h"
#include "router/wire/client_peers.h"
#include "router/wire/wire.h"

namespace homeport::router {

// The socket serves DEALER and REQ clients with any identity. Returns kIo if `endpoint` is in use.
inline core::Result<std::unique_ptr<core::ZmtpRouter>> ListenForClients(
    const std::string& endpoint, uint64_t message_bytes_max = kRequestBytesMax) {
  return core::ZmtpRouter::Listen({.endpoint = endpoint,
                                   .message_bytes_max = message_bytes_max,
                                   .identity_bytes_max = kPeerBytesMax,
                                   .serves_req = true});
}

}  // namespace homeport::router
