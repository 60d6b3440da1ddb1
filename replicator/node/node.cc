#include "replicator/node/node.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "core/check.h"
#include "core/format.h"
#include "core/planted.h"
#include "replicator/node/node_impl.h"
#include "replicator/relay_streams/deadlines.h"

namespace homeport::replicator {

namespace qq = quorum_queue;
using core::WriterEpoch;
using namespace std::chrono_literals;

namespace {

// If the node has not looked for this long, it has stood still.
constexpr core::Duration kStoodStillAfter = 3 * kHeartbeatEvery;
constexpr core::Duration kCatchUpWithin = 1500ms;
constexpr core::Duration kOthersLearnGroupsWithin = 3s;
// How long a copy may be behind while the replicas are running out of space.
constexpr core::Duration kUnlistWhenFullAfter = 1min;

NodeOptions AsMember(NodeOptions options) {
  options.region.is_member = true;
  return options;
}

std::vector<qq::Grant> FollowerGrants(const NodeOptions& options, const RegionRecord& record) {
  return std::vector<qq::Grant>(options.region.shards, {WriterEpoch(), record.grants.groups});
}

NodeFailover::Relays RelaysOf(const NodeOptions& options, core::Store* store) {
  NodeFailover::Relays relays;
  for (ShardId shard(0); shard.value() < options.region.shards; ++shard) {
    relays.push_back(std::make_unique<ShardRelay>(options.region, shard, options.local_log, store));
  }
  return relays;
}

std::vector<RelayEnd> EndsOf(const NodeFailover::Relays& relays) {
  std::vector<RelayEnd> ends;
  for (const auto& relay : relays) {
    const std::vector<RelayEnd>& of_shard = relay->index().head().ends;
    ends.insert(ends.end(), of_shard.begin(), of_shard.end());
  }
  return ends;
}

const StreamId* StreamOfAnswer(const qq::ReplicaAnswer& answer) {
  return std::visit(
      [](const auto& one) -> const StreamId* {
        if constexpr (requires { one.stream; }) return &one.stream;
        return nullptr;
      },
      answer);
}

}  // namespace

Node::Impl::Impl(NodeOptions o, core::Store* store, RegionRecord r)
    : options(AsMember(std::move(o))),
      record(std::move(r)),
      relays(RelaysOf(options, store)),
      region(options.region, store, FollowerGrants(options, record), EndsOf(relays)),
      failover(options.region, &region, &relays),
      watch(options.region.self, options.region.shards, options.region.session_base,
            options.replica_log_bytes_max),
      peers(options.election.silence),
      election(options.election, options.region.shards),
      shards(options.region.shards),
      reading_slot(options.slot) {
  record.lives.clear();
  watch.SetGrants(record.grants);
  own.node = options.number;
  own.copy = options.copy;
  own.start = options.region.session_base;
  own.record = record;
  own.shards.resize(shards.size());
  for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
    shards[shard.value()].flushed = region.AppliedOf(StreamOf(shard));
    shards[shard.value()].relay_flushed = RelayOf(shard).index().saved();
  }
}

void Node::Impl::StepRegion(RegionEvent event) {
  const size_t first = output->effects.size();
  region.Step(now, std::move(event), &output->effects);
  TakeRegionEffects(first);
}

void Node::Impl::StepRegion(MemberEvent event) {
  const size_t first = output->effects.size();
  region.Step(now, std::move(event), &output->effects);
  TakeRegionEffects(first);
}

// Passes the Region's effects on, except those that concern trimming.
void Node::Impl::TakeRegionEffects(size_t first) {
  std::vector<RegionEffect>& effects = output->effects;
  size_t kept = first;
  for (size_t at = kept; at < effects.size(); ++at) {
    if (const auto* release = std::get_if<ReleaseRelay>(&effects[at])) {
      if (release->stream.incarnation() == options.region.self) {
        shards[release->stream.shard().value()].released = release->through;
      } else {
        RelayOf(release->stream.shard()).Release(release->stream, release->through);
      }
      continue;
    }
    if (std::holds_alternative<FlushStore>(effects[at])) {
      for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
        shards[shard.value()].flushing = region.AppliedOf(StreamOf(shard));
        shards[shard.value()].relay_flushing = RelayOf(shard).index().Save();
      }
    }
    is_stopped |= std::holds_alternative<MustStop>(effects[at]);
    if (kept != at) effects[kept] = std::move(effects[at]);
    ++kept;
  }
  effects.erase(effects.begin() + static_cast<ptrdiff_t>(kept), effects.end());
}

