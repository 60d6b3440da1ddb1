// Node is one of the several processes that run a region. It holds a full copy of the rows, follows
// every shard, and is the primary of some.
//
// A shard's term on a node:
//
//   follower --(Election)--> opening both streams --(applied to their Open entries)--> serving
//       ^                                                                                 |
//       +---------------------------(fenced, or a newer primary is heard)-----------------+
//
// Invariants:
//  (1) The store holds only committed entries, so a deposed primary has nothing to roll back.
//  (2) A grant opens a given stream at most once.
//  (3) No stream is trimmed beyond what every listed copy has flushed.
//  (4) ConfirmedRound(shard) is a round at whose beginning no later primary had been promoted.
//
// It does no I/O except through the Store, and reads no clock. The caller feeds it events and
// carries out its output, as for a Region. Not thread safe. See docs/internals/nodes.md.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "replicator/node/election.h"
#include "replicator/node/heartbeat.h"
#include "replicator/node/queue_watch.h"
#include "replicator/node/region_record.h"
#include "replicator/region.h"
#include "replicator/relay_streams/relay_lookup.h"

namespace homeport::replicator {

struct NodeOptions {
  RegionOptions region;  // Its `session_base` must be random for each process.
  NodeNumber number;
  CopyId copy;
  uint8_t slot = 0;     // The replica of each group that is in this node's zone.
  bool is_new = false;  // It has just been rebuilt, so it takes its shards without waiting.
  ElectionOptions election;
  // A copy that is down or behind for this long no longer holds trimming, and must be rebuilt.
  core::Duration unlist_after = std::chrono::hours(6);
  uint64_t replica_log_bytes_max = 0;
  std::vector<RelayEnd> local_log;  // The relay log of the daemon that it was converted from.
};

// ---- Events, besides those of a Region.

struct PeerLost {
  NodeNumber node;  // The connection to it has closed.
};
// A grant that the caller took from the regional store, for this process alone.
struct SpareGrant {
  quorum_queue::Grant grant;
};
// The process is about to end. Other nodes take over its shards.
struct Leave {};
struct LoadMeasured {
  uint16_t busy_permille = 0;
};
// A RegionRecord comes from the regional store, and a FailoverView from the global one.
using NodeEvent = std::variant<QueueAnswer, quorum_queue::ReadNotSent, quorum_queue::ReleaseNews,
                               Execute, UseIds, ReplicasChanged, RelayLoaded, StoreFlushed,
                               RelayFetched, EndOfTurn, RegionTick, FailoverView, RegionRecord,
                               Heartbeat, PeerLost, SpareGrant, LookUpRelayed, Leave, LoadMeasured>;

struct NodeOutput {
  std::vector<RegionEffect> effects;   // Never RelayAppend or ReleaseRelay.
  std::optional<Heartbeat> heartbeat;  // To be sent to all other nodes now.
  std::vector<RelayedFound> found;
};

// Where a shard's requests go.
struct PrimaryAt {
  NodeNumber node;  // 0 while no primary serves.
  core::WriterEpoch term;
  bool operator==(const PrimaryAt&) const = default;
};

struct NodeStatus {
  NodeEntry entry;
  bool is_up = false;
  bool is_caught_up = false;
  bool is_in_service = false;
  uint64_t lag_entries = 0;
  uint16_t busy_permille = 0;
  std::vector<ShardId> primary_of;
};

// A stream's writer, once its Open entry has committed.
struct OpenStream {
  StreamId stream;
  core::WriterEpoch epoch;
  Seq open;
};

class Node {
 public:
  // `store` must outlive the node. It starts as a follower of every shard.
  Node(NodeOptions options, core::Store* store, RegionRecord record);
  ~Node();

  void Step(Instant now, NodeEvent event, NodeOutput* output);
  std::optional<Instant> NextDeadline() const;

  // ---- Requests. Execute only commands of shards whose primary is this node.

  PrimaryAt PrimaryOf(ShardId shard) const;
  // Returns a round that begins after this call.
  Round WantRound();
  // The same, and also works towards BarrierRound() reaching it.
  Round WantBarrier();
  // A response that this node computed before this round began may speak for the shard's home.
  // Returns 0 unless the node serves the shard.
  Round ConfirmedRound(ShardId shard) const;
  // The store has every write of the region that was acknowledged before this round began.
  Round BarrierRound() const;
  // Returns why the node should refuse new commands, or kOk.
  core::Status AcceptsWrites() const;

  // ---- What the caller must do.

  // If set, take a grant with a higher epoch than this and deliver it as a SpareGrant.
  std::optional<core::WriterEpoch> WantedGrant() const;
  // If set, remove this copy from the record (WithoutCopy).
  std::optional<CopyId> CopyToUnlist() const;
  // While this is not 0, run the region's keeper under this term.
  core::WriterEpoch KeeperTerm() const;
  // If not empty, this copy can never catch up for the given reason, and must be rebuilt.
  std::string WhyRebuild() const;
  // While this is true, keep the local relay log and lend no checkpoint.
  bool NeedsLocalLog() const;

  // ---- State.

  // Whether it is in service, and every shard has a primary that it can reach.
  bool WantsClients() const;
  // Whether it is some shard's primary, and another node could take over.
  bool HasShardsToHandOver() const;
  // Whether the store lacks nothing that the region needs in order to serve.
  bool HasAllRows() const;
  const RegionRecord& record() const;
  const core::IdRange& ids() const;
  const RegionStats& stats() const;
  // Describes the whole region, with other nodes' shards as of their last heartbeats.
  RegionStatus Status() const;
  std::vector<NodeStatus> Nodes() const;
  std::vector<OpenStream> OpenStreams() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace homeport::replicator
