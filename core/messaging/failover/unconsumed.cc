#include "core/messaging/failover/unconsumed.h"

#include <algorithm>

#include "core/messaging/entries/entry.h"
#include "core/messaging/model/keys.h"

namespace homeport::core {

void AddUnconsumed(const StoreView& store, Incarnation self, ShardId shard,
                   const std::vector<StreamId>& sources, std::map<StreamId, Seq>* first) {
  for (const StreamId source : sources) {
    // Starting at the cursor skips the tombstones of the consumed intents.
    const Cursor consumed = ReadCursor(store, self, source, shard);
    store.Scan(PendingKey(shard, source, consumed.seq, consumed.index),
               PrefixEnd(PendingPrefix(shard, source)),
               [&](std::string_view key, std::string_view) {
                 const Seq seq = PlaceOfPendingKey(key).seq;
                 Seq& lowest = first->try_emplace(source, seq).first->second;
                 lowest = std::min(lowest, seq);
                 return false;
               });
  }
}

}  // namespace homeport::core
