// Reads the claims of a token whose signature has been verified.
#pragma once

#include <chrono>
#include <string_view>

#include "core/config/security_config.h"
#include "core/security/claims.h"

namespace homeport::core {

inline constexpr std::string_view kScopePrefix = "homeport:";
// The issuer's clock may be this far ahead of ours. A token gets no extra time after `exp`.
inline constexpr std::chrono::seconds kIssuerClockAheadMax{60};

// Returns kUnauthenticated unless the payload has `iss`, `aud`, `sub`, `exp` and `iat`, they agree
// with `config`, and the token is valid at `now`.
Result<Claims> ReadClaims(std::string_view payload, const AuthConfig& config, WallMs now);

// Returns kUnauthenticated once `expires_at` has come.
Status CheckNotExpired(WallMs expires_at, WallMs now);

}  // namespace homeport::core
