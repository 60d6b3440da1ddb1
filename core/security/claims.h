// What a verified token says, and the interface through which protocol code has one verified.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/ids.h"
#include "core/security/identity.h"
#include "core/status.h"
#include "core/time.h"

namespace homeport::core {

inline constexpr size_t kTokenTextMax = 8 << 10;

struct Claims {
  std::string subject;  // An account's name or uin, unless the token has a scope below.
  WallMs issued_at{0};
  WallMs expires_at{0};
  DeviceNumber device = {};  // 0: the token is for all devices.
  bool is_service = false;
  std::optional<Role> operator_role = {};
  bool may_read_bodies = false;

  bool is_user() const { return !is_service && !operator_role; }
};
using ClaimsPtr = std::shared_ptr<const Claims>;

// Implementations are thread safe.
class Authenticator {
 public:
  virtual ~Authenticator() = default;
  // Checks a token's signature and claims, but not whether it is revoked. Returns kUnauthenticated
  // for an empty or invalid token, and kUnavailable while there are no keys yet.
  virtual Result<ClaimsPtr> Verify(std::string_view token) = 0;
  // Returns the time by which tokens expire.
  virtual WallMs Now() const = 0;
  // Returns whether the last attempt to update the keys has failed. The old keys stay in use.
  virtual bool HasKeyTrouble() const { return false; }
};

// What is remembered of a token while its request waits, so that it can be checked again.
struct TokenLease {
  Uin user;  // 0 if the token is not a user's.
  DeviceNumber device;
  WallMs issued_at{0};
  WallMs expires_at{0};
  bool ends_with_device = false;  // The request is refused once `device` has been removed.
};

}  // namespace homeport::core
