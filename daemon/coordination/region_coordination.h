// JoinCoordination: what a region's daemon agrees on with the coordination store before it serves:
// that its incarnation is this region's and lives, and which writer epochs and ids it may give.
//
// Once, at its start. With the store away, or answering with whatever errors, a region starts all
// the same, from the epochs that were reserved for it before. docs/coordination.md, "Writer
// epochs".
#pragma once

#include "core/config/config.h"
#include "core/messaging/evaluate/evaluator.h"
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

}  // namespace homeport::router
