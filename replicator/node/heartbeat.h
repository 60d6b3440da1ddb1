// The heartbeat that every node sends to the other nodes of its region, and its encoding.
//
// Heartbeats decide when a node tries to become a primary, and where requests go. They never decide
// which node may write: the queue's fences do that.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/status.h"
#include "replicator/node/region_record.h"
#include "replicator/region.h"

namespace homeport::replicator {

inline constexpr core::Duration kHeartbeatEvery = std::chrono::milliseconds(100);

// What the primary knows about one of its shard's foreign streams. 0 stands for "none".
struct PulledStream {
  StreamId stream;
  Seq committed;
  int64_t heard_ms_ago = -1;
  Seq begins_at;
  Seq held_nowhere;
};

// The intents for an away region are rows up to this entry of the shard's stream.
struct KeptIntents {
  Incarnation region;
  Seq through;
};

// The sender is, or is about to become, a shard's primary.
struct Claim {
  core::WriterEpoch term;   // The epoch with which it was promoted.
  core::WriterEpoch epoch;  // The epoch of its newest grant for the shard.
  bool serves = false;
  bool is_healthy = false;  // It reaches a quorum of replicas, and its store accepts writes.
  std::string why_not;      // Why it does not serve.
  // Each writer's epoch and the seq of its Open entry, or 0 until that entry commits.
  core::WriterEpoch open_epoch;
  Seq open;
  core::WriterEpoch relay_epoch;
  Seq relay_open;
  Seq applied;
  Seq committed;
  uint64_t commands_queued = 0;
  uint64_t intents_pending = 0;
  std::optional<WriteStall> stall;
  std::vector<PulledStream> pulled;
  std::vector<TailStatus> tails;
  std::vector<KeptIntents> kept;
};

struct ShardBeat {
  // How far the sender's store has the shard's stream and its relay stream on disk.
  Seq flushed;
  Seq relay_flushed;
  bool sees_primary = false;  // It hears a healthy claim. False is a vote for a promotion.
  bool can_open = false;      // It has a usable grant and reaches the replicas.
  std::optional<Claim> claim;
};

struct Heartbeat {
  NodeNumber node;
  CopyId copy;
  uint64_t start = 0;  // Random, and different for each start of the process.
  uint64_t count = 0;  // Rises with each heartbeat of one start.
  bool is_caught_up = false;
  bool is_leaving = false;      // It is shutting down, and hands its shards over.
  bool is_stuck = false;        // Its event loop has not turned for too long.
  bool wants_together = false;  // It has work that needs all primaries on one node.
  uint64_t lag_entries = 0;
  uint16_t busy_permille = 0;  // The share of time that its event loop works.
  core::IdRange ids;
  std::vector<ShardBeat> shards;
  RegionRecord record;  // The newest that it knows, without the lives.
};

std::string EncodeHeartbeat(const Heartbeat& beat);
// Fails if the bytes are damaged or of a later format.
core::Result<Heartbeat> DecodeHeartbeat(std::string_view bytes);

}  // namespace homeport::replicator
