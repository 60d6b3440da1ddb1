// The events of the change feed. docs/build/feed.md describes them.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include "core/ids.h"
#include "core/messaging/values/commands.h"
#include "core/messaging/values/sync_page.h"

namespace homeport::core {

// These numbers are stored.
enum class FeedType : uint8_t {
  kGap = 0,  // Events have expired before the consumer read them.
  kMessageCreated = 1,
  kMessageEdited = 2,
  kMessageRecalled = 3,
  kAccountCreated = 4,
  kAccountUpdated = 5,
  kAccountMoved = 6,
  kAccountDeleted = 7,
  kMemberAdded = 8,
  kMemberRemoved = 9,
  kRecordPut = 10,
  kRecordDeleted = 11,
};
inline constexpr auto kFeedTypeNames = std::to_array<std::string_view>(
    {"feed.gap", "message.created", "message.edited", "message.recalled", "account.created",
     "account.updated", "account.moved", "account.deleted", "member.added", "member.removed",
     "record.put", "record.deleted"});

inline std::string_view NameOf(FeedType type) {
  return kFeedTypeNames.at(static_cast<size_t>(type));
}

// What the feed stores of one change. It refers to rows and copies no body or value, so that a
// recall or a deletion has nothing to remove from the feed.
struct FeedNote {
  FeedType type = FeedType::kGap;
  Uin subject;  // The user or group whose rows have changed.
  AccountKind kind = AccountKind::kUser;
  Stamp stamp = {};      // A message's position in the inbox or group, or else the row's stamp.
  Uin other = {};        // The sender or the member.
  uint64_t hash = 0;     // Identifies the change among those of its subject.
  std::string row = {};  // A record's key in the row store, with its last part hashed.
};

// A change, with its content as it is now. The content is absent if it has expired or been deleted.
struct FeedChange {
  std::string id;  // It is the same in every region and on every read.
  FeedType type = FeedType::kGap;
  int64_t at_ms = 0;  // For a gap, the time of the last event that was missed.
  Uin subject;        // The events of one subject are in order.
  AccountKind kind = AccountKind::kUser;
  Uin other = {};  // The sender or the member.
  // For a record. The value is absent if the record has changed again since.
  std::string table = {};
  std::string key = {};
  std::optional<std::string> value = {};
  Stamp version = {};
  // For a gap, the entries whose events were missed.
  StreamId stream = {};
  Seq first = {};
  Seq last = {};
  // For a new post, if the request asks for them: the current members who have received it.
  std::optional<std::vector<Uin>> recipients = {};
};

}  // namespace homeport::core
