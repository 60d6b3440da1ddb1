// What a Node says about itself: to its peers, to its driver and to operators.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "core/format.h"
#include "core/planted.h"
#include "replicator/node/node_impl.h"

namespace homeport::replicator {

using core::WriterEpoch;

namespace {

template <class Lags>
auto* FindLag(Lags& lags, StreamId stream) {
  const auto lag = std::ranges::find(lags, stream, &StreamLag::stream);
  return lag != lags.end() ? &*lag : nullptr;
}

PulledStream PulledOf(const Puller& puller, Instant now) {
  StreamLag lag;
  puller.AddTo(&lag);
  const int64_t heard_ms_ago =
      lag.heard ? std::chrono::duration_cast<std::chrono::milliseconds>(now - *lag.heard).count()
                : -1;
  return {puller.stream(), lag.committed, heard_ms_ago, lag.begins_at.value_or(Seq(0)),
          lag.held_nowhere.value_or(Seq(0))};
}

void AddPulled(const PulledStream& pulled, Instant now, RegionStatus* status) {
  StreamLag* lag = FindLag(status->streams, pulled.stream);
  if (lag == nullptr) return;
  lag->committed = std::max(lag->committed, pulled.committed);
  if (pulled.heard_ms_ago >= 0) lag->heard = now - std::chrono::milliseconds(pulled.heard_ms_ago);
  if (pulled.begins_at != Seq(0)) lag->begins_at = pulled.begins_at;
  if (pulled.held_nowhere != Seq(0)) lag->held_nowhere = pulled.held_nowhere;
}

void AddClaim(const Claim& claim, ShardStatus* shard) {
  shard->ready = claim.serves;
  shard->why_not = claim.why_not;
  shard->writer.epoch = claim.open_epoch;
  shard->writer.committed = std::max(claim.committed, shard->applied);
  if (claim.open != Seq(0)) shard->open = claim.open;
  shard->commands_queued = claim.commands_queued;
  shard->intents_pending = claim.intents_pending;
  if (!shard->stall) shard->stall = claim.stall;
}

}  // namespace

bool Node::Impl::IsListed() const {
  const NodeEntry* entry = record.Find(options.number);
  return entry != nullptr && entry->copy == options.copy;
}

WriterEpoch Node::Impl::HighestEpochOf(ShardId shard) const {
  WriterEpoch highest = std::max({shards[shard.value()].epoch, watch.PromisedOf(StreamOf(shard)),
                                  watch.PromisedOf(RelayStreamOf(options.region.self, shard))});
  if (shard == ShardId(0)) highest = std::max(highest, record.keeper);
  for (const NodeEntry& node : record.nodes) {
    const Heartbeat* beat = peers.Last(node.number);
    if (beat == nullptr) continue;
    if (const auto& claim = beat->shards[shard.value()].claim)
      highest = std::max(highest, claim->epoch);
  }
  return highest;
}

bool Node::Impl::HasGrantFor(ShardId shard) const {
  if (!spare) return false;
  if (HOMEPORT_PLANTED("spare-grant-reused") && spare->epoch == shards[shard.value()].epoch)
    return true;
  return spare->epoch > HighestEpochOf(shard);
}

std::vector<const Heartbeat*> Node::Impl::Alive() const {
  std::vector<const Heartbeat*> alive = peers.Alive(now);
  alive.push_back(&own);
  return alive;
}

Claim Node::Impl::ClaimOf(ShardId shard, const RegionStatus& status) const {
  const Shard& state = shards[shard.value()];
  const ShardStatus& of_shard = status.shards[shard.value()];
  const ShardRelay& relay = RelayOf(shard);
  Claim claim;
  claim.term = state.term;
  claim.epoch = state.epoch;
  claim.serves = state.serves;
  claim.is_healthy = watch.ReachesActiveGroup(now) && !is_store_failing && !has_gap &&
                     (of_shard.open || watch.ReachesAllGroups(now));
  claim.why_not = of_shard.why_not;
  claim.open = of_shard.open.value_or(Seq(0));
  claim.open_epoch = of_shard.open ? of_shard.writer.epoch : WriterEpoch();
  claim.relay_epoch = relay.stream().epoch();
  claim.relay_open = relay.stream().open();
  claim.applied = of_shard.applied;
  claim.committed = of_shard.writer.committed;
  claim.commands_queued = of_shard.commands_queued;
  claim.intents_pending = of_shard.intents_pending;
  claim.stall = of_shard.stall;
  for (const Puller& puller : relay.pullers()) claim.pulled.push_back(PulledOf(puller, now));
  for (const TailStatus& tail : status.takeover.tails) {
    if (tail.stream.shard() == shard) claim.tails.push_back(tail);
  }
  for (const AwayStatus& away : status.away) {
    if (away.stream != StreamOf(shard)) continue;
    claim.kept.push_back({away.region, region.KeptThrough(shard, away.region)});
  }
  return claim;
}

void Node::Impl::DescribeSelf() {
  const RegionStatus status = region.Status();
  is_store_failing = std::ranges::any_of(
      status.streams, [](const StreamLag& lag) { return !lag.store_error.empty(); });
  has_gap =
      std::ranges::any_of(status.streams,
                          [](const StreamLag& lag) { return lag.begins_at.has_value(); }) ||
      std::ranges::any_of(relays, [](const auto& relay) { return relay->stream().has_gap(); });
  const bool reaches_queue = watch.ReachesAllGroups(now);
  const bool is_able = reaches_queue && IsListed() && record.over.empty() && !is_store_failing &&
                       !has_gap && !own.is_leaving;
  bool is_caught_up = reaches_queue && watch.IsFresh(now) && !is_store_failing && !has_gap;
  if (own.record.version != record.version) own.record = record;
  own.lag_entries = 0;
  own.wants_together = false;
  for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
    const Shard& state = shards[shard.value()];
    for (const auto& [stream, applied] :
         {std::pair(StreamOf(shard), region.AppliedOf(StreamOf(shard))),
          std::pair(RelayStreamOf(options.region.self, shard), RelayOf(shard).index().applied())}) {
      is_caught_up &= applied >= watch.CommittedEarlier(stream);
      own.lag_entries += std::max(watch.CommittedOf(stream), applied) - applied;
    }
    ShardBeat& beat = own.shards[shard.value()];
    beat.flushed = state.flushed;
    beat.relay_flushed = state.relay_flushed;
    const bool can_open = is_able && HasGrantFor(shard);
    must_beat |= std::exchange(beat.can_open, can_open) != can_open;
    beat.claim = state.term != WriterEpoch() ? std::optional(ClaimOf(shard, status)) : std::nullopt;
    own.wants_together |= state.serves && region.RoleOf(shard).has_unread_tail;
  }
  own.is_caught_up = is_caught_up;
  const std::vector<const Heartbeat*> alive = Alive();
  for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
    const Claim* claim = ClaimIn(NewestClaim(alive, shard, &Claim::is_healthy), shard);
    const bool sees_primary = claim != nullptr;
    for (size_t i = 0; sees_primary && i < claim->pulled.size(); ++i) {
      const PulledStream& pulled = claim->pulled[i];
      if (pulled.heard_ms_ago < 0) continue;
      heard_at[pulled.stream] = now - std::chrono::milliseconds(pulled.heard_ms_ago);
    }
    must_beat |=
        std::exchange(own.shards[shard.value()].sees_primary, sees_primary) != sees_primary;
  }
}

