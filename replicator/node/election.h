// Election decides when this node tries to become a shard's primary.
//
// It only chooses the moment. Two nodes may try at once, and the queue's fences then let one win,
// so no decision here can lose data. Each shard prefers the nodes in a fixed order. A node promotes
// itself if the shard has no healthy primary and another node agrees, or if it ranks before the
// current primary.
//
// It does no I/O and reads no clock. Not thread safe. See docs/internals/nodes.md.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/config/config.h"
#include "core/time.h"
#include "replicator/node/heartbeat.h"

namespace homeport::replicator {

struct ElectionOptions {
  core::Placement placement = core::Placement::kSpread;
  // A node counts as dead after this much silence.
  core::Duration silence = std::chrono::milliseconds(500);
  // Each further candidate waits this much longer than the one before it.
  core::Duration rank_delay = std::chrono::milliseconds(500);
  // A node that hears no other waits this long. The wait doubles whenever it is deposed.
  core::Duration alone_wait = std::chrono::seconds(3);
  core::Duration alone_wait_max = std::chrono::seconds(60);
  // A node that was down or behind takes its shards back after it has been fit for this long.
  core::Duration settle = std::chrono::seconds(10);
};

// Returns the nodes with a listed copy, in the order in which the shard prefers them.
std::vector<NodeNumber> PreferenceOf(const RegionRecord& record, core::Placement placement,
                                     ShardId shard);

// Returns the heartbeat with the newest claim on the shard that `accepts`, or null.
const Heartbeat* NewestClaim(const std::vector<const Heartbeat*>& beats, ShardId shard,
                             bool Claim::*accepts);

// Returns the claim on the shard in a heartbeat. Returns null if there is none, or no heartbeat.
inline const Claim* ClaimIn(const Heartbeat* beat, ShardId shard) {
  if (beat == nullptr) return nullptr;
  const std::optional<Claim>& claim = beat->shards[shard.value()].claim;
  return claim ? &*claim : nullptr;
}

class Election {
 public:
  Election(const ElectionOptions& options, uint16_t shards) : options_(options), shards_(shards) {}

  // Returns the shards that this node should open now. `alive` holds the heartbeats of the live
  // nodes, including `own`. Call it at least once per heartbeat interval.
  std::vector<ShardId> Decide(Instant now, const Heartbeat& own,
                              const std::vector<const Heartbeat*>& alive);
  // The shard's streams have committed something, so some node is their primary.
  void SawProgress(Instant now, ShardId shard) { shards_[shard.value()].progress_at = now; }
  // `was_expected` says that a live node announced its claim before.
  void Deposed(Instant now, ShardId shard, bool was_expected);
  // Takes this node's shards without the usual wait, as after an operator's change.
  void SkipSettling(Instant now) { placement_changed_at_ = now; }

 private:
  struct Shard {
    std::optional<Instant> vacant_since;
    Instant progress_at;
    std::optional<Instant> deposed_at;
    int defeats = 0;  // How often it was deposed recently.
  };
  // Returns the nodes that could open the shard, best first.
  std::vector<const Heartbeat*> Candidates(const Heartbeat& own,
                                           const std::vector<const Heartbeat*>& alive,
                                           ShardId shard) const;
  bool FillsVacancy(Instant now, const Heartbeat& own, const std::vector<const Heartbeat*>& alive,
                    ShardId shard) const;
  bool Replaces(Instant now, const Heartbeat& own, const Heartbeat& primary,
                const std::vector<const Heartbeat*>& alive, ShardId shard) const;

  const ElectionOptions options_;
  std::vector<Shard> shards_;
  std::optional<Instant> fit_since_;
  std::optional<Instant> placement_changed_at_;
};

}  // namespace homeport::replicator
