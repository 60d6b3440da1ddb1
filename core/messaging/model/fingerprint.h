// A fingerprint tells the retry of a request from another request under the same idempotency key.
//
// Fingerprints are stored, so the value for a given request must never change. A field that is
// added to a command may contribute only when it differs from its default. No fingerprint is 0,
// which stands for a request that release 9b9a805 recorded without one.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/messaging/values/commands.h"

namespace homeport::core {

// Returns whether a request with the fingerprint `now` can be a retry of the `recorded` one.
inline bool IsRetryOf(uint32_t recorded, uint32_t now) {
  return recorded == 0 || recorded == now;
}

uint32_t FingerprintOfBody(std::string_view body);

// Every command with the trait OncePerKey needs an overload.
uint32_t FingerprintOf(const JoinGroup& command);
uint32_t FingerprintOf(const LeaveGroup& command);
uint32_t FingerprintOf(const RegisterDevice& command);
uint32_t FingerprintOf(const SetProfile& command);
uint32_t FingerprintOf(const AskContact& command);
uint32_t FingerprintOf(const DeleteContact& command);
uint32_t FingerprintOf(const BlockContact& command);
uint32_t FingerprintOf(const RemarkContact& command);
uint32_t FingerprintOf(const PutRecord& command);
uint32_t FingerprintOf(const DeleteRecord& command);
uint32_t FingerprintOf(const RenameGroup& command);
uint32_t FingerprintOf(const CloseGroup& command);
uint32_t FingerprintOf(const AddMember& command);
uint32_t FingerprintOf(const RemoveMember& command);
uint32_t FingerprintOf(const TransferGroup& command);
uint32_t FingerprintOf(const ReleaseHandle& command);
uint32_t FingerprintOf(const EditMessage& command);

}  // namespace homeport::core