// ---- Requests.

PrimaryAt Node::PrimaryOf(ShardId shard) const {
  return impl_->is_stopped ? PrimaryAt() : impl_->shards[shard.value()].primary;
}

Round Node::ConfirmedRound(ShardId shard) const {
  return impl_->shards[shard.value()].confirmed;
}

Round Node::BarrierRound() const {
  return std::ranges::min_element(impl_->shards, {}, &Impl::Shard::barrier)->barrier;
}

core::Status Node::AcceptsWrites() const {
  if (!impl_->is_nearly_full) return {};
  return core::Status::Unavailable(
      "the replicas' disks are nearly full, and the rest is kept for the entries of other regions, "
      "whose reports allow trimming; add space or a replica group");
}

// ---- What the caller must do.

std::optional<WriterEpoch> Node::WantedGrant() const {
  const Impl& node = *impl_;
  WriterEpoch highest = quorum_queue::MakeEpoch(node.record.regrant_above, UINT64_MAX);
  for (ShardId shard(0); shard.value() < node.shards.size(); ++shard) {
    highest = std::max(highest, node.HighestEpochOf(shard));
  }
  const bool has_spare =
      node.spare && node.spare->epoch > highest && !HOMEPORT_PLANTED("no-spare-grant");
  if (has_spare || node.own.is_leaving || !node.record.over.empty()) return std::nullopt;
  if (HOMEPORT_PLANTED("no-spare-grant") &&
      std::ranges::all_of(node.own.shards, &ShardBeat::sees_primary)) {
    return std::nullopt;
  }
  return highest;
}

std::optional<CopyId> Node::CopyToUnlist() const {
  return impl_->to_unlist;
}

WriterEpoch Node::KeeperTerm() const {
  return impl_->shards[0].term != WriterEpoch() ? impl_->keeper_term : WriterEpoch();
}

std::string Node::WhyRebuild() const {
  if (!impl_->IsListed()) return "the region no longer lists this node's copy of the rows";
  if (impl_->has_gap) return "the replicas have trimmed entries that this node's copy lacks";
  return "";
}

bool Node::NeedsLocalLog() const {
  return std::ranges::any_of(impl_->relays, &ShardRelay::NeedsLocalLog);
}

// ---- State.

bool Node::WantsClients() const {
  const Impl& node = *impl_;
  const NodeEntry* entry = node.record.Find(node.options.number);
  return entry != nullptr && node.record.IsInService(*entry) && !node.own.is_leaving &&
         std::ranges::all_of(node.shards,
                             [](const auto& shard) { return shard.primary.node != NodeNumber(); });
}

