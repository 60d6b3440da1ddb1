// The network addresses and web origins that a configuration file may hold.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/status.h"

namespace homeport::core {

struct HostAndPort {
  std::string host;  // A name, an IPv4 address, an IPv6 address without brackets, or "*".
  uint16_t port = 0;
};

// Splits "HOST:PORT" or "[IPv6]:PORT". The port may be 0. Returns nullopt for anything else.
std::optional<HostAndPort> SplitHostPort(std::string_view text);
// The same for "tcp://HOST:PORT".
std::optional<HostAndPort> SplitEndpoint(std::string_view endpoint);
// Returns the text that SplitHostPort reads.
std::string JoinHostPort(const HostAndPort& where);
// Returns whether the host stands for all addresses of a machine, so that nobody can connect to it.
bool IsWildcardHost(std::string_view host);

// Returns whether only this machine can connect to the host.
bool IsLoopbackHost(std::string_view host);

// Returns whether `text` is "http://" or "https://", a host that is no wildcard, an optional port
// and an optional path.
bool IsPublicUrl(std::string_view text);

// Rewrites a comma-separated list of origins as browsers send them: in lower case, and without a
// trailing slash or a default port. Returns kBadRequest for an entry that no browser could send.
Result<std::string> NormalizeOrigins(std::string_view origins);

}  // namespace homeport::core
