// What a dead region's daemon does about a stream that it has trimmed beyond the cut: it appends
// what its store has of those entries (core/messaging/restate.h). docs/return.md.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "core/config.h"
#include "core/messaging/restate.h"
#include "core/messaging/takeovers.h"
#include "core/socket.h"
#include "quorum_queue/queue_writer.h"

namespace homeport::router {

struct ClosedStream {
  core::StreamId id;
  std::vector<quorum_queue::QueueClient::Endpoint> replicas;
  std::unique_ptr<quorum_queue::QueueWriter> writer;
};

// Does nothing when all beyond the cut is still there, or was restated before. After an error it
// may be called again. REQUIRES: the caller has the lock of the region's directory.
core::Status RestateIfTrimmed(core::Context& context, const core::ClusterConfig& config,
                              const ClosedStream& stream, const core::Takeover& death,
                              core::Restated part, const std::atomic<bool>& stop);

}  // namespace homeport::router