bool Node::HasShardsToHandOver() const {
  const Impl& node = *impl_;
  const auto stays = [](const Heartbeat* beat) { return !beat->is_leaving; };
  return std::ranges::any_of(node.shards,
                             [](const auto& shard) { return shard.term != WriterEpoch(); }) &&
         std::ranges::any_of(node.peers.Alive(node.now), stays);
}

bool Node::HasAllRows() const {
  return !impl_->region.lacks_relay();
}

const RegionRecord& Node::record() const {
  return impl_->record;
}

const core::IdRange& Node::ids() const {
  return impl_->own.ids;
}

const RegionStats& Node::stats() const {
  return impl_->region.stats();
}

RegionStatus Node::Status() const {
  const Impl& node = *impl_;
  RegionStatus status = node.region.Status();
  node.failover.AddTo(&status.takeover);
  for (const auto& [stream, at] : node.heard_at) {
    if (StreamLag* lag = FindLag(status.streams, stream)) lag->heard = at;
  }
  const std::vector<const Heartbeat*> others = node.peers.Alive(node.now);
  for (ShardStatus& shard : status.shards) {
    const bool is_here = node.shards[shard.shard.value()].term != WriterEpoch();
    const Heartbeat* other = NewestClaim(others, shard.shard, &Claim::serves);
    if (other == nullptr) other = NewestClaim(others, shard.shard, &Claim::is_healthy);
    const Claim* claim = ClaimIn(other, shard.shard);
    if (is_here) {
      for (const Puller& puller : node.RelayOf(shard.shard).pullers()) {
        AddPulled(PulledOf(puller, node.now), node.now, &status);
      }
    } else if (claim) {
      AddClaim(*claim, &shard);
      for (const PulledStream& pulled : claim->pulled) AddPulled(pulled, node.now, &status);
      status.takeover.tails.insert(status.takeover.tails.end(), claim->tails.begin(),
                                   claim->tails.end());
    } else if (!shard.stall && !node.watch.ReachesAllGroups(node.now)) {
      shard.why_not = "it has no primary, because 2 of 3 replicas do not respond";
      shard.stall = WriteStall{WriteStall::Cause::kNoQuorum, "2 of 3 replicas do not respond"};
    } else if (!shard.stall && !node.HasGrantFor(shard.shard)) {
      shard.why_not = "it has no primary, and the regional store has not given this node a grant";
    }
    shard.writer.next = std::max(shard.writer.next, shard.writer.committed + 1);
    if (StreamLag* lag = FindLag(status.streams, node.StreamOf(shard.shard))) {
      lag->committed = std::max(lag->committed, shard.writer.committed);
      lag->trimmed = node.watch.TrimmedOf(lag->stream);
    }
  }
  if (const core::Status full = AcceptsWrites(); !full.ok() && !status.shards[0].stall) {
    status.shards[0].stall = WriteStall{WriteStall::Cause::kReplicasFull, full.message()};
  }
  std::ranges::sort(status.takeover.tails, {}, &TailStatus::stream);
  const bool all_serve = std::ranges::all_of(status.shards, &ShardStatus::ready);
  for (RoleStatus& role : status.takeover.roles) {
    // A primary reads a failed region's tail as soon as it acts for that region.
    const auto reads =
        std::ranges::count(status.takeover.tails, role.dead,
                           [](const TailStatus& tail) { return tail.stream.incarnation(); });
    role.ready |= all_serve && static_cast<size_t>(reads) == status.shards.size();
  }
  return status;
}

std::vector<NodeStatus> Node::Nodes() const {
  const Impl& node = *impl_;
  const std::vector<const Heartbeat*> alive = node.Alive();
  std::vector<NodeStatus> nodes;
  for (const NodeEntry& entry : node.record.nodes) {
    if (entry.is_removed) continue;
    NodeStatus& status = nodes.emplace_back();
    status.entry = entry;
    status.is_in_service = node.record.IsInService(entry);
    const auto beat = std::ranges::find(alive, entry.number, &Heartbeat::node);
    if (beat == alive.end()) continue;
    status.is_up = true;
    status.is_caught_up = (*beat)->is_caught_up && (*beat)->copy == entry.copy;
    status.lag_entries = (*beat)->lag_entries;
    status.busy_permille = (*beat)->busy_permille;
    for (ShardId shard(0); shard.value() < node.shards.size(); ++shard) {
      if (PrimaryOf(shard).node == entry.number) status.primary_of.push_back(shard);
    }
  }
  return nodes;
}

std::vector<OpenStream> Node::OpenStreams() const {
  const Impl& node = *impl_;
  const std::vector<const Heartbeat*> alive = node.Alive();
  std::vector<OpenStream> streams;
  for (ShardId shard(0); shard.value() < node.shards.size(); ++shard) {
    const Heartbeat* primary = NewestClaim(alive, shard, &Claim::serves);
    const Claim* claim = ClaimIn(primary, shard);
    if (!claim) continue;
    if (claim->open != Seq(0))
      streams.push_back({node.StreamOf(shard), claim->open_epoch, claim->open});
    if (claim->relay_open == Seq(0)) continue;
    streams.push_back(
        {RelayStreamOf(node.options.region.self, shard), claim->relay_epoch, claim->relay_open});
  }
  return streams;
}

}  // namespace homeport::replicator
