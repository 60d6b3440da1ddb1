// What a dead region's daemon does about a stream that it has trimmed beyond the cut: it appends
// what its store has of those entries (core/messaging/restate.h). docs/internals/return.md.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "core/config/config.h"
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/failover/restate.h"
#include "core/net/socket.h"
#include "quorum_queue/client/queue_writer.h"

namespace homeport::router {

struct ClosedStream {
  core::StreamId id;
  std::vector<quorum_queue::QueueClient::Endpoint> replicas;
  std::unique_ptr<quorum_queue::QueueWriter> writer;
};

// How far the restating of all shards has come, so that it goes on there after an error.
class RestateProgress {
 public:
  using SayPart = std::function<core::Status(size_t shard, core::Restated part)>;

  // Has the parts said that are not complete yet, in order; ends with the first error.
  core::Status GoOn(size_t shards, const SayPart& say);
  // For one try of `say`: passes over as many entries as earlier tries of that part appended.
  core::AppendEntry Resuming(core::AppendEntry append);
  bool is_within_part() const { return entries_ > 0; }

 private:
  size_t parts_ = 0;    // complete
  size_t entries_ = 0;  // appended of the next one
};

// Does nothing when all beyond the cut is still there, or was restated before. After an error it
// may be called again. REQUIRES: the caller has the lock of the region's directory.
core::Status RestateIfTrimmed(core::Context& context, const core::ClusterConfig& config,
                              const ClosedStream& stream, const core::Takeover& death,
                              core::Restated part, RestateProgress* progress,
                              const std::atomic<bool>& stop);
// The same with the row store in `dir`, such as the directory of a node.
core::Status RestateIfTrimmed(core::Context& context, const core::ClusterConfig& config,
                              const std::string& dir, const ClosedStream& stream,
                              const core::Takeover& death, core::Restated part,
                              RestateProgress* progress, const std::atomic<bool>& stop);

}  // namespace homeport::router