void Node::Impl::ReadAt(uint8_t slot) {
  reading_slot = slot;
  const ReadOwnStreamsAt place{record.grants.groups, slot};
  StepRegion(place);
  for (const auto& relay : relays) relay->ReadAt(now, place, out);
}

// ---- Events.

void Node::Impl::On(QueueAnswer& event) {
  const bool is_own = event.region == options.region.self;
  if (const auto* status = std::get_if<qq::StatusAnswer>(&event.answer)) {
    if (is_own) watch.Answer(now, event.replica, *status);
    return;
  }
  const StreamId* named = StreamOfAnswer(event.answer);
  if (named == nullptr || named->incarnation() != event.region) return;
  const StreamId stream = *named;
  const ShardId shard = ShardOfStream(stream);
  if (shard.value() >= shards.size() || (!is_own && IsRelayStream(stream))) return;
  if (is_own ? IsRelayStream(stream) : !region.takeovers().IsDead(event.region)) {
    RelayOf(shard).Answer(now, stream, std::move(event), out);
  } else {
    StepRegion(std::move(event));
  }
  if (is_own) LookAtRole(shard);
}

void Node::Impl::On(qq::ReadNotSent& event) {
  RelayOf(ShardOfStream(event.stream)).ReadNotSent(now, event, out);
  if (!IsRelayStream(event.stream)) StepRegion(event);
}

// Ranges only move up, so the nodes agree on the newest one.
void Node::Impl::On(UseIds& event) {
  if (std::tie(event.ids.first, event.ids.last) <= std::tie(own.ids.first, own.ids.last)) return;
  own.ids = event.ids;
  StepRegion(event);
}

void Node::Impl::On(ReplicasChanged& event) {
  for (const auto& relay : relays) relay->SetReplicas(event);
  StepRegion(std::move(event));
}

void Node::Impl::On(RelayLoaded& event) {
  ShardRelay& relay = RelayOf(event.stream.shard());
  relay.Loaded(std::move(event), out);
}

void Node::Impl::On(StoreFlushed& event) {
  StepRegion(event);
  if (!event.ok) return;
  for (Shard& shard : shards) {
    shard.flushed = shard.flushing;
    shard.relay_flushed = shard.relay_flushing;
  }
}

void Node::Impl::On(RelayFetched& event) {
  RelayOf(event.stream.shard()).Fetched(now, event);
}

void Node::Impl::On(RegionRecord& next) {
  if (next.version <= record.version || next.grants.incarnation != options.region.self) return;
  next.lives.clear();
  const RegionRecord before = std::exchange(record, std::move(next));
  watch.SetGrants(record.grants);
  if (record.grants.last_group > before.grants.last_group)
    regrant_at = now + kOthersLearnGroupsWithin;
  if (RegionReplicas(record.grants.groups) != RegionReplicas(before.grants.groups))
    ReadAt(reading_slot);
  if (record.placement_changes != before.placement_changes) election.SkipSettling(now);
  if (record.nodes != before.nodes || record.placement_changes != before.placement_changes ||
      record.regrant_above != before.regrant_above) {
    must_look = must_beat = true;
  }
}

void Node::Impl::On(Heartbeat& beat) {
  if (beat.node == options.number || beat.shards.size() != shards.size() ||
      beat.record.grants.incarnation != options.region.self) {
    return;
  }
  // The record comes first: the sender may have lent a checkpoint to a node that it lists.
  RegionRecord theirs = std::move(beat.record);
  if (!HOMEPORT_PLANTED("record-not-gossiped")) On(theirs);
  UseIds ids{beat.ids};
  On(ids);
  peers.Hear(now, std::move(beat));
  must_look = true;
}

void Node::Impl::On(PeerLost& event) {
  peers.Lose(event.node);
  must_look = true;
}

void Node::Impl::On(SpareGrant& event) {
  if (!spare || event.grant.epoch > spare->epoch) spare = std::move(event.grant);
  must_look = true;
}

void Node::Impl::On(LookUpRelayed& request) {
  if (request.stream.shard().value() < shards.size()) {
    RelayOf(request.stream.shard()).LookUp(request);
  } else {
    output->found.push_back({request.ticket, request.stream, {}});
  }
}

void Node::Impl::On(Leave&) {
  own.is_leaving = true;
  must_look = must_beat = true;
}

void Node::Impl::On(RegionTick& event) {
  if (IsDue(region.NextDeadline(), now)) StepRegion(event);
  for (const auto& relay : relays) relay->Tick(now, out);
}

