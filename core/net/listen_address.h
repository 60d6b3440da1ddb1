// ListenAddress: where a server of this machine listens, from "tcp://HOST:PORT".
#pragma once

#include <netinet/in.h>

#include <optional>
#include <string>

#include "core/status.h"

namespace homeport::core {

struct HostAndPort {
  std::string host;
  uint16_t port = 0;
};
// nullopt: it is not "tcp://HOST:PORT".
std::optional<HostAndPort> SplitEndpoint(const std::string& endpoint);
// May wait for a name server. kIo: the name is unknown.
Result<sockaddr_in> Resolve(const HostAndPort& where);

// HOST: an IPv4 address or name of this machine, or "*" for all it has. PORT: 0 for any free one.
// Errors: kBadRequest: it reads otherwise. kIo: the name is unknown.
Result<sockaddr_in> ListenAddress(const std::string& endpoint);
std::string EndpointOf(const sockaddr_in& address);  // with numbers
// For `endpoint`, which an error of the system keeps from being listened on.
Status CannotListen(const std::string& endpoint, int error);

// Whether this is one of the last descriptors that the process may have. Those are for its own
// files: a client that got one is to be sent away.
bool IsReservedDescriptor(int fd);

}  // namespace homeport::core
