// One page of a sync response, and the values in it. query/sync.h builds the pages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/ids.h"
#include "core/messaging/values/account.h"
#include "core/messaging/values/contact.h"
#include "core/messaging/values/handle.h"
#include "core/messaging/values/undelivered.h"

namespace homeport::core {

enum class GroupEventKind : uint8_t {
  kNone = 0,
  kCreated = 1,  // text: the title
  kRenamed = 2,  // text: the title
  kJoined = 3,
  kLeft = 4,
  kAdded = 5,        // the subject
  kRemoved = 6,      // the subject
  kTransferred = 7,  // to the subject
  kClosed = 8,
  kOpened = 9,
};
struct GroupEvent {
  GroupEventKind kind = GroupEventKind::kNone;
  Uin subject;
  std::string text;
  bool operator==(const GroupEvent&) const = default;
};

struct Device {
  uint64_t install = 0;  // a random number that the client made once
  std::string name;
  int64_t registered_at_ms = 0;
  bool operator==(const Device&) const = default;
};

// How far somebody read, or was delivered, in one conversation: a place in the reader's inbox, by
// which marks are compared, and what lies there, or the message that overtook it.
struct Mark {
  Stamp at;                // version 0: nothing yet
  MessageId message;       // one to one; 0: it is not known any more
  uint64_t group_seq = 0;  // of a group
  bool operator==(const Mark&) const = default;
};
// Whether a user is in a group that has no events: an open room, or a deleted group.
struct Membership {
  Stamp at;  // The group's stamp of the change. It is Stamp() if none is known.
  bool is_member = false;
  bool operator==(const Membership&) const = default;
};

// A user's conversation with another user, or in a group. The peer's marks are of what the user
// sent.
struct Conversation {
  Mark read;
  Mark peers_read;
  Mark peers_delivered;
  Membership membership = {};
  bool operator==(const Conversation&) const = default;
};

struct SyncMessage {
  MessageId id;
  Uin sender;
  Uin group;               // 0: one to one
  uint64_t group_seq = 0;  // of the group
  uint64_t version = 0;    // of the reader's messages table
  MastershipEpoch epoch;   // with version, its place in the reader's inbox
  int64_t sent_at_ms = 0;
  std::string body;
  GroupEvent event = {};   // not a message but what somebody did to the group
  bool recalled = false;   // its body is gone
  bool is_recall = false;  // tells that the message of this id is recalled
  bool expired = false;    // of a group that keeps it no more: only group and place are known
  Uin to = {};             // one to one, sent by the reader itself, on whatever device: to whom
  ClientMessageId client_message = {};
  // Of the sender, when its home accepted it. What one sender sent stands in the order of
  // (sender_epoch, id), across moves and takeovers, too.
  MastershipEpoch sender_epoch = {};
  std::string content_type = {};
  Stamp revision = {};  // The edit that the body comes from, or Stamp(). The highest one wins.
  int64_t edited_at_ms = 0;
  bool is_edit = false;  // This item announces a new body for the message with its id.

  // Whose conversation with the reader it belongs to: a group's, or another user's.
  Uin with() const { return group != Uin() ? group : to != Uin() ? to : sender; }
};
struct SyncContact {
  Uin peer;
  Contact contact;
};
struct SyncConversation {
  Uin with;
  Conversation conversation;
};
struct SyncDevice {
  DeviceNumber number;
  Device device;
  int64_t seen_at_ms = 0;  // as remembered
};
// The whole account table: it is small, and goes into a page whatever the limits.
struct SyncAccount {
  AccountInfo account;
  std::vector<SyncDevice> devices;  // by number, ascending
  std::vector<OwnedHandle>
      lost;  // names that another one turned out to have; the user is to choose
};
// What bringing a snapshot acknowledges, and what was remembered of that device before.
struct SyncAcknowledgement {
  Stamp brought;
  Stamp remembered;
};
struct SyncPage {
  std::optional<SyncAccount> account;  // when it changed
  std::vector<SyncContact> contacts;   // that changed
  std::vector<SyncConversation> conversations;
  std::vector<SyncMessage> messages;
  std::string snapshot;  // token to bring next time: acknowledges this page
  bool more = false;     // call again at once
  std::optional<SyncAcknowledgement> acknowledges;  // when a device brought a snapshot
  // Whose message, not here yet, the page ended before; 0: none.
  Uin awaits_group = {};
  std::vector<Undelivered> undelivered = {};
};
struct SyncLimits {
  size_t items_max = 1000;     // rows; one is always allowed
  size_t bytes_max = 1 << 20;  // of bodies; one row is always allowed
};

}  // namespace homeport::core
