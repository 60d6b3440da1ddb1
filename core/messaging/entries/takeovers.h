// Takeovers: which incarnations are dead, who goes on for them, and how much of their streams
// counts. The one place that says who is home once regions have died.
//
// A takeover is learned once, in the order of its number; nothing of it ever changes.
//
// Invariants:
//  (1) takeovers are numbered 1, 2, 3 ... without a gap
//  (2) an incarnation dies once, and an heir was alive when it took over; so heirs form no circle
//
// Pure values. Design section 6, rules 2 and 3; docs/internals/failover.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.h"
#include "core/messaging/model/messaging.capnp.h"
#include "core/messaging/model/takeover_codec.h"
#include "core/messaging/values/account.h"
#include "core/messaging/values/takeover.h"
#include "core/status.h"
#include "core/store/store.h"
#include "core/time.h"

namespace homeport::core {

// ---- bytes

// The entry by which a shard of the heir takes over; nothing else is in it.
std::string EncodeTakeoverEntry(const Takeover& takeover, WallMs now);

// ---- rows

// All that this region has learned.
Takeovers LoadTakeovers(const StoreView& store);
// Those that a shard acts by. It may lag behind: an heir acts as one only once its own entry says
// so in the shard's stream.
Takeovers ActingBy(const StoreView& store, ShardId shard);
// How many of `known` a shard of `self` may act by, if it acts by `taken`: those before the next
// one that makes `self` an heir.
uint32_t MayActBy(const Takeovers& known, Incarnation self, uint32_t taken);

// The first of `deps` that `store` lacks, of what will ever come of it.
std::optional<Position> FirstMissing(const StoreView& store, const Takeovers& takeovers,
                                     const std::vector<Position>& deps);
// Makes an account, as it is recorded, say where it lives now. One that a dead region had is
// adopted by its heir once all is there that the dead region had of it.
void ResolveHome(const StoreView& store, const Takeovers& takeovers, AccountInfo* account);

}  // namespace homeport::core