// ---- A turn.

void Node::Impl::On(EndOfTurn& event) {
  FeedRegion();
  if (is_stopped || out->why_stop()) return;
  StepRegion(event);
  failover.EndOfTurn(now, shards[0].serves, out);
  if (auto known = failover.Learnable()) StepRegion(std::move(*known));
  for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
    ShardRelay& relay = RelayOf(shard);
    uint64_t unapplied_bytes = 0;
    for (const Puller& puller : relay.pullers())
      unapplied_bytes += region.WaitingBytesOf(puller.stream());
    relay.EndOfTurn(now, failover.view(), unapplied_bytes, out);
    for (RelayedFound& found : relay.TakeFound()) output->found.push_back(std::move(found));
    Shard& state = shards[shard.value()];
    if (state.term != WriterEpoch() && !state.may_serve && relay.IsReady()) {
      state.may_serve = must_turn = true;
      StepRegion(MayServe{shard});
    }
    LookAtRole(shard);
  }
  if (must_look || now >= beat_at || IsDue(peers.NextExpiry(looked_at.value_or(now)), now)) Look();
  LookAtRounds();
  watch.EndOfTurn(now, out);
  CheckInvariants();
}

void Node::Impl::FeedRegion() {
  must_turn = false;
  for (const auto& relay : relays) {
    for (Relayed& relayed : relay->TakeCommitted(out)) StepRegion(std::move(relayed));
  }
}

void Node::Impl::LookAtRole(ShardId shard) {
  Shard& state = shards[shard.value()];
  if (state.term == WriterEpoch()) return;
  const ShardRole role = region.RoleOf(shard);
  if (role.is_deposed || RelayOf(shard).stream().is_deposed()) return StepDown(shard, "fenced");
  if (!role.serves || std::exchange(state.serves, true)) return;
  state.primary = {options.number, state.term};
  must_look = must_beat = true;
  out->Tell("promoted", fmt::format("shard={} term={}", shard, state.term));
}

// Opens both of the shard's streams with the spare grant, as a promotion or to replace a grant.
void Node::Impl::Open(ShardId shard) {
  CHECK(spare.has_value(), "a stream is opened with a grant", shard);
  Shard& state = shards[shard.value()];
  CHECK(spare->epoch > state.epoch || HOMEPORT_PLANTED("spare-grant-reused"),
        "a grant opens a stream at most once", shard, spare->epoch, state.epoch);
  state.epoch = spare->epoch;
  if (state.term == WriterEpoch()) {
    state.term = spare->epoch;
    out->Tell("promoting", fmt::format("shard={} term={}", shard, state.term));
  }
  const bool is_outbid = record.keeper > keeper_term;
  if (shard == ShardId(0) && (state.term == spare->epoch || is_outbid)) keeper_term = spare->epoch;
  StepRegion(Promote{shard, *spare});
  RelayOf(shard).Promote(now, *spare, out);
  must_look = must_beat = must_turn = true;
}

void Node::Impl::StepDown(ShardId shard, const char* why) {
  Shard& state = shards[shard.value()];
  const Heartbeat* successor = NewestClaim(peers.Alive(now), shard, &Claim::is_healthy);
  election.Deposed(now, shard, state.serves && successor != nullptr);
  out->Tell("deposed", fmt::format("shard={} term={} why={}", shard, state.term, why));
  state.term = WriterEpoch();
  state.may_serve = state.serves = false;
  state.primary = {};
  state.confirmed = Round();
  StepRegion(Demote{shard});
  RelayOf(shard).Demote(now, out);
  must_look = must_beat = true;
}

void Node::Impl::LookAtRounds() {
  for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
    Shard& state = shards[shard.value()];
    const StreamId stream = StreamOf(shard);
    if (state.serves && state.confirmed < wanted_round) {
      if (const qq::Grant* grant = region.RoleOf(shard).open_grant) {
        state.confirmed = std::max(state.confirmed, watch.ConfirmedRound(stream, *grant));
      }
      if (HOMEPORT_PLANTED("no-read-index")) state.confirmed = wanted_round;
      if (state.confirmed < wanted_round) watch.Hurry();
    }
    if (state.barrier >= wanted_barrier) continue;
    state.barrier = std::max(state.barrier, state.confirmed);
    const Seq applied = region.AppliedOf(stream);
    const QueueWatch::Bound latest = watch.BoundOf(stream);
    for (const QueueWatch::Bound& bound : {state.awaited, latest}) {
      if (applied >= bound.last || HOMEPORT_PLANTED("no-barrier")) {
        state.barrier = std::max(state.barrier, bound.round);
      }
    }
    if (state.awaited.round <= state.barrier) state.awaited = latest;
    if (state.barrier < wanted_barrier) watch.Hurry();
  }
}

