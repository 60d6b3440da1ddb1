// DeadRegion's streams: what its replicas say while its daemon does not, and bringing them to their
// end: a writer of ours takes each stream over, so that all that was acknowledged is committed and
// can be read, and the old writer never commits again.
//
// That needs 2 of 3 replicas of every group, and an epoch above all that the region has: from the
// coordination store.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "coordination/backends/blocking.h"
#include "core/config/config.h"
#include "quorum_queue/client/queue_writer.h"

namespace homeport::router {

// What a region that is to be given up still says.
struct DeadRegion {
  core::Incarnation incarnation;
  std::string name;
  bool answers = false;  // its gateway
  bool accepts_writes = false;
  bool needs_bootstrap = false;  // it says so itself
  bool holds_lease = false;
  size_t replicas = 0;
  size_t replicas_up = 0;
  // 2 of 3 replicas of every group serve: all that was ever acknowledged can be read from them.
  bool recoverable = false;
  std::map<core::StreamId, uint64_t> committed;  // as its replicas know it
  std::map<core::StreamId, uint64_t> trimmed;
  // Replicas hold entries of which none knows that they are committed: nobody has closed its
  // streams since it died.
  bool unclosed = false;
};

// Whether connections to "tcp://HOST:PORT" are refused: then nobody will answer, and nobody waits.
bool NobodyListens(const std::string& endpoint);
// By its replicas alone.
core::Result<DeadRegion> AskItsReplicas(core::Context& context, const core::RegionConfig& region,
                                        core::Duration within);
// Commits what its replicas hold. Their writers tell the replicas so, a moment later; keep them
// until all is read. kNoQuorum when there are too few replicas.
using StreamWriters = std::map<core::StreamId, std::unique_ptr<quorum_queue::QueueWriter>>;
core::Result<StreamWriters> CloseStreams(core::Context& context, const core::ClusterConfig& config,
                                         const core::RegionConfig& region,
                                         coordination::BlockingStore& store, core::Duration within);

}  // namespace homeport::router
