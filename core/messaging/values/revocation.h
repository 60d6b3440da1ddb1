// A revocation is a record in a reserved table of its user. Like any record it is replicated, moves
// with the user, and is reconciled after a failover.
//
// Its key is "user" or "device/NUMBER". Its value is a time in decimal seconds since 1970. Tokens
// that were issued in that second or before are refused.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/messaging/values/commands.h"

namespace homeport::core {

// No table of an application can have this name.
inline constexpr std::string_view kRevocationTable = "$revoked";

// Device 0 stands for all of the user's tokens.
inline std::string RevocationKey(DeviceNumber device) {
  return device == DeviceNumber() ? "user" : "device/" + std::to_string(device.value());
}

// Returns nullopt for any text that RevocationKey does not return.
inline std::optional<DeviceNumber> DeviceOfRevocation(std::string_view key) {
  uint16_t number = 0;
  for (const char digit : key.substr(key.find('/') + 1)) {
    if (digit >= '0' && digit <= '9') number = static_cast<uint16_t>(10 * number + (digit - '0'));
  }
  if (RevocationKey(DeviceNumber(number)) != key) return std::nullopt;
  return DeviceNumber(number);
}

// Returns the command that revokes the tokens issued so far. The user's home fills in the time.
inline PutRecord RevokeTokens(Uin user, DeviceNumber device = {}) {
  return {user, std::string(kRevocationTable), RevocationKey(device), ""};
}

}  // namespace homeport::core
