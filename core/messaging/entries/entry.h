// Entries of a stream and what applying one changes in a region's store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/options.h"
#include "core/ids.h"
#include "core/messaging/entries/report.h"
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/values/account.h"
#include "core/messaging/values/table_digest.h"
#include "core/status.h"
#include "core/store/store.h"
#include "core/time.h"

namespace homeport::core {

class PendingPlaces;

struct ApplyContext {
  Incarnation self;  // the region that applies
  uint16_t shards = 8;
  // All that the region has learned, as its store has them; nullptr: none.
  const Takeovers* takeovers = nullptr;
  // Of this store, for all its streams; nullptr: every intent that is consumed is looked for.
  PendingPlaces* pending = nullptr;
};

// An intent that waits in this region for one of its shards; also a local row of the store.
struct PendingIntent {
  ShardId shard;  // target
  StreamId source;
  Seq seq;
  uint32_t index = 0;
  std::string bytes;  // wire::PendingIntent
  // Of a dead region, which it is addressed to; 0: to this one.
  Incarnation role = {};
};

// A message that got its place in a group by this entry.
struct Sequenced {
  Uin group;
  MessageId message;
  uint64_t group_seq = 0;
};

// A user or group whose home is another than it was, as far as this store knew.
struct HomeChange {
  Uin uin;
  bool arrives = false;  // its home is this region now, and has not adopted it
};

struct ApplySummary {
  std::vector<Uin> inboxes;  // users with something new to sync, each once, ascending
  // New, for shards of `self`, in order; also in the role of those whose heir it is.
  std::vector<PendingIntent> pending;
  std::vector<Sequenced> sequenced;
  std::vector<HomeChange> moved;
  // Of an own entry: what its adopted users need of other streams, and what it consumed for the
  // dead.
  std::vector<Position> adopted_deps;
  WallMs written_at{0};
  uint64_t rows = 0;
  uint64_t stale_rows = 0;  // not applied: a row with a higher stamp stood there
  // It changes rows, addresses someone or gives out ids: others have a reason to report that they
  // have it. Reports and bare cursors are none, or reports would answer reports for ever.
  bool work = false;
  bool addresses_others = false;  // it has an intent that another region is to consume
  std::optional<Report> report;
  // That the entry tells of. In the rows, too, if it is the next one for this region.
  std::optional<Takeover> takeover;
};

// Adds to `batch` all that entry `seq` of `stream` changes here: rows (by stamp), applied position,
// cursors, pending intents that are not consumed yet, whoever is to consume them. An empty payload
// is a writer's Open: only the position. kCorrupt when the payload is no entry of this stream; then
// `batch` and `summary` hold nothing of use. REQUIRES: seq == AppliedSeq(store, stream) + 1;
// `batch` is written before the next entry is applied.
Status ApplyEntry(const StoreView& store, const ApplyContext& context, StreamId stream, Seq seq,
                  std::string_view payload, WriteBatch* batch, ApplySummary* summary);

// An intent of an entry, whoever it is for.
struct EntryIntent {
  Incarnation region;
  PendingIntent intent;
};
// All of them, in order; none when the payload is no entry.
std::vector<EntryIntent> IntentsOfEntry(StreamId stream, Seq seq, std::string_view payload);

// Users and groups of one shard that somebody is to adopt, for all that is known here; and, once
// there was a takeover, those whose homes had more than this store has.
std::vector<Uin> LoadArriving(const StoreView& store, ShardId shard);
// Users and groups with live rows that this region parked, or one whose heir it is.
std::vector<Uin> LoadParkedTargets(const StoreView& store, ShardId shard, Incarnation self);

// Position up to which a stream is applied in this store; 0 when never.
Seq AppliedSeq(const StoreView& store, StreamId stream);
// Intents waiting for `shard`, in (source, seq, index) order.
std::vector<PendingIntent> LoadPending(const StoreView& store, ShardId shard);
// Those that `role`, another region, has not consumed, for all that this store has.
std::vector<PendingIntent> LoadRolePending(const StoreView& store, ShardId shard, Incarnation role);
// The last intent of a source that a shard consumed; with it everything addressed to the shard
// before it.
struct Cursor {
  Seq seq;
  uint32_t index = 0;
  constexpr auto operator<=>(const Cursor&) const = default;
};
// As `index`: all intents of the entry.
inline constexpr uint32_t kWholeEntry = UINT32_MAX;
// Cursor of `shard` in role `role` over `source`; seq 0 when it consumed nothing.
Cursor ReadCursor(const StoreView& store, Incarnation role, StreamId source, ShardId shard);
// The cursor's seq: the stream was applied at least up to there when the shard consumed from it.
Seq ConsumedSeq(const StoreView& store, Incarnation role, StreamId source, ShardId shard);

std::vector<TableDigest> DigestShard(const StoreView& store, ShardId shard);

}  // namespace homeport::core
