#include "core/io/socket_address.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>

namespace homeport::core {
namespace {

SocketAddress CopyOfAddress(const sockaddr* from) {
  SocketAddress address;
  address.size = from->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  std::memcpy(&address.storage, from, address.size);
  return address;
}

void PutIpv4First(std::vector<SocketAddress>* addresses) {
  std::stable_partition(addresses->begin(), addresses->end(),
                        [](const auto& one) { return one.family() == AF_INET; });
}

// Connecting a datagram socket only looks up a route. It sends nothing.
bool HasRouteTo(const SocketAddress& address) {
  const int fd = ::socket(address.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return errno != EAFNOSUPPORT;
  const bool has_route = ::connect(fd, address.raw(), address.size) == 0;
  ::close(fd);
  return has_route;
}

}  // namespace

HostAndPort SocketAddress::Numeric() const {
  std::array<char, NI_MAXHOST> host = {};
  ::getnameinfo(raw(), size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
  // The port is at the same offset in both families.
  return {host.data(), ntohs(reinterpret_cast<const sockaddr_in*>(&storage)->sin_port)};
}

bool IsNumericHost(const std::string& host) {
  in_addr address = {};
  return host == "*" || host.find(':') != std::string::npos ||
         ::inet_pton(AF_INET, host.c_str(), &address) == 1;
}

Resolved Resolve(const HostAndPort& where) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(where.host == "*" ? "0.0.0.0" : where.host.c_str(),
                                  std::to_string(where.port).c_str(), &hints, &found);
  if (error != 0) {
    return Status::Io(
        fmt::format("the host name {} is unknown: {}", where.host, gai_strerror(error)));
  }
  std::vector<SocketAddress> addresses;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    addresses.push_back(CopyOfAddress(one->ai_addr));
  }
  ::freeaddrinfo(found);
  PutIpv4First(&addresses);
  if (addresses.size() > 1) std::stable_partition(addresses.begin(), addresses.end(), HasRouteTo);
  return addresses;
}

std::future<Resolved> ResolveInBackground(const HostAndPort& where) {
  // The future of std::async would wait for the thread.
  std::packaged_task<Resolved()> task([where] { return Resolve(where); });
  auto future = task.get_future();
  std::thread(std::move(task)).detach();
  return future;
}

Resolved ResolveWithin(const HostAndPort& where, Duration timeout) {
  if (IsNumericHost(where.host)) return Resolve(where);
  auto resolving = ResolveInBackground(where);
  if (resolving.wait_for(timeout) == std::future_status::ready) return resolving.get();
  return Status::Unavailable(fmt::format("the name server did not resolve {} in time", where.host));
}

std::string AddressOfThisMachine() {
  ifaddrs* interfaces = nullptr;
  if (::getifaddrs(&interfaces) != 0) return "127.0.0.1";
  std::vector<SocketAddress> addresses;
  for (const ifaddrs* one = interfaces; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || (one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP) continue;
    if (one->ifa_addr->sa_family != AF_INET && one->ifa_addr->sa_family != AF_INET6) continue;
    const SocketAddress address = CopyOfAddress(one->ifa_addr);
    const bool is_link_local = address.Numeric().host.starts_with("fe80:");
    if (!is_link_local) addresses.push_back(address);
  }
  ::freeifaddrs(interfaces);
  PutIpv4First(&addresses);
  return addresses.empty() ? "127.0.0.1" : addresses.front().Numeric().host;
}

}  // namespace homeport::core
