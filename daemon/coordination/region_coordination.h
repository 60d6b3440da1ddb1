// JoinCoordination: what a region's daemon agrees on with the coordination store before it serves:
// that its incarnation is this region's and lives, and which writer epochs and ids it may give.
//
// Once, at its start. With the store away, or answering with whatever errors, a region starts all
// the same, from the epochs that were reserved for it before. docs/internals/coordination.md,
// "Writer epochs".
#pragma once

#include "core/config/config.h"
#include "core/messaging/evaluate/evaluator.h"
#include "core/messaging/failover/takeover_attempt.h"
#include "core/net/socket.h"
#include "core/status.h"
#include "core/time.h"
#include "quorum_queue/client/local_grant_store.h"

namespace homeport::router {

// How long a start waits for the store.
inline constexpr core::Duration kCoordinationWait = std::chrono::seconds(3);

// Where its ids are to come from; without an end if the store reserved none, as when the cluster
// has no store. kBadRequest: the incarnation is another region's. kFenced: it is over, and must not
// serve. kUnavailable: it is being taken over; or the store gives no epochs, for whatever reason,
// and those reserved for this directory are used up.
core::Result<core::IdRange> JoinCoordination(core::Context& context,
                                             const core::ClusterConfig& config,
                                             const core::RegionConfig& region,
                                             quorum_queue::LocalGrantStore* grants,
                                             core::Duration wait = kCoordinationWait);

// The same for a node, which takes its epochs from the regional store.
core::Result<core::IdRange> JoinCoordinationAsNode(core::Context& context,
                                                   const core::ClusterConfig& config,
                                                   const core::RegionConfig& region);

// Returns the failovers that the store knows of, and the one in progress. A cluster without a store
// has none.
core::Result<core::TakeoverState> ReadFailovers(core::Context& context,
                                                const core::ClusterConfig& config);

struct EpochBlock {
  uint64_t first = 0;
  uint64_t last = 0;
};
// Reserves counters above `above` for the region's writer epochs. Returns kFenced if the region has
// been failed over, and another error while a failover of it is in progress or the store is down.
// With `is_for_tail` it reserves them in any case, for a failed region that serves its tail.
core::Result<EpochBlock> ReserveEpochBlock(core::Context& context,
                                           const core::ClusterConfig& config,
                                           const core::RegionConfig& region, uint64_t above,
                                           bool is_for_tail = false);

}  // namespace homeport::router
