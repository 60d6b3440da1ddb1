#include "replicator/region.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "core/check.h"
#include "core/format.h"
#include "core/messaging/entries/pending_places.h"
#include "core/messaging/failover/unconsumed.h"
#include "core/messaging/model/keys.h"
#include "core/planted.h"
#include "replicator/command_batcher.h"
#include "replicator/outbox.h"
#include "replicator/replayer.h"
#include "replicator/shard_primary.h"
#include "replicator/takeover_participant.h"
#include "replicator/trim/clock_guard.h"

namespace homeport::replicator {

namespace qq = quorum_queue;

namespace {

// Replayed per turn, over all streams: a backlog must not keep the region's own commands waiting.
constexpr uint64_t kReplayBytesPerTurn = 512 << 10;
// And at a time per stream, so that streams take turns.
constexpr uint64_t kReplayBytesPerStream = 64 << 10;

// Each ShardPrimary that replaces a demoted one gets reader sessions of its own.
constexpr uint64_t kSessionsPerShardPrimary = uint64_t{1} << 42;

constexpr const char* kLacksRelay =
    "the region bootstrapped from a snapshot, and its relay log is still fetching entries that "
    "other regions may lack";

std::vector<StreamId> StreamsOf(const RegionOptions& options) {
  std::vector<StreamId> streams;
  for (const Incarnation region : options.regions) {
    for (uint16_t shard = 0; shard < options.shards; ++shard) {
      streams.push_back({region, ShardId(shard)});
    }
  }
  std::sort(streams.begin(), streams.end());
  return streams;
}

}  // namespace

struct Region::Impl {
  const RegionOptions options;
  core::Store* const store;
  RegionStats stats;
  core::Takeovers takeovers;  // all that are known, as the store has them
  core::PendingPlaces pending;
  CommandBatcher batcher{options.linger_max};
  std::vector<std::unique_ptr<ShardPrimary>> shards;
  std::vector<StreamId> followed;                    // ascending
  std::vector<std::unique_ptr<Replayer>> replayers;  // of followed[i]
  size_t next_replayer = 0;                          // whose turn it is
  uint64_t relay_tokens = 0;
  uint64_t relay_persisted = 0;
  bool started = false;
  bool stopped = false;
  // It began with a snapshot, and accepts nothing before it could complete others: until then it
  // may be given up at no cost.
  bool lacks_relay = false;
  Instant last_step{};
  Instant announce_at{};  // the next round, at the earliest
  Trimmer trimmer;
  ClockGuard clock;
  std::optional<TakeoverParticipant> participant;
  std::optional<Instant> flush_at;  // while none is under way
  bool flushing = false;
  bool may_report = false;  // Only a member uses it; see DecideWhoReports.
  // What a follower starts with.
  std::map<Incarnation, RegionReplicas> others = options.replicas;
  ReadOwnStreamsAt own_replicas;
  core::IdRange ids;
  uint64_t shard_sessions = options.session_base;

  Impl(RegionOptions o, core::Store* s, std::vector<qq::Grant> grants,
       const std::vector<RelayEnd>& relay);

  void Start(Instant now, Outbox* out);
  void On(Instant now, QueueAnswer& event, Outbox* out);
  void On(Instant now, qq::ReadNotSent& event, Outbox* out);
  void On(Instant now, qq::ReleaseNews event, Outbox* out);
  void On(Instant now, Execute& event, Outbox* out);
  void On(Instant now, Regrant& event, Outbox* out);
  void On(Instant now, UseIds& event, Outbox* out);
  void On(Instant now, ReplicasChanged& event, Outbox* out);
  void On(Instant now, RelayPersisted& event, Outbox* out);
  void On(Instant now, RelayLoaded& event, Outbox* out);
  void On(Instant now, StoreFlushed& event, Outbox* out);
  void On(Instant now, TakeoverStateKnown& event, Outbox* out);
  void On(Instant now, RelayFetched& event, Outbox* out);
  void On(Instant now, EndOfTurn& event, Outbox* out);
  void On(Instant now, RegionTick& event, Outbox* out);
  void On(Instant now, Promote& event, Outbox* out);
  void On(Instant now, MayServe& event, Outbox* out);
  void On(Instant now, Demote& event, Outbox* out);
  void On(Instant now, ReadOwnStreamsAt& event, Outbox* out);
  void On(Instant now, Relayed& event, Outbox* out);
  void On(Instant now, TrimOwnStream& event, Outbox* out);
  void On(Instant now, KeptElsewhere& event, Outbox* out);

