#include "core/net/listen_address.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netdb.h>
#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <string_view>

namespace homeport::core {

std::optional<HostAndPort> SplitEndpoint(const std::string& endpoint) {
  constexpr std::string_view kTcp = "tcp://";
  const size_t colon = endpoint.rfind(':');
  if (!endpoint.starts_with(kTcp) || colon <= kTcp.size()) return std::nullopt;
  HostAndPort where{endpoint.substr(kTcp.size(), colon - kTcp.size())};
  const char* end = endpoint.data() + endpoint.size();
  const auto read = std::from_chars(endpoint.data() + colon + 1, end, where.port);
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return where;
}

Result<sockaddr_in> Resolve(const HostAndPort& where) {
  addrinfo hints = {};
  hints.ai_family = AF_INET;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int rc = getaddrinfo(where.host.c_str(), nullptr, &hints, &found); rc != 0) {
    return Status::Io(fmt::format("the host name {} is unknown: {}", where.host, gai_strerror(rc)));
  }
  sockaddr_in address = {};
  std::memcpy(&address, found->ai_addr, sizeof address);
  freeaddrinfo(found);
  address.sin_port = htons(where.port);
  return address;
}

Result<sockaddr_in> ListenAddress(const std::string& endpoint) {
  std::optional<HostAndPort> where = SplitEndpoint(endpoint);
  if (!where.has_value()) {
    return Status::BadRequest(
        fmt::format("cannot listen on \"{}\": expected tcp://HOST:PORT", endpoint));
  }
  if (where->host == "*") where->host = "0.0.0.0";
  const Result<sockaddr_in> address = Resolve(*where);
  if (address.ok()) return address;
  return Status::Io(fmt::format("cannot listen on {}: {}", endpoint, address.status().message()));
}

std::string EndpointOf(const sockaddr_in& address) {
  char host[INET_ADDRSTRLEN];
  inet_ntop(AF_INET, &address.sin_addr, host, sizeof host);
  return fmt::format("tcp://{}:{}", host, ntohs(address.sin_port));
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
