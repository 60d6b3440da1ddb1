// The tables of format 6. After the shard and the table, their keys are:
//
//   33 cluster_mark        0 for the format, in shard 0; or failovers u48, writer u16
//   34 retired_name        a 16-byte hash of the name's key, uin
//   50 feed                stream, seq; the row with seq 0 says what has expired
//   51 membership          user, group
//   52 conversation_index  see views/conversation_index.h
//   53 upkeep              an UpkeepRow, in shard 0
//
// The first two are replicated, and the others are local.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "core/config/options.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/values/feed_event.h"

namespace homeport::core {

inline constexpr size_t kStampBytes = 16;
// The bytes sort as the stamps do.
std::string EncodeStamp(const Stamp& stamp);
// These read the field that begins at `offset`, which must be there.
Stamp StampIn(std::string_view bytes, size_t offset = 0);
uint64_t NumberIn(std::string_view bytes, size_t offset = 0);

// The prefix of one account's rows, in a table whose keys begin with an account.
inline constexpr size_t kOwnerPrefixBytes = 11;
std::string OwnerPrefix(ShardId shard, Table table, Uin owner);

// Returns the position up to which the store has applied each stream of the shard.
std::vector<Position> AppliedPositions(const StoreView& store, ShardId shard);
bool IsDeleted(const StoreView& store, uint16_t shards, Uin account);

// ---- Cluster marks.

std::string FormatKey();
// Returns whether this region may write format 6.
bool HasChatFormat(const StoreView& store, const MessagingOptions& options);
// Returns the error for a feature that needs format 6.
Status NotFinalized(std::string_view feature);
// The row holds the time at which `writer` first swept the shard after that many failovers.
std::string FailoverMarkKey(ShardId shard, uint32_t failovers, Incarnation writer);
// Returns the time up to which rows must be kept because a failed region's tail may still need
// them. It is INT64_MIN without a failover, and INT64_MAX if the last one has no mark yet.
int64_t NeededByTailsUntil(const StoreView& store, const MessagingOptions& options, ShardId shard,
                           uint32_t failovers);

// ---- The names of deleted accounts. A row holds the time at which the name was released.

std::string RetiredNameKey(std::string_view name_key, Uin account);
struct RetiredName {
  uint64_t accounts = 0;  // How many deleted accounts have had the name.
  int64_t last_ms = 0;
};
RetiredName FindRetiredName(const StoreView& store, std::string_view name_key);

// ---- The change feed.

struct FeedRow {
  int64_t at_ms = 0;
  std::vector<Position> after;  // A consumer must have read these entries first.
  std::vector<FeedNote> notes;
};
std::string FeedKey(StreamId stream, Seq seq);
std::string EncodeFeedRow(const FeedRow& row);
std::optional<FeedRow> DecodeFeedRow(std::string_view bytes);
// A message's note has the same hash when a failover delivers the message again.
FeedNote NoteOfMessage(FeedType type, Uin subject, AccountKind kind, const Stamp& position,
                       const Message& message);
FeedNote NoteOfRow(FeedType type, AccountKind kind, std::string_view key, const Stamp& stamp);

// ---- Local indexes.

// Returns the key in `membership` for a key of the table `member`.
std::string MembershipKeyOf(std::string_view member_key, uint16_t shards);

enum class UpkeepRow : char {
  kHasMemberships = 'm',  // The table `membership` has been built.
  kErasedAt = 'e',        // The time of the oldest erasure for which no compaction has begun.
  kCompacting = 'c',      // Such a compaction has begun and has not finished.
};
std::string UpkeepKey(UpkeepRow row);

}  // namespace homeport::core
