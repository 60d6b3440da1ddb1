// DeadRegion's streams: what its replicas say while its daemon does not, and bringing them to their
// end: a writer of ours takes each stream over, so that all that was acknowledged is committed and
// can be read, and the old writer never commits again.
//
// That needs 2 of 3 replicas of every group, and an epoch above all that the region has: from the
// coordination store.
#pragma once

#include <map>
#include <memory>

#include "cli/common/cluster.h"
#include "cli/failover/failover_plan.h"
#include "coordination/backends/blocking.h"
#include "quorum_queue/client/queue_writer.h"

namespace homeport::cli {

// Whether connections to "tcp://HOST:PORT" are refused: then nobody will answer, and nobody waits.
bool NobodyListens(const std::string& endpoint);
// By its replicas alone.
Result<DeadRegion> AskItsReplicas(core::Context& context, const core::RegionConfig& region,
                                  core::Duration within);
// Commits what its replicas hold. Their writers tell the replicas so, a moment later; keep them
// until all is read. kNoQuorum when there are too few replicas.
using StreamWriters = std::map<core::StreamId, std::unique_ptr<quorum_queue::QueueWriter>>;
Result<StreamWriters> CloseStreams(core::Context& context, const ClusterConfig& config,
                                   const core::RegionConfig& region,
                                   coordination::BlockingStore& store, core::Duration within);

}  // namespace homeport::cli
