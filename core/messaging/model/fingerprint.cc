#include "core/messaging/model/fingerprint.h"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

namespace homeport::core {
namespace {

// Each of these continues `hash` with one value.
uint64_t Mix(uint64_t hash, std::string_view bytes) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), hash);
}
uint64_t Mix(uint64_t hash, uint64_t number) {
  std::array<char, sizeof number> bytes{};
  for (size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(number >> 8 * i);
  return Mix(hash, std::string_view(bytes.data(), bytes.size()));
}
uint64_t Mix(uint64_t hash, Uin uin) {
  return Mix(hash, uin.value());
}
uint64_t Mix(uint64_t hash, const std::optional<Stamp>& stamp) {
  if (!stamp) return hash;
  return Mix(Mix(Mix(hash, stamp->epoch.takeover), stamp->epoch.move), stamp->version.value());
}
// A client that retries may list the fields of a JSON object in another order.
uint64_t Mix(uint64_t hash, const std::vector<ProfileField>& fields) {
  uint64_t sum = 0;
  for (const ProfileField& field : fields) sum += Mix(Mix(0, field.name), field.value);
  return Mix(hash, sum);
}

template <class... Fields>
uint32_t Fingerprint(std::string_view kind, const Fields&... fields) {
  uint64_t hash = Mix(0, kind);
  ((hash = Mix(hash, fields)), ...);
  return std::max<uint32_t>(1, static_cast<uint32_t>(hash));
}

}  // namespace

uint32_t FingerprintOfBody(std::string_view body) {
  return Fingerprint(body);
}

uint32_t FingerprintOf(const JoinGroup& command) {
  return Fingerprint("join", command.user);
}
uint32_t FingerprintOf(const LeaveGroup& command) {
  return Fingerprint("leave", command.user);
}
uint32_t FingerprintOf(const RegisterDevice& command) {
  return Fingerprint("device", command.install, command.name);
}
uint32_t FingerprintOf(const SetProfile& command) {
  return Fingerprint("profile", command.fields);
}
uint32_t FingerprintOf(const AskContact& command) {
  return Fingerprint("ask", command.peer, command.text);
}
uint32_t FingerprintOf(const DeleteContact& command) {
  return Fingerprint("unfriend", command.peer);
}
uint32_t FingerprintOf(const BlockContact& command) {
  return Fingerprint("block", command.peer, command.blocked);
}
uint32_t FingerprintOf(const RemarkContact& command) {
  return Fingerprint("remark", command.peer, command.remark);
}
uint32_t FingerprintOf(const PutRecord& command) {
  return Fingerprint("put", command.table, command.key, command.value, command.expects);
}
uint32_t FingerprintOf(const DeleteRecord& command) {
  return Fingerprint("delete", command.table, command.key, command.expects);
}
uint32_t FingerprintOf(const RenameGroup& command) {
  return Fingerprint("rename", command.by, command.title);
}
uint32_t FingerprintOf(const CloseGroup& command) {
  return Fingerprint("close", command.by, command.closed);
}
uint32_t FingerprintOf(const AddMember& command) {
  return Fingerprint("add", command.by, command.user);
}
uint32_t FingerprintOf(const RemoveMember& command) {
  return Fingerprint("remove", command.by, command.user);
}
uint32_t FingerprintOf(const TransferGroup& command) {
  return Fingerprint("transfer", command.by, command.to);
}
uint32_t FingerprintOf(const ReleaseHandle& command) {
  return Fingerprint("release", command.name, command.heir);
}

uint32_t FingerprintOf(const EditMessage& command) {
  return Fingerprint("edit", command.client_message.value(), command.body, command.content_type);
}

}  // namespace homeport::core
