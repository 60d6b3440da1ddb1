// Evaluator: turns commands and intents into one stream entry after the other, for one shard of one
// region.
//
// Evaluates against the store plus all effects it drafted and that are not applied yet, in stream
// order, so entries can be pipelined; readers of the store see only what is applied. When the
// writer stops, the evaluator is thrown away with all it drafted. It acts by the takeovers that its
// shard acted by when it was made.
//
//   Begin --> Execute / Consume ... --> Finish (one entry) --(committed, applied)--> Applied
//
// Pure; not thread safe. Design section 4, and docs/start/architecture.md for why not a queue per
// user.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/options.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/query/clock_history.h"
#include "core/messaging/values/commands.h"
#include "core/status.h"
#include "core/store/store.h"

namespace homeport::core {

struct EvaluatorOptions {
  Incarnation self;
  ShardId shard;
  uint16_t shards = 8;
  MessagingOptions messaging;
  // Decides what has expired, and outlives the evaluator. If null, the wall clock is trusted.
  const ClockHistory* clock = nullptr;
};

// Numbers for a shard's ids that no other life of its region has: the n-th of shard s is the
// counter n * shards + s (docs/internals/names.md, "Ids").
struct IdRange {
  uint64_t first = 1;
  uint64_t last = UINT64_MAX;
  bool operator==(const IdRange&) const = default;
};

class Evaluator {
 public:
  // `store` outlives it. Counters, ids and group members are read from the store when first needed.
  Evaluator(EvaluatorOptions options, const StoreView* store);
  ~Evaluator();

  // Ids come from `ids` from now on, or from above all that were given out. Past its end no blocks
  // are given; what needs an id itself has one still.
  void UseIds(const IdRange& ids);
  // Opens an entry written at `now`. REQUIRES: none is open, or draft_empty(): then it starts
  // again.
  void Begin(WallMs now);
  // What the caller is to be told once this entry, and each one finished before it, is committed: a
  // repeated command answers what may stand in an earlier entry that is not committed yet, without
  // drafting anything. A failed status changes nothing and may be told at once. REQUIRES: an entry
  // is open (Consume too).
  CommandResult Execute(const Command& command);
  // Consumes one pending intent. The cursor of `source` comes to stand at it with the entry's
  // Finish, so an entry may end between any two intents, however much one source entry holds for
  // this shard. REQUIRES: (seq, index) > what was consumed of `source` in this role; bytes and role
  // as in PendingIntent.
  void Consume(StreamId source, Seq seq, uint32_t index, std::string_view pending_intent,
               Incarnation role = {});
  // An intent of the own stream, for a region that is away, is to stand in table `kept`; or the row
  // with this key no longer. REQUIRES: an entry is open.
  void Keep(Incarnation role, const PendingIntent& intent);
  void DropKept(const std::string& key);
  // Removes what the inboxes of the next few users after `after` need not keep any more; and, some
  // in each call, what is too old of the rest (docs/build/messaging.md, "Expiry"). REQUIRES:
  // an entry is open.
  struct Sweep {
    Uin through;        // all users up to here are done; Uin(): those of the whole shard
    bool more = false;  // it ended because enough was removed, or read, for one entry
  };
  Sweep TrimInboxes(Uin after);
  // Owners' homes are asked about the reservations of this shard whose lease is over, and who has
  // names and lost its home claims them anew, some in each call. True: there is more of that, to be
  // called again soon. REQUIRES: an entry is open.
  bool AskAboutClaims();
  // The entry carries this report. REQUIRES: an entry is open and has none.
  void AddReport(Report report);
  // A user or group whose move to here is known begins to be served, once all that its old home had
  // is replayed here. REQUIRES: an entry is open.
  struct Adoption {
    bool done = false;                // else it does not arrive here, or has already, or ...
    std::optional<Position> missing;  // ... not before this is replayed
  };
  Adoption Adopt(Uin uin);
  // Its home has changed: what is remembered of where group members live is looked up again.
  void Learned(Uin uin);
  // What was parked for it here is delivered or sent on, if what is known of it now tells where.
  // REQUIRES: an entry is open.
  void Unpark(Uin uin);
  // The next entry of a dead region's stream beyond its cut: what it says goes to the homes of
  // those whom it is about. kCorrupt, and nothing is drafted, when it is no entry. REQUIRES: an
  // entry is open; this shard acts by the takeover in which the region died, and this region is its
  // heir.
  Status Reconcile(StreamId tail, Seq seq, std::string_view payload);
  // Bytes drafted so far; the caller finishes the entry when it is large enough.
  uint64_t draft_bytes() const;
  // True when nothing was drafted that needs an entry (only refused commands or repeated ones).
  bool draft_empty() const;
  // Ends the entry; its effects stay visible to later evaluation until Applied(), called once for
  // each. It is not packed. An empty draft gives an empty string, which is no entry: not to be
  // appended, and no Applied() for it.
  std::string Finish();
  // The oldest finished entry is applied to the store.
  void Applied();

  struct Impl;  // Only this folder sees its definition.

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace homeport::core