void Node::Impl::Look() {
  if (looked_at && now - *looked_at > kStoodStillAfter) peers.Excuse(*looked_at, now);
  looked_at = now;
  must_look = false;
  is_nearly_full = watch.IsNearlyFull();
  if (const uint8_t slot = BestSlot(); slot != reading_slot) ReadAt(slot);

  const std::vector<const Heartbeat*> others = peers.Alive(now);
  for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
    Shard& state = shards[shard.value()];
    const StreamId relay_stream = RelayStreamOf(options.region.self, shard);
    const Seq progress =
        watch.CommittedOf(StreamOf(shard)) + watch.CommittedOf(relay_stream).value();
    if (std::exchange(state.progress, progress) != progress) election.SawProgress(now, shard);
    RelayOf(shard).index().SetTrimmed(watch.TrimmedOf(relay_stream));
    if (state.term == WriterEpoch()) continue;
    const Heartbeat* other = NewestClaim(others, shard, &Claim::serves);
    const Claim* claim = ClaimIn(other, shard);
    const WriterEpoch promised =
        std::max(watch.PromisedOf(StreamOf(shard)), watch.PromisedOf(relay_stream));
    const bool must_regrant = CounterOf(state.epoch) <= record.regrant_above && now >= regrant_at &&
                              spare && CounterOf(spare->epoch) > record.regrant_above;
    // A candidate took the keeper's role and then died without fencing anything.
    const bool is_outbid = shard == ShardId(0) && state.serves && record.keeper > keeper_term &&
                           HasGrantFor(shard) &&
                           NewestClaim(others, shard, &Claim::is_healthy) == nullptr;
    if (claim && claim->open_epoch > state.epoch) {
      StepDown(shard, "replaced");
    } else if (promised > state.epoch && !HOMEPORT_PLANTED("no-read-index")) {
      StepDown(shard, "fenced");
    } else if (must_regrant || is_outbid) {
      Open(shard);
    }
  }

  DescribeSelf();
  const std::vector<const Heartbeat*> alive = Alive();
  std::vector<ShardId> to_open = election.Decide(now, own, alive);
  std::erase_if(to_open, [&](ShardId shard) { return WaitsToCatchUp(shard, others); });
  for (const ShardId shard : to_open) Open(shard);
  if (!to_open.empty()) DescribeSelf();
  for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
    const Heartbeat* primary = NewestClaim(alive, shard, &Claim::serves);
    const Claim* claim = ClaimIn(primary, shard);
    shards[shard.value()].primary = claim ? PrimaryAt{primary->node, claim->term} : PrimaryAt();
  }
  if (!must_beat && now < beat_at) return;
  Trim();
  LookAtCopies(alive);
  TakeKept(others);
  must_beat = false;
  beat_at = now + kHeartbeatEvery;
  ++own.count;
  output->heartbeat = own;
}

// A planned move stops the shard until the successor has applied everything, so it waits for a
// moment at which the successor has all that the primary's last heartbeat names.
bool Node::Impl::WaitsToCatchUp(ShardId shard, const std::vector<const Heartbeat*>& others) {
  const Claim* claim = ClaimIn(NewestClaim(others, shard, &Claim::is_healthy), shard);
  if (claim == nullptr || region.AppliedOf(StreamOf(shard)) >= claim->applied) return false;
  Instant& waits_until = shards[shard.value()].move_by;
  if (now > waits_until + kCatchUpWithin) waits_until = now + kCatchUpWithin;
  return now < waits_until;
}

// The replicas in this node's zone, unless they are silent or cut off from the primaries.
uint8_t Node::Impl::BestSlot() const {
  for (const int slot : {+options.slot, +reading_slot, 0, 1, 2}) {
    if (watch.IsCurrent(now, slot)) return slot;
  }
  return reading_slot;
}

