// The identity that a certificate gives to a process or a person. It is written as a URI in the
// certificate's subject alternative names:
//
//   homeport://CLUSTER/REGION/ROLE/NAME[?bodies]
//
// REGION is "_" for a role that belongs to no region. See docs/operate/security.md.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace homeport::core {

// The steps by which a running cluster turns TLS on.
enum class TlsMode : uint8_t {
  kOff,      // Accept and make only clear-text connections.
  kAllow,    // Accept both kinds, and connect in clear text.
  kPrefer,   // Accept both kinds, and connect with TLS.
  kRequire,  // Accept and make only TLS connections.
};
std::string_view TlsModeName(TlsMode mode);
std::optional<TlsMode> ParseTlsMode(std::string_view name);

enum class Role : uint8_t {
  kNode,  // A region's daemon, or one of its nodes.
  kReplica,
  kGateway,  // A stateless gateway. It has no authority of its own.
  kCoordinator,
  kWriter,   // A program that appends to a region's queue.
  kReader,   // A program that reads a region's queue.
  kService,  // The application's backend, which may act for any user.
  // The roles of people. Each includes the ones before it.
  kViewer,
  kOperator,
  kAdmin,
};
std::string_view RoleName(Role role);
std::optional<Role> ParseRole(std::string_view name);
std::vector<std::string> RoleNames();
constexpr bool IsOperatorRole(Role role) {
  return role >= Role::kViewer;
}
constexpr bool IsServerRole(Role role) {
  return role <= Role::kCoordinator;
}

struct PeerIdentity {
  std::string cluster;
  std::string region;  // Empty if the role belongs to no region.
  Role role = Role::kViewer;
  std::string name;
  bool may_read_bodies = false;  // Only for the roles of people.

  bool IsAtLeast(Role least) const { return IsOperatorRole(role) && role >= least; }
  bool operator==(const PeerIdentity&) const = default;
};

inline constexpr std::string_view kIdentityScheme = "homeport://";
std::string FormatIdentity(const PeerIdentity& identity);
// Returns nullopt for any text that FormatIdentity does not produce from a valid identity. A name
// has 1 to 64 letters, digits and characters of "-_.@".
std::optional<PeerIdentity> ParseIdentity(std::string_view uri);

// The other end of a connection that a server has accepted.
struct Caller {
  std::string address;
  std::optional<PeerIdentity> identity;  // Set if it has shown a certificate.

  // Returns its identity for a log, or "anonymous".
  std::string Who() const;
};
// It is null in a process that has neither TLS nor authentication.
using CallerPtr = std::shared_ptr<const Caller>;

// A node tells the primary of a shard who sent a request in this form.
std::string FormatCaller(const Caller& caller);
std::optional<Caller> ParseCaller(std::string_view text);

// The server that a connection is meant to reach. Its certificate must agree.
struct ExpectedPeer {
  enum class Kind : uint8_t { kAnyServer, kGateway, kReplica, kCoordinator };
  Kind kind = Kind::kAnyServer;
  std::optional<std::string> region = {};  // If it is not set, any region will do.
};

}  // namespace homeport::core
