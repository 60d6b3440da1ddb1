#include "core/tokens/jwt.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "core/security/audit_record.h"

namespace homeport::core {
namespace {

constexpr size_t kSubjectBytesMax = 255;
// This is in the year 5138. A larger time is usually one in milliseconds.
constexpr double kSecondsMax = 1e11;

Status BadClaim(std::string_view name, std::string_view expected) {
  return Unauthenticated(Refusal::kBadToken,
                         fmt::format("the token's claim \"{}\" must be {}", name, expected));
}

Result<WallMs> TimeClaim(const nlohmann::json& payload, const char* name) {
  const auto found = payload.find(name);
  const double seconds = found != payload.end() && found->is_number() ? found->get<double>() : -1;
  if (seconds < 0 || seconds > kSecondsMax) return BadClaim(name, "a time in seconds since 1970");
  return WallMs(static_cast<int64_t>(seconds * 1000));
}

// Returns the claim's string, or the strings in its list.
std::vector<std::string> TextsOf(const nlohmann::json& payload, const char* name) {
  std::vector<std::string> texts;
  const auto found = payload.find(name);
  if (found == payload.end() || found->is_object()) return texts;
  for (const nlohmann::json& one : *found) {  // A scalar iterates over itself.
    if (one.is_string()) texts.push_back(one.get<std::string>());
  }
  return texts;
}

void ReadScopes(const nlohmann::json& payload, const AuthConfig& config, Claims* claims) {
  for (const char* name : {"scope", "scp"}) {
    for (const std::string& text : TextsOf(payload, name)) {
      std::istringstream words(text);
      for (std::string scope; words >> scope;) {
        if (!scope.starts_with(kScopePrefix)) continue;
        scope.erase(0, kScopePrefix.size());
        const std::optional<Role> role = ParseRole(scope);
        if (role == Role::kService) claims->is_service = true;
        if (!config.operator_tokens) continue;
        if (scope == "bodies") claims->may_read_bodies = true;
        if (role && IsOperatorRole(*role)) {
          claims->operator_role = std::max(claims->operator_role.value_or(*role), *role);
        }
      }
    }
  }
}

Result<DeviceNumber> DeviceClaim(const nlohmann::json& payload) {
  const auto found = payload.find("homeport_device");
  if (found == payload.end()) return DeviceNumber();
  const std::string text = found->is_string()            ? found->get<std::string>()
                           : found->is_number_unsigned() ? std::to_string(found->get<uint64_t>())
                                                         : "";
  uint16_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number == 0) {
    return BadClaim("homeport_device", "the number of a registered device");
  }
  return DeviceNumber(number);
}

}  // namespace

Result<Claims> ReadClaims(std::string_view payload_text, const AuthConfig& config, WallMs now) {
  const nlohmann::json payload = nlohmann::json::parse(payload_text, nullptr, false);
  if (!payload.is_object()) {
    return Unauthenticated(Refusal::kBadToken, "the token's payload is not a JSON object");
  }
  const auto issuer = payload.find("iss");
  if (issuer == payload.end() || *issuer != config.issuer) {
    return BadClaim("iss", "the configured issuer");
  }
  if (std::ranges::count(TextsOf(payload, "aud"), config.audience) == 0) {
    return BadClaim("aud", "the configured audience, or a list with it");
  }
  Claims claims;
  const auto subject = payload.find("sub");
  if (subject != payload.end() && subject->is_string())
    claims.subject = subject->get<std::string>();
  if (claims.subject.empty() || claims.subject.size() > kSubjectBytesMax) {
    return BadClaim("sub", "a string with an account's name or uin");
  }
  ASSIGN_OR_RETURN(claims.issued_at, TimeClaim(payload, "iat"));
  ASSIGN_OR_RETURN(claims.expires_at, TimeClaim(payload, "exp"));
  if (claims.issued_at > now + kIssuerClockAheadMax) return BadClaim("iat", "in the past");
  // The token exists already, so a revocation from now on must apply to it.
  claims.issued_at = std::min(claims.issued_at, now);
  if (payload.contains("nbf")) {
    ASSIGN_OR_RETURN(const WallMs valid_from, TimeClaim(payload, "nbf"));
    if (valid_from > now + kIssuerClockAheadMax) return BadClaim("nbf", "in the past");
  }
  RETURN_IF_ERROR(CheckNotExpired(claims.expires_at, now));
  ASSIGN_OR_RETURN(claims.device, DeviceClaim(payload));
  ReadScopes(payload, config, &claims);
  return claims;
}

Status CheckNotExpired(WallMs expires_at, WallMs now) {
  return now < expires_at ? Status() : TokenExpired();
}

}  // namespace homeport::core
