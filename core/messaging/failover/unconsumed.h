// Finds the intents that wait in a row store, for a shard that has no primary on this node.
#pragma once

#include <map>
#include <vector>

#include "core/ids.h"
#include "core/store/store.h"

namespace homeport::core {

// For each of `sources` that has an intent waiting for `shard` of region `self`, lowers
// (*first)[source] to the seq of the first such intent.
void AddUnconsumed(const StoreView& store, Incarnation self, ShardId shard,
                   const std::vector<StreamId>& sources, std::map<StreamId, Seq>* first);

}  // namespace homeport::core
