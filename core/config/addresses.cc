#include "core/config/addresses.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>

#include "core/input.h"

namespace homeport::core {
namespace {

bool ConsistsOf(std::string_view text, int (*is_plain)(int), std::string_view marks) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return is_plain(static_cast<unsigned char>(c)) != 0 || marks.find(c) != std::string_view::npos;
  });
}

// A link-local address may end in the name of its interface, as in "fe80::1%eth0".
bool IsIpv6(std::string_view text) {
  const size_t percent = text.find('%');
  const std::string_view address = text.substr(0, percent);
  if (percent != std::string_view::npos &&
      !ConsistsOf(text.substr(percent + 1), std::isalnum, "-._")) {
    return false;
  }
  return ConsistsOf(address, std::isxdigit, ":.") &&
         std::count(address.begin(), address.end(), ':') >= 2;
}

// Splits "HOST" or "HOST:PORT". A missing port is 0.
std::optional<HostAndPort> SplitAuthority(std::string_view authority) {
  auto where = SplitHostPort(authority);
  if (where) return where->port != 0 ? where : std::nullopt;
  return SplitHostPort(std::string(authority) + ":0");
}

Result<std::string> NormalizeOrigin(std::string_view given) {
  std::string origin(given);
  std::transform(origin.begin(), origin.end(), origin.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  // Sandboxed pages and local files send these.
  if (origin == "null" || origin == "file://") return origin;
  const auto refuse = [&](std::string_view why) {
    return Status::BadRequest(fmt::format("\"{}\", {}", given, why));
  };
  if (origin.find('*') != std::string::npos) {
    return refuse("but \"*\" allows all origins only if it stands alone");
  }
  const size_t scheme_end = origin.find("://");
  const std::string scheme = origin.substr(0, scheme_end);
  if (scheme_end == std::string::npos || !ConsistsOf(scheme, std::isalnum, "+-.")) {
    return refuse("which lacks a scheme such as https://");
  }
  std::string authority = origin.substr(scheme_end + 3);
  if (authority.ends_with('/')) authority.pop_back();
  if (authority.find_first_of("/?#") != std::string::npos) {
    return refuse("but an origin has no path");
  }
  const auto where = SplitAuthority(authority);
  if (!where) return refuse("which is not SCHEME://HOST or SCHEME://HOST:PORT in ASCII");
  const bool has_default_port =
      (scheme == "https" && where->port == 443) || (scheme == "http" && where->port == 80);
  if (has_default_port) authority.resize(authority.rfind(':'));
  return scheme + "://" + authority;
}

}  // namespace

std::optional<HostAndPort> SplitHostPort(std::string_view text) {
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
    if (!IsIpv6(host)) return std::nullopt;
  } else if (!ConsistsOf(host, std::isalnum, "-._*")) {
    return std::nullopt;
  }
  HostAndPort where{std::string(host)};
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data() + colon + 1, end, where.port);
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return where;
}

std::optional<HostAndPort> SplitEndpoint(std::string_view endpoint) {
  constexpr std::string_view kTcp = "tcp://";
  if (!endpoint.starts_with(kTcp)) return std::nullopt;
  return SplitHostPort(endpoint.substr(kTcp.size()));
}

std::string JoinHostPort(const HostAndPort& where) {
  if (where.host.find(':') == std::string::npos) {
    return fmt::format("{}:{}", where.host, where.port);
  }
  return fmt::format("[{}]:{}", where.host, where.port);
}

bool IsLoopbackHost(std::string_view host) {
  const bool is_numeric = host.find_first_not_of("0123456789.") == std::string_view::npos;
  return host == "localhost" || host == "::1" || (is_numeric && host.starts_with("127."));
}

bool IsWildcardHost(std::string_view host) {
  return host == "*" || host.find_first_not_of("0.:") == std::string_view::npos;
}

bool IsPublicUrl(std::string_view text) {
  if (!text.starts_with("http://") && !text.starts_with("https://")) return false;
  text.remove_prefix(text.find("://") + 3);
  const size_t slash = std::min(text.find('/'), text.size());
  const auto where = SplitAuthority(text.substr(0, slash));
  return where && !IsWildcardHost(where->host) &&
         (slash == text.size() || ConsistsOf(text.substr(slash), std::isalnum, "/-._~%"));
}

Result<std::string> NormalizeOrigins(std::string_view origins) {
  if (Trimmed(origins) == "*") return std::string("*");
  std::string normalized;
  while (!origins.empty()) {
    const size_t comma = std::min(origins.find(','), origins.size());
    const std::string_view given = Trimmed(origins.substr(0, comma));
    origins.remove_prefix(std::min(comma + 1, origins.size()));
    if (given.empty()) continue;
    ASSIGN_OR_RETURN(const std::string origin, NormalizeOrigin(given));
    normalized += (normalized.empty() ? "" : ", ") + origin;
  }
  return normalized;
}

}  // namespace homeport::core
