#include "core/security/identity.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace homeport::core {
namespace {

constexpr std::array<std::string_view, 4> kModeNames = {"off", "allow", "prefer", "require"};
constexpr std::array<std::string_view, 10> kRoleNames = {
    "node",   "replica", "gateway", "coordinator", "writer",
    "reader", "service", "viewer",  "operator",    "admin"};
static_assert(kRoleNames.size() == static_cast<size_t>(Role::kAdmin) + 1);

constexpr std::string_view kNoRegion = "_";
constexpr std::string_view kBodiesSuffix = "?bodies";
constexpr size_t kPartBytesMax = 64;

template <class Enum, size_t count>
std::optional<Enum> Find(const std::array<std::string_view, count>& names, std::string_view name) {
  const auto found = std::find(names.begin(), names.end(), name);
  if (found == names.end()) return std::nullopt;
  return static_cast<Enum>(found - names.begin());
}

bool IsPart(std::string_view text) {
  return !text.empty() && text.size() <= kPartBytesMax && std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.' || c == '@';
  });
}

bool FitsRole(const PeerIdentity& identity) {
  if (identity.may_read_bodies && !IsOperatorRole(identity.role)) return false;
  if (identity.role == Role::kCoordinator) return true;  // The global store has no region.
  return identity.region.empty() == (identity.role >= Role::kService);
}

}  // namespace

std::string_view TlsModeName(TlsMode mode) {
  return kModeNames.at(static_cast<size_t>(mode));
}

std::optional<TlsMode> ParseTlsMode(std::string_view name) {
  return Find<TlsMode>(kModeNames, name);
}

std::string_view RoleName(Role role) {
  return kRoleNames.at(static_cast<size_t>(role));
}

std::optional<Role> ParseRole(std::string_view name) {
  return Find<Role>(kRoleNames, name);
}

std::vector<std::string> RoleNames() {
  return {kRoleNames.begin(), kRoleNames.end()};
}

std::string FormatIdentity(const PeerIdentity& identity) {
  return fmt::format("{}{}/{}/{}/{}{}", kIdentityScheme, identity.cluster,
                     identity.region.empty() ? kNoRegion : std::string_view(identity.region),
                     RoleName(identity.role), identity.name,
                     identity.may_read_bodies ? kBodiesSuffix : std::string_view());
}

std::optional<PeerIdentity> ParseIdentity(std::string_view uri) {
  if (!uri.starts_with(kIdentityScheme)) return std::nullopt;
  uri.remove_prefix(kIdentityScheme.size());
  const bool may_read_bodies = uri.ends_with(kBodiesSuffix);
  if (may_read_bodies) uri.remove_suffix(kBodiesSuffix.size());
  std::array<std::string_view, 4> parts;
  for (std::string_view& part : parts) {
    const size_t end = &part == &parts.back() ? uri.size() : std::min(uri.find('/'), uri.size());
    part = uri.substr(0, end);
    if (!IsPart(part)) return std::nullopt;
    uri.remove_prefix(std::min(end + 1, uri.size()));
  }
  const std::optional<Role> role = ParseRole(parts[2]);
  if (!role) return std::nullopt;
  PeerIdentity identity{std::string(parts[0]), std::string(parts[1] == kNoRegion ? "" : parts[1]),
                        *role, std::string(parts[3]), may_read_bodies};
  if (!FitsRole(identity)) return std::nullopt;
  return identity;
}

std::string Caller::Who() const {
  if (!identity) return "anonymous";
  return fmt::format("{} {}", RoleName(identity->role), identity->name);
}

std::string FormatCaller(const Caller& caller) {
  return caller.identity ? caller.address + ' ' + FormatIdentity(*caller.identity) : caller.address;
}

std::optional<Caller> ParseCaller(std::string_view text) {
  const size_t space = text.find(' ');
  Caller caller{std::string(text.substr(0, space)), std::nullopt};
  if (space == std::string_view::npos) return caller;
  caller.identity = ParseIdentity(text.substr(space + 1));
  if (!caller.identity) return std::nullopt;
  return caller;
}

}  // namespace homeport::core
