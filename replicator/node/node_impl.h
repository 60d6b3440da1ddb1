// The state of a Node. node.cc has its events and turns, node_status.cc describes it, and
// node_invariants.cc checks it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "replicator/node/node.h"
#include "replicator/node/node_failover.h"
#include "replicator/node/peers.h"
#include "replicator/relay_streams/shard_relay.h"

namespace homeport::replicator {

struct Node::Impl {
  struct Shard {
    core::WriterEpoch term;   // 0 in a follower.
    core::WriterEpoch epoch;  // Of the last grant that opened the shard's streams in this process.
    bool may_serve = false;
    bool serves = false;
    PrimaryAt primary;
    Round confirmed;
    Round barrier;
    QueueWatch::Bound awaited;  // An earlier bound, which a busy follower can catch up with.
    Seq progress;               // The sum of both streams' commit indexes, as last seen.
    Seq released;               // The Region needs its own stream only after this entry.
    // The positions in the shard's stream and its relay stream, in the running and the last flush.
    Seq flushing, relay_flushing;
    Seq flushed, relay_flushed;
    // What another node's primary has kept. It holds here once the stream is applied to `kept_at`.
    std::vector<KeptIntents> kept;
    Seq kept_at;
    Instant move_by;  // A planned move to this node waits no longer than this.
    // The stream's position and the relay stream's view, as of the last CheckInvariants.
    Seq checked_applied;
    FailoverView checked_view;
  };

  Impl(NodeOptions o, core::Store* store, RegionRecord r);

  // ---- Events.
  void On(QueueAnswer& event);
  void On(quorum_queue::ReadNotSent& event);
  void On(quorum_queue::ReleaseNews& event) { StepRegion(event); }
  void On(Execute& event) { StepRegion(std::move(event)); }
  void On(UseIds& event);
  void On(ReplicasChanged& event);
  void On(RelayLoaded& event);
  void On(StoreFlushed& event);
  void On(RelayFetched& event);
  void On(EndOfTurn& event);
  void On(RegionTick& event);
  void On(FailoverView& view) { failover.See(view); }
  void On(RegionRecord& next);
  void On(Heartbeat& beat);
  void On(PeerLost& event);
  void On(SpareGrant& event);
  void On(LookUpRelayed& request);
  void On(Leave& event);
  void On(LoadMeasured& event) { own.busy_permille = event.busy_permille; }

  void StepRegion(RegionEvent event);
  void StepRegion(MemberEvent event);
  void TakeRegionEffects(size_t first);
  void ReadAt(uint8_t slot);
  void FeedRegion();
  void LookAtRole(ShardId shard);
  void Open(ShardId shard);
  void StepDown(ShardId shard, const char* why);
  void LookAtRounds();
  // Refreshes `own`, holds the elections, and sends a heartbeat if one is due.
  void Look();
  bool WaitsToCatchUp(ShardId shard, const std::vector<const Heartbeat*>& others);
  uint8_t BestSlot() const;
  void Trim();
  void LookAtCopies(const std::vector<const Heartbeat*>& alive);
  void TakeKept(const std::vector<const Heartbeat*>& others);

  // ---- Invariants. Each of these aborts if one is broken.
  void CheckInvariants();
  void CheckTrim(ShardId shard, Seq through, Seq relay_through) const;

  // ---- Descriptions.
  StreamId StreamOf(ShardId shard) const { return {options.region.self, shard}; }
  ShardRelay& RelayOf(ShardId shard) const { return *relays[shard.value()]; }
  bool IsListed() const;
  // Returns the highest epoch that is known to have been used on the shard's streams.
  core::WriterEpoch HighestEpochOf(ShardId shard) const;
  bool HasGrantFor(ShardId shard) const;
  std::vector<const Heartbeat*> Alive() const;
  void DescribeSelf();
  Claim ClaimOf(ShardId shard, const RegionStatus& status) const;

  const NodeOptions options;
  RegionRecord record;
  NodeFailover::Relays relays;
  Region region;
  NodeFailover failover;
  QueueWatch watch;
  Peers peers;
  Election election;
  std::vector<Shard> shards;
  Heartbeat own;
  std::optional<quorum_queue::Grant> spare;
  core::WriterEpoch keeper_term;
  Instant regrant_at;  // Readers in other regions get time to learn of a new replica group.
  uint8_t reading_slot;
  Round wanted_round;
  Round wanted_barrier;
  std::map<CopyId, Instant> behind_since;
  // When any primary last heard from each foreign stream. It bridges the time of a promotion.
  std::map<StreamId, Instant> heard_at;
  std::optional<CopyId> to_unlist;
  std::optional<Instant> looked_at;
  Instant beat_at;
  bool must_look = true;
  bool must_beat = true;
  bool must_turn = false;
  bool is_started = false;
  bool is_stopped = false;
  bool is_store_failing = false;
  bool has_gap = false;
  bool is_nearly_full = false;
  RegionStats unused_stats;  // An Outbox needs these two, but the node's parts do not use them.
  uint64_t unused_tokens = 0;

  // The step in progress.
  Instant now;
  NodeOutput* output = nullptr;
  Outbox* out = nullptr;
};

}  // namespace homeport::replicator
