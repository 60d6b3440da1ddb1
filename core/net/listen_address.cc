#include "core/net/listen_address.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace homeport::core {

Result<SocketAddress> ListenAddress(const std::string& endpoint) {
  std::optional<HostAndPort> where = SplitEndpoint(endpoint);
  if (!where.has_value()) {
    return Status::BadRequest(
        fmt::format("cannot listen on \"{}\": expected tcp://HOST:PORT", endpoint));
  }
  const Resolved address = Resolve(*where);
  if (address.ok()) return address->front();
  return Status::Io(fmt::format("cannot listen on {}: {}", endpoint, address.status().message()));
}

std::string EndpointOf(const SocketAddress& address) {
  return "tcp://" + JoinHostPort(address.Numeric());
}

bool IsReservedDescriptor(int fd) {
  constexpr rlim_t kReservedMax = 1000;
  rlimit limit = {};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return false;
  return static_cast<rlim_t>(fd) >= limit.rlim_cur - std::min(kReservedMax, limit.rlim_cur / 4);
}

Status CannotListen(const std::string& endpoint, int error) {
  return Status::Io(fmt::format("cannot listen on {}: {}{}", endpoint, std::strerror(error),
                                error == EADDRINUSE ? "; is it running already?" : ""));
}

}  // namespace homeport::core