void Node::Impl::Trim() {
  std::vector<const Heartbeat*> copies;
  for (const NodeEntry& node : record.nodes) {
    if (!node.is_listed()) continue;
    const Heartbeat* beat = node.number == options.number ? &own : peers.Last(node.number);
    if (beat == nullptr || beat->copy != node.copy) return;
    copies.push_back(beat);
  }
  const size_t nodes = std::ranges::count(record.nodes, false, &NodeEntry::is_removed);
  if (copies.size() < std::min<size_t>(2, nodes) || !IsListed()) return;
  if (HOMEPORT_PLANTED("trimmed-by-primary-alone")) copies = {&own};
  for (ShardId shard(0); shard.value() < shards.size(); ++shard) {
    if (!shards[shard.value()].serves) continue;
    Seq through = shards[shard.value()].released;
    Seq relay_through = qq::kSeqMax;
    for (const Heartbeat* copy : copies) {
      through = std::min(through, copy->shards[shard.value()].flushed);
      relay_through = std::min(relay_through, copy->shards[shard.value()].relay_flushed);
    }
    CheckTrim(shard, through, relay_through);
    StepRegion(TrimOwnStream{shard, through});
    RelayOf(shard).Trim(relay_through);
  }
}

// The leader gives up a copy that has been behind for too long, if two others are caught up.
void Node::Impl::LookAtCopies(const std::vector<const Heartbeat*>& alive) {
  std::map<CopyId, Instant> behind;
  size_t caught_up = 0;
  for (const NodeEntry& node : record.nodes) {
    if (!node.is_listed()) continue;
    const auto beat = std::ranges::find(alive, node.copy, &Heartbeat::copy);
    if (beat != alive.end() && (*beat)->is_caught_up) {
      ++caught_up;
    } else {
      behind[node.copy] = behind_since.try_emplace(node.copy, now).first->second;
    }
  }
  behind_since = std::move(behind);
  to_unlist.reset();
  if (!shards[0].serves || caught_up < 2) return;
  const core::Duration limit =
      is_nearly_full ? std::min(options.unlist_after, kUnlistWhenFullAfter) : options.unlist_after;
  for (const auto& [copy, since] : behind_since) {
    if (now - since > limit) to_unlist = copy;
  }
}

// The leader's reports say how far each primary has saved the intents for away regions as rows.
void Node::Impl::TakeKept(const std::vector<const Heartbeat*>& others) {
  for (ShardId shard(0); shards[0].serves && shard.value() < shards.size(); ++shard) {
    Shard& state = shards[shard.value()];
    if (region.AppliedOf(StreamOf(shard)) < state.kept_at) continue;
    for (const KeptIntents& kept : std::exchange(state.kept, {})) {
      StepRegion(KeptElsewhere{shard, kept.region, kept.through});
    }
    const Heartbeat* primary = NewestClaim(others, shard, &Claim::serves);
    const Claim* claim = ClaimIn(primary, shard);
    if (!claim) continue;
    state.kept = claim->kept;
    state.kept_at = claim->applied;
  }
}

// ---- Node.

Node::Node(NodeOptions options, core::Store* store, RegionRecord record)
    : impl_(std::make_unique<Impl>(std::move(options), store, std::move(record))) {}

Node::~Node() = default;

void Node::Step(Instant now, NodeEvent event, NodeOutput* output) {
  Impl& node = *impl_;
  Outbox out(&output->effects, &node.unused_stats, &node.unused_tokens);
  node.now = now;
  node.output = output;
  node.out = &out;
  if (!std::exchange(node.is_started, true)) {
    if (node.options.is_new) node.election.SkipSettling(now);
    node.ReadAt(node.reading_slot);
  }
  if (!node.is_stopped || std::holds_alternative<Execute>(event)) {
    std::visit([&](auto& one) { node.On(one); }, event);
  }
  node.is_stopped |= out.why_stop().has_value();
  node.output = nullptr;
  node.out = nullptr;
}

std::optional<Instant> Node::NextDeadline() const {
  const Impl& node = *impl_;
  if (node.is_stopped) return std::nullopt;
  if (node.must_look || node.must_turn) return node.now;
  std::optional<Instant> next = std::min(node.beat_at, node.watch.NextDeadline());
  next = Earlier(next, node.peers.NextExpiry(node.looked_at.value_or(node.now)));
  next = Earlier(next, Earlier(node.region.NextDeadline(), node.failover.NextDeadline()));
  for (const auto& relay : node.relays) next = Earlier(next, relay->NextDeadline());
  return next;
}

Round Node::WantRound() {
  const Round round = impl_->watch.WantRound();
  impl_->wanted_round = std::max(impl_->wanted_round, round);
  return round;
}

Round Node::WantBarrier() {
  return impl_->wanted_barrier = WantRound();
}

}  // namespace homeport::replicator
