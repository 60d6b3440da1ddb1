// Rows: the values behind the keys of keys.h, as plain structs, and their bytes (messaging.capnp).
//
// Decode... answers nullopt for bytes that are not such a value: rows travel between regions, so a
// value may be anything.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.h"
#include "core/messaging/model/messaging.capnp.h"
#include "core/messaging/values/account.h"
#include "core/messaging/values/row.h"
#include "core/messaging/values/sync_page.h"
#include "core/store/store.h"

namespace homeport::core {

inline constexpr uint16_t kRowVersion = 1;    // of every value below
inline constexpr uint16_t kEntryVersion = 1;  // of wire::Entry

std::string EncodeRow(const Stamp& stamp, bool deleted, std::string_view value);
std::optional<Row> DecodeRow(std::string_view bytes);
std::optional<Stamp> StampOfRow(std::string_view bytes);
// The row at `key`, tombstones included.
std::optional<Row> ReadRow(const StoreView& store, std::string_view key);
// The value at `key`; nullopt when absent or deleted.
std::optional<std::string> ReadLive(const StoreView& store, std::string_view key);

std::string EncodeAccount(const AccountInfo& account);
std::optional<AccountInfo> DecodeAccount(std::string_view bytes);

std::string EncodeName(AccountKind kind, Uin uin);
std::optional<Uin> DecodeName(std::string_view bytes);

std::string EncodeMember(int64_t joined_at_ms);
std::optional<int64_t> DecodeMember(std::string_view bytes);  // joined_at_ms

struct Remembered {
  MessageId message;
  int64_t at_ms = 0;
  uint64_t group_seq = 0;      // of a group's; else 0
  Uin to = {};                 // of the owner's own
  uint64_t inbox_version = 0;  // of what came into the owner's inbox
  bool recalled = false;
  bool to_sender = false;    // of the owner's own to a group: its other devices get it from there
  uint32_t fingerprint = 0;  // The body's fingerprint, if the owner sent it. See fingerprint.h.
  std::string content_type = {};  // It is set only if the owner sent the message.
  // These are set once the message has been edited.
  Stamp revision = {};
  MastershipEpoch first_epoch = {};
  Stamp notice = {};  // The position of the item that announces the last edit.

  // Returns the message's position in the owner's inbox, given the stamp of this row.
  Stamp PositionIn(const Stamp& row) const {
    return {revision == Stamp() ? row.epoch : first_epoch, Version(inbox_version)};
  }
};
std::string EncodeRemembered(const Remembered& remembered);
std::optional<Remembered> DecodeRemembered(std::string_view bytes);

struct Message {
  MessageId id;
  Uin sender;
  ClientMessageId client_message;
  int64_t sent_at_ms = 0;
  std::string body;
  MastershipEpoch epoch = {};  // of the sender, when its home accepted it
  std::string content_type = {};
  Stamp revision = {};  // The sender's epoch and a count, or Stamp() if it has not been edited.
  int64_t edited_at_ms = 0;
  // For a post or its edit, the group's clock as the sender's home knew it (member_history.h). It
  // is 0 if an older version accepted the message, and negative if the members were not known.
  int64_t members_known_us = 0;

  bool has_content() const {
    return !content_type.empty() || revision != Stamp() || members_known_us != 0;
  }
};
// Returns about how many bytes the body, the content type and the revision take in an entry.
inline uint64_t ContentBytes(const Message& message) {
  constexpr uint64_t kContentStructBytes = 72;
  if (!message.has_content()) return message.body.size();
  return message.body.size() + message.content_type.size() + kContentStructBytes;
}
void FillMessage(const Message& message, wire::Message::Builder builder);
Message ReadMessage(wire::Message::Reader reader);

struct GroupMessage {
  uint64_t group_seq = 0;
  Message message;  // of an event: who did it, and when
  GroupEvent event = {};
  bool recalled = false;   // its body is gone
  bool is_recall = false;  // tells that the message of this id is recalled
  int64_t at_ms = 0;       // when it came into the group
  bool to_sender = false;  // its sender got it, too
  bool is_edit = false;    // It announces an edit. With `recalled`, a later change has replaced it.
  // When it was sent and last edited, on the group's clock. Older versions leave them 0.
  int64_t posted_us = 0;
  int64_t edited_us = 0;
  // The recipients who may not read the last edit, if the group had moved by then. A region can
  // have this row before it has their leaves, which are in the former home's stream.
  std::vector<Uin> withheld_from = {};
};
std::string EncodeGroupMessage(const GroupMessage& message);
std::optional<GroupMessage> DecodeGroupMessage(std::string_view bytes);

struct InboxItem {
  std::optional<Message> message;  // one to one; else the body is in the group's row
  Uin group;
  uint64_t group_seq = 0;
  int64_t at_ms = 0;  // when it came into the inbox
  // Of one to one, as of a group's.
  bool recalled = false;
  bool is_recall = false;
  Uin to = {};           // one to one, sent by the inbox's owner: to whom
  bool is_edit = false;  // As in GroupMessage.
  // If this is set, the item says that the owner's message was not delivered to `to`.
  Undelivered::Reason undelivered = Undelivered::Reason::kNone;
};
std::string EncodeInboxItem(const InboxItem& item);
std::optional<InboxItem> DecodeInboxItem(std::string_view bytes);

// ---- local rows: one number, 8 bytes big-endian

std::string EncodeNumber(uint64_t n);
uint64_t DecodeNumber(std::string_view bytes);                      // REQUIRES: 8 bytes
uint64_t ReadNumber(const StoreView& store, std::string_view key);  // 0 when absent

}  // namespace homeport::core
