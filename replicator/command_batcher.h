// CommandBatcher: lets commands of all shards wait a moment for one another, so that they share
// the syncs and wake-ups of their whole way: at the replicas, and in every other region.
//
// Group commit with a timer (Helland et al., "Group commit timers and high volume transaction
// systems", 1987). A batch goes as soon as one of these holds:
//  - it has as many commands as were under way at once with the last batch: so callers who each
//    wait for their answer go when all are back, and one alone never waits
//  - it has kEnough
//  - the last batch went kCommitTimes commit times ago, or `linger_max`
//
// Invariants:
//  (1) commands leave once each, in the order in which they came
//  (2) none is due later than `linger_max` after it came
//
// Pure; not thread safe. docs/internals/replication.md, "Batching commands".
#pragma once

#include <optional>
#include <vector>

#include "core/time.h"
#include "replicator/region.h"

namespace homeport::replicator {

class CommandBatcher {
 public:
  // Beside the work for so many a sync counts little.
  static constexpr size_t kEnough = 16;
  // A message to another region is synced three times, one after the other.
  static constexpr int kCommitTimes = 3;

  // `linger_max` 0: nothing waits.
  explicit CommandBatcher(core::Duration linger_max) : linger_max_(linger_max) {}

  void Add(Execute command);
  // The batch, if it is to go now; else nothing. To be called after Add, and at NextDeadline().
  std::vector<Execute> TakeDue(Instant now);
  // Whatever waits, for who stops.
  std::vector<Execute> TakeAll();
  // To be told of every Done: that of a batch's first command shows the commit time.
  void Answered(Instant now, Ticket ticket);
  std::optional<Instant> NextDeadline() const;
  const std::vector<Execute>& waiting() const { return waiting_; }

 private:
  const core::Duration linger_max_;
  std::vector<Execute> waiting_;
  size_t expected_ = 0;          // those of the last batch, and all that came before its answer
  std::optional<Ticket> timed_;  // the first of the last batch, until it is answered
  Instant last_went_{};
  Instant due_{};
  core::Duration commit_time_{0};  // smoothed
};

}  // namespace homeport::replicator
