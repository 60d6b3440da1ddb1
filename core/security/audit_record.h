// One event of the audit log: an operator's action, or a refusal of anybody.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/status.h"

namespace homeport::core {

// Why a connection or a request was refused. The numbers are the `detail` of a status with the code
// kUnauthenticated, so they never change.
enum class Refusal : uint8_t {
  kNoToken = 0,
  kBadToken = 1,
  kExpired = 2,
  kRevoked = 3,
  kForbidden = 4,    // The caller is known, and lacks the right.
  kClearText = 5,    // It did not use TLS.
  kCertificate = 6,  // Its certificate is missing, not trusted or denied.
  kHandshake = 7,    // The TLS handshake failed for another reason.
  kLimit = 8,        // It passed a limit on unauthenticated connections.
};
// The values of the label `reason` in homeport_refusals_total.
inline constexpr std::array<std::string_view, 9> kRefusalNames = {
    "no_token",   "bad_token",   "expired",   "revoked", "forbidden",
    "clear_text", "certificate", "handshake", "limit"};

inline Status Unauthenticated(Refusal reason, std::string message) {
  Status status(Code::kUnauthenticated, std::move(message));
  status.set_detail(static_cast<uint64_t>(reason));
  return status;
}

inline Status TokenMissing() {
  return Unauthenticated(Refusal::kNoToken, "this request needs a token");
}
inline Status TokenExpired() {
  return Unauthenticated(Refusal::kExpired, "the token has expired");
}

// Returns nullopt if the status is not a refusal of a caller, such as an overload.
inline std::optional<Refusal> RefusalOf(const Status& status) {
  if (status.code() == Code::kRefused) return Refusal::kForbidden;
  if (status.code() != Code::kUnauthenticated) return std::nullopt;
  return status.detail() < kRefusalNames.size() ? static_cast<Refusal>(status.detail())
                                                : Refusal::kBadToken;
}

// No field may hold a token or a message body.
struct AuditRecord {
  std::string who;
  std::string from;
  std::string what;
  std::string outcome = {};
  std::optional<Refusal> refusal = {};
  // The log keeps every record of an operator, and limits the rate of the others.
  bool is_of_operator = false;

  bool operator==(const AuditRecord&) const = default;
};

}  // namespace homeport::core
