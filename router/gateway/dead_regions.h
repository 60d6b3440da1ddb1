// What is known of streams whose region is dead: nothing more than their cut comes, and nobody
// waits for a word of it; and how much that leaves out. docs/internals/failover.md.
#pragma once

#include <algorithm>

#include "core/messaging/entries/takeovers.h"
#include "core/time.h"
#include "replicator/region.h"

namespace homeport::router {

// So that status, metrics and alarms see a stream that ended where it had come to its end.
inline void EndAtCuts(const core::Takeovers& takeovers, core::Instant now,
                      replicator::RegionStatus* status) {
  for (replicator::StreamLag& stream : status->streams) {
    if (!takeovers.IsDead(stream.stream.incarnation())) continue;
    stream.committed = std::min(stream.committed, takeovers.CutOf(stream.stream));
    stream.heard = now;
    stream.held_nowhere.reset();
  }
  std::erase_if(status->away,
                [&](const replicator::AwayStatus& one) { return takeovers.IsDead(one.region); });
}

// Entries that the dead committed beyond the cuts, for all that was heard of them.
inline uint64_t MissingAfter(const core::Takeover& takeover,
                             const replicator::RegionStatus& status) {
  uint64_t missing = 0;
  for (const replicator::StreamLag& stream : status.streams) {
    if (!takeover.Kills(stream.stream.incarnation())) continue;
    const uint64_t cut = takeover.CutOf(stream.stream).value();
    missing += std::max(stream.committed.value(), cut) - cut;
  }
  return missing;
}

// Entries of `region` that were heard of here, and have not come.
inline uint64_t MissingOf(core::Incarnation region, const replicator::RegionStatus& status) {
  uint64_t missing = 0;
  for (const replicator::StreamLag& stream : status.streams) {
    if (stream.stream.incarnation() != region) continue;
    const core::Seq heard = std::max(stream.committed, stream.begins_at.value_or(core::Seq(1)) - 1);
    missing += std::max(heard, stream.applied).value() - stream.applied.value();
  }
  return missing;
}

}  // namespace homeport::router