  std::unique_ptr<ShardPrimary> NewShard(ShardId shard, qq::Grant grant);
  Replayer* ReplayerOf(StreamId stream);
  ShardPrimary& PrimaryOf(const core::Command& command) {
    return *shards[core::ShardOfCommand(command, options.shards).value()];
  }
  void GiveToShards(Instant now, std::vector<Execute> batch, Outbox* out);
  void HandOver(Outbox* out);
  void ApplyReplayed(Instant now, Outbox* out);
  void Announce(Instant now, Outbox* out);
  bool HoldsNews() const { return std::ranges::any_of(shards, &ShardPrimary::HoldsNews); }
  void DecideWhoReports();
  void FlushIfDue(Instant now, Outbox* out);
  void KeepForAway(Instant now, Outbox* out);
  void TellAway(const std::vector<core::AwayRegion>& before, Outbox* out);
  std::optional<Trimmer::Unconsumed> FirstUnconsumed() const;
  void HoldTails(Instant now, Outbox* out);
  std::vector<TailStatus> Tails() const;
  bool AllReady() const;
  bool TooMuchPending() const;
  bool More() const;
};

TrimmerOptions TrimmerOptionsOf(const RegionOptions& options, const core::Takeovers* takeovers) {
  TrimmerOptions trimmer;
  trimmer.self = options.self;
  trimmer.regions = options.regions;
  std::sort(trimmer.regions.begin(), trimmer.regions.end());
  trimmer.shards = options.shards;
  trimmer.retention_bytes = options.retention_bytes;
  trimmer.retention_time = options.retention_time;
  trimmer.takeovers = takeovers;
  return trimmer;
}

std::unique_ptr<ShardPrimary> Region::Impl::NewShard(ShardId shard, qq::Grant grant) {
  ShardPrimaryOptions primary;
  primary.self = options.self;
  primary.shard = shard;
  primary.shards = options.shards;
  primary.streams = StreamsOf(options);
  primary.writer = options.writer;
  primary.writer.preferred_group = shard.value();  // spread over the groups
  primary.writer.holds_news = true;
  primary.reader_credit_bytes = options.reader_credit_bytes;
  primary.session_base = shard_sessions;
  primary.entry_bytes_max = options.entry_bytes_max;
  primary.small_entry_bytes = options.entry_bytes_max / 8;
  primary.commands_queued_max = options.commands_queued_max;
  primary.command_timeout = options.command_timeout;
  primary.messaging = options.messaging;
  primary.sweep = options.sweep;
  primary.takeovers = &takeovers;
  primary.pending = &pending;
  primary.clock = &clock.history();
  primary.others = others;
  primary.is_member = options.is_member;
  primary.reading_slot = own_replicas.slot;
  return std::make_unique<ShardPrimary>(std::move(primary), store, std::move(grant));
}

Region::Impl::Impl(RegionOptions o, core::Store* s, std::vector<qq::Grant> grants,
                   const std::vector<RelayEnd>& relay)
    : options(std::move(o)),
      store(s),
      takeovers(core::LoadTakeovers(*store)),
      trimmer(TrimmerOptionsOf(options, &takeovers), store),
      clock(options.self, options.shards, store) {
  CHECK(options.shards > 0 && grants.size() == options.shards, "one grant per shard", grants.size(),
        options.shards);
  const std::vector<StreamId> streams = StreamsOf(options);
  own_replicas.groups = grants[0].groups;
  trimmer.SetLeads(!options.is_member);
  for (uint16_t shard = 0; shard < options.shards; ++shard) {
    shards.push_back(NewShard(ShardId(shard), std::move(grants[shard])));
  }
  for (const StreamId stream : streams) {
    if (stream.incarnation() == options.self) continue;
    ReplayerOptions replayer;
    replayer.stream = stream;
    replayer.context = {options.self, options.shards, &takeovers, &pending};
    for (const RelayEnd& end : relay) {
      if (end.stream == stream) replayer.relay = end;
    }
    const auto replicas = options.replicas.find(stream.incarnation());
    if (replicas != options.replicas.end()) {
      replayer.replicas = replicas->second.InReadingOrder(stream.shard());
    }
    replayer.reader_credit_bytes = options.reader_credit_bytes;
    replayer.session_base = options.session_base;
    replayer.is_fed = options.is_member;
    followed.push_back(stream);
    replayers.push_back(std::make_unique<Replayer>(replayer, store));
    lacks_relay = lacks_relay || replayers.back()->lacks_relay();
  }
  std::vector<Replayer*> of_others;
  for (const auto& replayer : replayers) of_others.push_back(replayer.get());
  participant.emplace(options, store, &takeovers, std::move(of_others));
}

void Region::Impl::Start(Instant now, Outbox* out) {
  participant->Start(out);
  for (auto& shard : shards) shard->Tick(now, out);
  for (auto& replayer : replayers) replayer->Start(now, out);
  flush_at = now + options.flush_every;
}

Replayer* Region::Impl::ReplayerOf(StreamId stream) {
  const auto at = std::lower_bound(followed.begin(), followed.end(), stream);
  if (at == followed.end() || *at != stream) return nullptr;
  return replayers[static_cast<size_t>(at - followed.begin())].get();
}

void Region::Impl::GiveToShards(Instant now, std::vector<Execute> batch, Outbox* out) {
  if (!batch.empty()) ++stats.command_batches;
  for (Execute& one : batch) {
    ShardPrimary& shard = PrimaryOf(one.command);
    shard.Execute(now, one.ticket, std::move(one.command), out, one.start_by);
  }
}

// Gives the intents of what was just applied to their shards, and the trimmer its news.
void Region::Impl::HandOver(Outbox* out) {
  for (core::PendingIntent& intent : out->pending()) {
    CHECK(intent.shard.value() < shards.size(), "an applied intent is for a shard there is",
          intent.shard);
    shards[intent.shard.value()]->AddPending(std::move(intent));
  }
  out->pending().clear();
  for (const core::HomeChange& change : out->moved()) {
    for (auto& shard : shards) shard->Learned(change);
  }
  out->moved().clear();
  for (AppliedEntry& entry : out->applied()) {
    clock.SeeEntry(last_step, entry.stream.incarnation(), entry.written_at);
    trimmer.Applied(std::move(entry));
  }
  out->applied().clear();
  for (const core::Takeover& takeover : out->takeovers()) participant->Heard(takeover, out);
  out->takeovers().clear();
}

// ---- events

void Region::Impl::On(Instant now, QueueAnswer& event, Outbox* out) {
  const StreamId* stream = std::visit(
      [](const auto& answer) -> const StreamId* {
        if constexpr (requires { answer.stream; }) return &answer.stream;
        return nullptr;
      },
      event.answer);
  // A replica speaks for the streams of its own region only.
  if (stream == nullptr || stream->incarnation() != event.region) return;
  if (event.region == options.self) {
    const size_t shard = stream->shard().value();
    if (shard < shards.size()) {
      shards[shard]->Answer(now, event.replica, std::move(event.answer), out);
    }
    return;
  }
  auto* read = std::get_if<qq::ReadAnswer>(&event.answer);
  Replayer* replayer = read != nullptr ? ReplayerOf(*stream) : nullptr;
  if (replayer == nullptr) return;
  if (!takeovers.IsDead(event.region)) {
    return replayer->Answer(now, event.replica, std::move(*read), out);
  }
  shards[stream->shard().value()]->TailAnswer(now, *stream, event.replica, std::move(*read), out);
}

void Region::Impl::On(Instant now, qq::ReadNotSent& event, Outbox* out) {
  // A shard reads its own stream, and as an heir that of the dead.
  shards[event.stream.shard().value()]->ReadNotSent(now, event, out);
  if (Replayer* replayer = ReplayerOf(event.stream)) replayer->ReadNotSent(now, event, out);
}

void Region::Impl::On(Instant now, Execute& event, Outbox* out) {
  if (lacks_relay) return out->Refuse(event.ticket, core::Status::Unavailable(kLacksRelay));
  ShardPrimary& shard = PrimaryOf(event.command);
  if (shard.ready()) return batcher.Add(std::move(event));
  shard.Execute(now, event.ticket, std::move(event.command), out);  // refuses, and says why
}

void Region::Impl::On(Instant, Regrant& event, Outbox*) {
  for (auto& shard : shards) shard->Regrant(event.grant);
}

void Region::Impl::On(Instant, UseIds& event, Outbox*) {
  ids = event.ids;
  for (auto& shard : shards) shard->UseIds(event.ids);
}

void Region::Impl::On(Instant now, Promote& event, Outbox* out) {
  shards[event.shard.value()]->Promote(now, std::move(event.grant), out);
}

void Region::Impl::On(Instant, MayServe& event, Outbox*) {
  shards[event.shard.value()]->MayServe();
}

void Region::Impl::On(Instant now, Demote& event, Outbox* out) {
  std::unique_ptr<ShardPrimary>& shard = shards[event.shard.value()];
  shard->Stop("this node is no longer the primary", out);
  GiveToShards(now, batcher.TakeAll(), out);  // None may be left for a later term.
  shard_sessions += kSessionsPerShardPrimary;
  shard = NewShard(event.shard, {{}, own_replicas.groups});
  shard->UseIds(ids);
  shard->Tick(now, out);
  DecideWhoReports();
}

void Region::Impl::On(Instant now, ReadOwnStreamsAt& event, Outbox* out) {
  own_replicas = std::move(event);
  for (auto& shard : shards) {
    shard->ReadAt(now, RegionReplicas(own_replicas.groups), own_replicas.slot, out);
    HandOver(out);
  }
}

void Region::Impl::On(Instant, Relayed& event, Outbox*) {
  stats.bytes_replayed += event.run.body.size();
  Replayer* replayer = ReplayerOf(event.stream);
  CHECK(replayer != nullptr, "only streams of known regions are relayed", event.stream);
  replayer->Feed(std::move(event.run));
}

void Region::Impl::On(Instant, TrimOwnStream& event, Outbox*) {
  shards[event.shard.value()]->Trim(event.through);
  may_report = true;
  DecideWhoReports();
}

void Region::Impl::On(Instant, KeptElsewhere& event, Outbox*) {
  trimmer.SetKept(event.region, {options.self, event.shard}, event.through);
}

void Region::Impl::On(Instant now, ReplicasChanged& event, Outbox* out) {
  others.insert_or_assign(event.region, event.replicas);
  for (size_t i = 0; i < followed.size(); ++i) {
    if (followed[i].incarnation() != event.region) continue;
    replayers[i]->SetReplicas(now, event.replicas.InReadingOrder(followed[i].shard()), out);
    shards[followed[i].shard().value()]->SetTailReplicas(now, followed[i], event.replicas, out);
  }
}

void Region::Impl::On(Instant, RelayPersisted& event, Outbox*) {
  CHECK(event.token <= relay_tokens, "only what was appended is on disk", event.token,
        relay_tokens);
  relay_persisted = std::max(relay_persisted, event.token);
}

void Region::Impl::On(Instant now, RelayLoaded& event, Outbox* out) {
  Replayer* replayer = ReplayerOf(event.stream);
  CHECK(replayer != nullptr, "only followed streams are loaded", event.stream);
  replayer->Loaded(now, std::move(event.run), out);
}

void Region::Impl::On(Instant now, TakeoverStateKnown& event, Outbox* out) {
  participant->Known(now, event.state, out);
}

void Region::Impl::On(Instant now, RelayFetched& event, Outbox* out) {
  Replayer* replayer = ReplayerOf(event.stream);
  if (replayer != nullptr) replayer->Fetched(now, event.from, std::move(event.run), out);
}

void Region::Impl::On(Instant now, EndOfTurn& event, Outbox* out) {
  clock.SeeClock(now, event.wall);
  if (auto fault = clock.TakeNewFault()) out->Warn("clock_fault", std::move(*fault));
  // First what came from elsewhere, so that its intents are consumed in this very turn.
  ApplyReplayed(now, out);
  if (lacks_relay) {
    lacks_relay = std::any_of(replayers.begin(), replayers.end(),
                              [](const auto& replayer) { return replayer->lacks_relay(); });
  }
  participant->Advance(now, out);
  if (out->why_stop().has_value()) return;  // whoever is dead appends nothing more
  Announce(now, out);
  GiveToShards(now, batcher.TakeDue(now), out);
  if (takeovers.count() > 0) HoldTails(now, out);
  for (auto& shard : shards) {
    shard->EndOfTurn(now, event.wall, out);
    HandOver(out);
  }
  if (options.is_member) DecideWhoReports();
}

// All shards together: what is awaited may need entries of the others, and they share its syncs.
void Region::Impl::Announce(Instant now, Outbox* out) {
  // A primary on another node learns of its intents from the replica in its own zone.
  const bool nodes_wait = options.is_member && !AllReady() &&
                          std::ranges::any_of(shards, &ShardPrimary::HoldsNewsForShards);
  if (nodes_wait || (now >= announce_at && HoldsNews())) {
    announce_at = now + options.announce_every;
    On(now, qq::ReleaseNews{}, out);
  } else if (std::ranges::any_of(shards, &ShardPrimary::HoldsAwaitedNews)) {
    On(now, qq::ReleaseNews{.to_all = false}, out);
  }
}

void Region::Impl::On(Instant now, qq::ReleaseNews event, Outbox* out) {
  for (auto& shard : shards) shard->ReleaseNews(now, event, out);
  HandOver(out);
}

void Region::Impl::On(Instant now, RegionTick&, Outbox* out) {
  const auto due = [&](std::optional<Instant> deadline) {
    return deadline.has_value() && *deadline <= now;
  };
  for (auto& shard : shards) {
    if (due(shard->NextDeadline())) shard->Tick(now, out);
    HandOver(out);
  }
  for (auto& replayer : replayers) {
    if (due(replayer->NextDeadline())) replayer->Tick(now, relay_persisted, out);
    HandOver(out);
  }
  participant->Advance(now, out);
  FlushIfDue(now, out);
}

// ---- flushing and trimming

// The leader reports for a region with nodes. The first report lets other regions trim the entries
// of the snapshot that the region began with, which at first is on one disk. It therefore waits for
// a TrimOwnStream, which a Node sends only if two nodes have the rows or the region has one node.
// Later reports add only entries of the relay streams, so a leader that is alone may write them.
void Region::Impl::DecideWhoReports() {
  const bool is_leader = shards[0]->ready();
  if (is_leader && !may_report) may_report = store->Get(core::ReportKey(options.self)).has_value();
  trimmer.SetLeads(is_leader && may_report);
}

void Region::Impl::FlushIfDue(Instant now, Outbox* out) {
  if (flushing) return;
  if (!participant->wants_flush() && (!trimmer.dirty() || now < *flush_at)) return;
  for (const core::AwayRegion& one : trimmer.away()) {
    if (options.is_member && !shards[one.stream.shard().value()]->ready()) continue;
    trimmer.SetKept(one.region, one.stream,
                    shards[one.stream.shard().value()]->KeptThrough(one.region));
  }
  trimmer.Mark(now, FirstUnconsumed());
  flushing = true;
  participant->FlushBegins();
  out->Flush();
}

// nullopt: not known, for a shard does not serve yet.
std::optional<Trimmer::Unconsumed> Region::Impl::FirstUnconsumed() const {
  if (!AllReady() && !options.is_member) return std::nullopt;
  Trimmer::Unconsumed first;
  for (uint16_t index = 0; index < options.shards; ++index) {
    const auto& shard = shards[index];
    if (!shard->ready()) {
      core::AddUnconsumed(*store, options.self, ShardId(index), StreamsOf(options), &first);
      continue;
    }
    if (HOMEPORT_PLANTED("shard-forgotten") && shard == shards[0]) continue;
    shard->AddUnconsumed(&first);
  }
  return first;
}

void Region::Impl::On(Instant now, StoreFlushed& event, Outbox* out) {
  CHECK(flushing, "a flush is answered once");
  flushing = false;
  flush_at = now + options.flush_every;
  participant->Flushed(now, event.ok, out);
  if (!event.ok) return trimmer.FlushFailed();
  const std::vector<core::AwayRegion> away_before = trimmer.away();
  for (const Trimmer::Position& position : trimmer.Flushed()) {
    if (position.stream.incarnation() != options.self || options.is_member) {
      out->Release(position.stream, position.through);
    } else {
      shards[position.stream.shard().value()]->Trim(position.through);
    }
  }
  TellAway(away_before, out);
  if (!AllReady() && !options.is_member) return;
  KeepForAway(now, out);
  if (!shards[0]->ready()) return;
  if (std::optional<core::Report> report = trimmer.TakeReport()) {
    shards[0]->Report(std::move(*report));
  }
}

void Region::Impl::KeepForAway(Instant now, Outbox* out) {
  std::vector<std::vector<AwayIntents>> away(shards.size());
  for (const core::AwayRegion& one : trimmer.away()) {
    const Seq done = std::max(one.kept, trimmer.ConsumedBy(one.region, one.stream));
    away[one.stream.shard().value()].push_back({one.region, done});
  }
  for (size_t shard = 0; shard < shards.size(); ++shard) {
    if (shards[shard]->ready()) shards[shard]->SetAway(now, away[shard], out);
  }
}

// What an operator must know of the regions that own streams go on without.
void Region::Impl::TellAway(const std::vector<core::AwayRegion>& before, Outbox* out) {
  const auto same = [](const core::AwayRegion& a, const core::AwayRegion& b) {
    return a.region == b.region && a.stream == b.stream;
  };
  const auto missing_from = [&](const std::vector<core::AwayRegion>& all,
                                const core::AwayRegion& one) {
    return std::none_of(all.begin(), all.end(),
                        [&](const core::AwayRegion& other) { return same(one, other); });
  };
  for (const core::AwayRegion& one : trimmer.away()) {
    if (!missing_from(before, one)) continue;
    out->Warn("region_away",
              fmt::format("region={} stream={} since={}", one.region, one.stream, one.since));
  }
  for (const core::AwayRegion& one : before) {
    if (!missing_from(trimmer.away(), one)) continue;
    out->Tell("region_back", fmt::format("region={} stream={}", one.region, one.stream));
  }
}

// A message stands in its sender's stream, and its group's members in any other of that region.
void Region::Impl::HoldTails(Instant now, Outbox* out) {
  for (auto& shard : shards) shard->SettleTails(now, out);
  for (const core::Takeover& takeover : takeovers.all()) {
    for (const Incarnation dead : takeover.dead) {
      const bool held =
          std::ranges::any_of(shards, [&](const auto& shard) { return shard->HoldsTailsOf(dead); });
      for (auto& shard : shards) shard->HoldTailOf(dead, held);
    }
  }
}

std::vector<TailStatus> Region::Impl::Tails() const {
  const std::optional<Trimmer::Unconsumed> first = FirstUnconsumed();
  std::vector<TailStatus> tails;
  for (uint16_t shard = 0; shard < options.shards; ++shard) {
    std::optional<Seq> unconsumed;
    if (!first.has_value()) {
      unconsumed = Seq(0);
    } else if (const auto at = first->find({options.self, ShardId(shard)}); at != first->end()) {
      unconsumed = at->second;
    }
    for (const TailStatus& tail : shards[shard]->Tails(unconsumed)) tails.push_back(tail);
  }
  std::sort(tails.begin(), tails.end(),
            [](const TailStatus& a, const TailStatus& b) { return a.stream < b.stream; });
  return tails;
}

bool Region::Impl::AllReady() const {
  return std::all_of(shards.begin(), shards.end(),
                     [](const auto& shard) { return shard->ready(); });
}

// Then replaying waits for the shards to consume some. A shard that waits for a stream to be
// replayed must get it: what it wants was replayed before, so it is bounded, too.
bool Region::Impl::TooMuchPending() const {
  uint64_t bytes = 0;
  for (const auto& shard : shards) {
    if (shard->awaits()) return false;
    bytes += shard->pending_bytes();
  }
  return bytes > options.pending_bytes_max;
}

void Region::Impl::ApplyReplayed(Instant now, Outbox* out) {
  if (TooMuchPending()) return;
  uint64_t bytes = 0;
  size_t idle = 0;  // streams in a row that had nothing
  while (idle < replayers.size() && bytes < kReplayBytesPerTurn) {
    Replayer& replayer = *replayers[next_replayer];
    next_replayer = (next_replayer + 1) % replayers.size();
    const uint64_t done = replayer.ApplySome(now, relay_persisted, kReplayBytesPerStream, out);
    idle = done == 0 ? idle + 1 : 0;
    bytes += done;
    HandOver(out);
  }
}

// Whether an EndOfTurn has something to do that no event will come for.
bool Region::Impl::More() const {
  for (const auto& shard : shards) {
    if (shard->more()) return true;
  }
  if (TooMuchPending()) return false;
  return std::any_of(replayers.begin(), replayers.end(),
                     [&](const auto& replayer) { return replayer->more(relay_persisted); });
}

// ---- Region

Region::Region(RegionOptions options, core::Store* store, std::vector<qq::Grant> grants,
               std::vector<RelayEnd> relay)
    : impl_(std::make_unique<Impl>(std::move(options), store, std::move(grants), relay)) {}

Region::~Region() = default;

void Region::Step(Instant now, RegionEvent event, std::vector<RegionEffect>* effects) {
  if (impl_->stopped) {
    if (auto* execute = std::get_if<Execute>(&event)) {
      effects->push_back(
          Done{execute->ticket,
               {core::Status::Unavailable("the region is stopping"), {}, {}, false, {}}});
    }
    return;
  }
  Take(now, event, effects);
}

void Region::Step(Instant now, MemberEvent event, std::vector<RegionEffect>* effects) {
  if (!impl_->stopped) Take(now, event, effects);
}

template <class Event>
void Region::Take(Instant now, Event& event, std::vector<RegionEffect>* effects) {
  impl_->last_step = now;
  const size_t effects_before = effects->size();
  Outbox out(effects, &impl_->stats, &impl_->relay_tokens);
  if (!impl_->started) {
    impl_->started = true;
    impl_->Start(now, &out);
    impl_->HandOver(&out);
  }
  std::visit([&](auto& e) { impl_->On(now, e, &out); }, event);
  impl_->HandOver(&out);
  for (const RegionEffect& effect : std::span(*effects).subspan(effects_before)) {
    if (const auto* done = std::get_if<Done>(&effect)) impl_->batcher.Answered(now, done->ticket);
  }
  if (!out.why_stop().has_value()) return;
  impl_->stopped = true;
  impl_->GiveToShards(now, impl_->batcher.TakeAll(), &out);  // to be refused
  for (auto& shard : impl_->shards) shard->Stop(*out.why_stop(), &out);
}

std::optional<Instant> Region::NextDeadline() const {
  if (impl_->stopped) return std::nullopt;
  if (!impl_->started || impl_->More()) return impl_->last_step;
  std::optional<Instant> first;
  const auto add = [&](std::optional<Instant> deadline) {
    if (deadline.has_value() && (!first.has_value() || *deadline < *first)) first = deadline;
  };
  for (const auto& shard : impl_->shards) add(shard->NextDeadline());
  for (const auto& replayer : impl_->replayers) add(replayer->NextDeadline());
  add(impl_->participant->NextDeadline());
  add(impl_->batcher.NextDeadline());
  if (impl_->HoldsNews()) add(std::max(impl_->announce_at, impl_->last_step));
  if (!impl_->flushing && impl_->participant->wants_flush()) return impl_->last_step;
  if (!impl_->flushing && impl_->trimmer.dirty()) add(impl_->flush_at);
  return first;
}

bool Region::ready() const {
  return impl_->AllReady() && !impl_->lacks_relay &&
         std::none_of(impl_->replayers.begin(), impl_->replayers.end(),
                      [](const auto& r) { return r->needs_bootstrap(); });
}

RegionStatus Region::Status() const {
  RegionStatus status;
  for (const auto& shard : impl_->shards) {
    status.shards.push_back(shard->Status());
    status.streams.push_back(shard->Lag());
    if (!impl_->lacks_relay) continue;
    status.shards.back().ready = false;
    status.shards.back().why_not = kLacksRelay;
  }
  for (const Execute& one : impl_->batcher.waiting()) {
    const ShardId shard = core::ShardOfCommand(one.command, impl_->options.shards);
    ++status.shards[shard.value()].commands_queued;
  }
  for (const auto& replayer : impl_->replayers) status.streams.push_back(replayer->Lag());
  std::sort(status.streams.begin(), status.streams.end(),
            [](const StreamLag& a, const StreamLag& b) { return a.stream < b.stream; });
  for (StreamLag& lag : status.streams) lag.trimmed = impl_->trimmer.trimmed(lag.stream);
  for (const core::AwayRegion& one : impl_->trimmer.away()) {
    status.away.push_back({one.region, one.stream, impl_->trimmer.Lost(one)});
  }
  status.clock_fault = impl_->clock.fault();
  status.retention_delay = impl_->clock.DelayOf(impl_->options.messaging.device_gone_after);
  status.takeover = impl_->participant->Status();
  for (const Incarnation region : impl_->options.regions) {
    if (region == impl_->options.self) continue;
    if (impl_->takeovers.HeirOf(region) != impl_->options.self) continue;
    const bool ready = std::all_of(impl_->shards.begin(), impl_->shards.end(),
                                   [&](const auto& shard) { return shard->Plays(region); });
    status.takeover.roles.push_back({region, ready});
  }
  if (impl_->takeovers.count() > 0) status.takeover.tails = impl_->Tails();
  return status;
}

ShardRole Region::RoleOf(ShardId shard) const {
  return impl_->shards[shard.value()]->Role();
}

Seq Region::AppliedOf(StreamId stream) const {
  const Replayer* replayer = impl_->ReplayerOf(stream);
  return replayer != nullptr ? replayer->applied()
                             : impl_->shards[stream.shard().value()]->applied();
}

uint64_t Region::WaitingBytesOf(StreamId stream) const {
  return impl_->ReplayerOf(stream)->waiting_bytes();
}

Seq Region::KeptThrough(ShardId shard, Incarnation away) const {
  return impl_->shards[shard.value()]->KeptThrough(away);
}

bool Region::lacks_relay() const {
  return impl_->lacks_relay;
}

const core::Takeovers& Region::takeovers() const {
  return impl_->takeovers;
}

const RegionStats& Region::stats() const {
  return impl_->stats;
}

}  // namespace homeport::replicator
