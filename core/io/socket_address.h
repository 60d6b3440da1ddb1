// IPv4 and IPv6 socket addresses, and the resolution of host names.
#pragma once

#include <sys/socket.h>

#include <future>
#include <string>
#include <vector>

#include "core/config/addresses.h"
#include "core/status.h"
#include "core/time.h"

namespace homeport::core {

struct SocketAddress {
  sockaddr_storage storage = {};
  socklen_t size = sizeof storage;

  int family() const { return storage.ss_family; }
  sockaddr* raw() { return reinterpret_cast<sockaddr*>(&storage); }
  const sockaddr* raw() const { return reinterpret_cast<const sockaddr*>(&storage); }
  // Returns the address in numeric form.
  HostAndPort Numeric() const;
};

using Resolved = Result<std::vector<SocketAddress>>;

// Returns whether `host` is an address or "*", so that resolving it needs no name server.
bool IsNumericHost(const std::string& host);

// Returns at least one address, or kIo if the name is unknown. Addresses with a route come first,
// and then IPv4 comes before IPv6. "*" means 0.0.0.0. The call blocks for as long as the name
// server is silent.
Resolved Resolve(const HostAndPort& where);
// Runs Resolve on a thread of its own. Destroying the future does not wait for that thread.
std::future<Resolved> ResolveInBackground(const HostAndPort& where);
// Like Resolve, but returns kUnavailable after `timeout`.
Resolved ResolveWithin(const HostAndPort& where, Duration timeout);

// Returns an address at which other machines can probably reach this one: the first of its
// interfaces that is up and not a loopback, IPv4 before IPv6. Falls back to 127.0.0.1.
std::string AddressOfThisMachine();

}  // namespace homeport::core
