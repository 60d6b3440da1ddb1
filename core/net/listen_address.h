// ListenAddress: where a server of this machine listens, from "tcp://HOST:PORT".
#pragma once

#include <string>

#include "core/io/socket_address.h"
#include "core/status.h"

namespace homeport::core {

// HOST: an address or name of this machine, "*" for all its IPv4 addresses, or "[::]" for all of
// both families. PORT: 0 for any free one.
// Errors: kBadRequest: it reads otherwise. kIo: the name is unknown.
Result<SocketAddress> ListenAddress(const std::string& endpoint);
std::string EndpointOf(const SocketAddress& address);  // with numbers
// For `endpoint`, which an error of the system keeps from being listened on.
Status CannotListen(const std::string& endpoint, int error);

// Whether this is one of the last descriptors that the process may have. Those are for its own
// files: a client that got one is to be sent away.
bool IsReservedDescriptor(int fd);

}  // namespace homeport::core
