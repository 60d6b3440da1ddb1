#include "replicator/tests/world.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/check.h"
#include "core/format.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/entries/intents.h"
#include "core/messaging/failover/restate.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/sync.h"
#include "quorum_queue/protocol/codec.h"
#include "replicator/tests/trace.h"

namespace homeport::replicator {

namespace qq = quorum_queue;

namespace {

constexpr core::Duration kLocalDelayMax = std::chrono::microseconds(800);
constexpr core::Duration kSyncMax = milliseconds(3);
constexpr core::Duration kRetryAfter = milliseconds(150);
// A client waits so long for a process that stands still.
constexpr core::Duration kAnswerMax = milliseconds(800);
constexpr core::WallMs kWallAtStart = std::chrono::hours(24 * 365);
const core::CommandResult kBroken{
    core::Status::Unavailable("the connection broke"), {}, {}, false, {}};

}  // namespace

World::World(WorldOptions options, const MakeDriver& make_driver)
    : options_(std::move(options)),
      random_(options_.seed),
      witness_(options_.shards, &takeovers_, &violations_) {
  for (size_t i = 0; i < options_.regions; ++i) AddNode();
  for (size_t i = 0; make_driver && i < options_.regions; ++i)
    nodes_[i].driver = make_driver(this, i);
  for (size_t i = 0; i < options_.regions; ++i) StartRegion(i);
}

void World::AddNode() {
  const size_t at = nodes_.size();
  epochs_.push_back(0);
  Node& node = nodes_.emplace_back();
  for (uint64_t r = 0; r < 3 * options_.groups; ++r) {
    node.replicas.push_back(std::make_unique<SimReplica>(core::DiskId(100 * (at + 1) + r)));
  }
  node.replica_life.resize(node.replicas.size());
  node.sync_under_way.resize(node.replicas.size());
  std::vector<uint32_t> ids;
  const size_t groups = options_.groups_at_start == 0 ? options_.groups : options_.groups_at_start;
  for (uint32_t id = 1; id <= groups; ++id) ids.push_back(id);
  GrantGroups(at, ids, 0);
}

size_t World::AddRegion() {
  AddNode();
  nodes_.back().counts = false;
  ++options_.regions;
  return nodes_.size() - 1;
}

// ---- time

uint64_t World::Random(uint64_t below) {
  return random_() % below;
}

void World::At(core::Duration after, std::function<void()> what) {
  events_.emplace(std::pair(now_ + after, next_event_++), std::move(what));
}

// One event or timer, if any is due by `until`.
bool World::StepOnce(Instant until) {
  std::optional<Instant> first;
  size_t due = 0;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (nodes_[i].region == nullptr || nodes_[i].paused) continue;
    if (!nodes_[i].deadline.has_value()) nodes_[i].deadline = nodes_[i].region->NextDeadline();
    const std::optional<Instant> deadline = *nodes_[i].deadline;
    if (!deadline.has_value()) continue;
    // A turn takes time, or a region with more to do would stop the clock.
    const Instant at = std::max(*deadline, now_ + std::chrono::microseconds(20));
    if (!first.has_value() || at < *first) {
      first = at;
      due = i;
    }
  }
  if (!events_.empty() && (!first.has_value() || events_.begin()->first.first <= *first)) {
    auto event = events_.extract(events_.begin());
    if (event.key().first > until) {
      events_.insert(std::move(event));
      return false;
    }
    now_ = event.key().first;
    event.mapped()();
    return true;
  }
  if (!first.has_value() || *first > until) return false;
  now_ = *first;
  StepRegion(due, RegionTick{});
  return true;
}

void World::RunFor(core::Duration duration) {
  const Instant until = now_ + duration;
  while (StepOnce(until)) {
  }
  now_ = until;
}

bool World::RunUntil(const std::function<bool()>& condition, core::Duration limit) {
  const Instant until = now_ + limit;
  for (uint64_t n = 0; !condition(); ++n) {
    if (!StepOnce(until)) return condition();
  }
  return true;
}

bool World::RunToRest(core::Duration limit) {
  const Instant until = now_ + limit;
  while (!AtRest()) {
    if (now_ >= until) return false;
    RunFor(milliseconds(20));
  }
  return true;
}

// ---- regions

void World::StartRegion(size_t at) {
  Node& node = nodes_[at];
  ++node.life;
  node.known = options_.regions;
  node.counts = true;
  node.deadline.reset();
  node.turn_under_way = false;
  node.relay_sync_under_way = false;
  RegionOptions options = options_.region;
  options.self = incarnation(at);
  options.shards = options_.shards;
  options.messaging.pack_entries = at % 2 == 0;  // each reads both
  options.session_base = random_() >> 8;
  options.regions.clear();
  options.replicas.clear();
  for (size_t i = 0; i < options_.regions; ++i) {
    options.regions.push_back(incarnation(i));
    options.replicas[incarnation(i)] = ReplicasOf(i);
  }
  if (node.driver != nullptr) {
    node.is_driven = true;
    return node.driver->Start(options);
  }
  std::vector<qq::Grant> grants;
  for (uint16_t shard = 0; shard < options_.shards; ++shard) grants.push_back(NextGrant(at));
  core::Store* rows = &node.store;
  if (options_.buffered_bytes > 0) {
    core::BufferedStoreOptions buffer;
    buffer.bytes_max = options_.buffered_bytes;
    buffer.is_put_once = core::IsIntentKey;
    node.rows = std::make_unique<core::BufferedStore>(&node.store, buffer);
    rows = node.rows.get();
  }
  node.region =
      std::make_unique<Region>(std::move(options), rows, std::move(grants), RelayEnds(node));
}

const core::StoreView& World::rows(size_t region) const {
  const Node& node = nodes_[region];
  if (node.is_driven) return node.driver->rows();
  if (node.rows != nullptr) return *node.rows;
  return node.store;
}
FullableStore& World::store(size_t region) {
  Node& node = nodes_[region];
  if (node.rows != nullptr) static_cast<void>(node.rows->Drain());  // unless the disk is full
  return node.store;
}

qq::Grant World::NextGrant(size_t at) {
  return {qq::MakeEpoch(++epochs_[at], random_()), nodes_[at].groups};
}

void World::GrantGroups(size_t region, const std::vector<uint32_t>& ids, uint32_t draining) {
  Node& node = nodes_[region];
  node.groups.clear();
  for (const uint32_t id : ids) {
    qq::Group& group = node.groups.emplace_back();
    group.id = qq::GroupId(id);
    group.state = id == draining ? qq::GroupState::kDraining : qq::GroupState::kActive;
    for (size_t slot = 0; slot < 3; ++slot) {
      group.disks[slot] = node.replicas[3 * (id - 1) + slot]->disk();
    }
  }
}

void World::SetGroups(size_t region, const std::vector<uint32_t>& ids, uint32_t draining) {
  GrantGroups(region, ids, draining);
  for (size_t at = 0; at < nodes_.size(); ++at) {
    if (at == region && nodes_[at].driver != nullptr) {
      nodes_[at].driver->SetGroups(nodes_[at].groups);
    } else if (at == region) {
      StepRegion(at, Regrant{NextGrant(at)});
    } else {
      StepRegion(at, ReplicasChanged{incarnation(region), ReplicasOf(region)});
    }
  }
}

void World::StepRegion(size_t at, RegionEvent event) {
  Node& node = nodes_[at];
  if (node.closer != nullptr) {
    if (auto* answer = std::get_if<QueueAnswer>(&event))
      node.closer->Answer(now_, std::move(*answer));
    return;
  }
  if (!Runs(at)) return;
  if (node.is_driven) return node.driver->Tell(event);
  if (node.paused) {
    node.waiting.push_back(std::move(event));
    return;
  }
  std::vector<RegionEffect> effects;
  node.region->Step(now_, std::move(event), &effects);
  node.deadline.reset();
  EndTurnSoon(at);
  Carry(at, std::move(effects));
}

void World::Deliver(size_t at, uint64_t process, RegionEvent event) {
  if (process >= RegionDriver::kFirstProcess) {
    nodes_[at].driver->Deliver(process, std::move(event));
  } else if (nodes_[at].life == process) {
    StepRegion(at, std::move(event));
  }
}

void World::CarryFor(size_t at, uint64_t process, const FullableStore& store, RegionEffect effect) {
  if (auto* send = std::get_if<SendToQueue>(&effect)) {
    const auto* news = std::get_if<qq::Append>(&send->request);
    if (news != nullptr && news->stream.shard().value() < options_.shards) {
      CheckTrim(at, store, news->stream, news->trimmed);
      TraceAppend(now_, *news);
    }
    SendToReplica(at, process, std::move(*send));
  } else if (const auto* fetch = std::get_if<FetchRelay>(&effect)) {
    AskRelay(at, process, *fetch);
  } else {
    std::vector<RegionEffect> effects;
    effects.push_back(std::move(effect));
    Carry(at, std::move(effects));
  }
}

void World::Finish(size_t at, Ticket ticket, const core::CommandResult& result) {
  if (nodes_[at].attempts.contains(ticket)) Carry(at, {Done{ticket, result}});
}

void World::EndTurnSoon(size_t at) {
  if (nodes_[at].turn_under_way) return;
  nodes_[at].turn_under_way = true;
  At(std::chrono::microseconds(Random(500)), [this, at, life = nodes_[at].life] {
    Node& node = nodes_[at];
    if (node.life != life) return;
    node.turn_under_way = false;
    if (node.paused) return;  // it ends when the process goes on
    std::vector<RegionEffect> turn;
    node.region->Step(now_, EndOfTurn{WallOf(at)}, &turn);
    node.deadline.reset();
    Carry(at, std::move(turn));
  });
}

core::WallMs World::WallOf(size_t region) const {
  return kWallAtStart + nodes_[region].clock_off +
         std::chrono::duration_cast<core::WallMs>(now_.time_since_epoch());
}

void World::Pause(size_t at, core::Duration duration) {
  Node& node = nodes_[at];
  if (!Answers(at) || node.is_driven) return;
  node.paused = true;
  for (const auto& [ticket, attempt] : node.attempts) {
    if (!attempt.inside) GiveUpSoon(at, ticket);
  }
  At(duration, [this, at, life = node.life] {
    if (nodes_[at].life == life) GoOn(at);
  });
}

void World::GoOn(size_t at) {
  Node& node = nodes_[at];
  if (!std::exchange(node.paused, false)) return;
  EndTurnSoon(at);
  for (RegionEvent& event : std::exchange(node.waiting, {})) StepRegion(at, std::move(event));
}

// The client asks again, or somebody else; the region may still carry out what it was asked.
void World::GiveUpSoon(size_t at, Ticket ticket) {
  At(kAnswerMax, [this, at, ticket, life = nodes_[at].life] {
    Node& node = nodes_[at];
    const auto attempt = node.attempts.find(ticket);
    if (node.life != life || !node.paused || attempt == node.attempts.end()) return;
    std::exchange(attempt->second.on_done, [](const core::CommandResult&) {})(kBroken);
  });
}

void World::Carry(size_t at, std::vector<RegionEffect> effects) {
  for (RegionEffect& effect : effects) {
    Node& node = nodes_[at];
    if (auto* send = std::get_if<SendToQueue>(&effect)) {
      if (auto* news = std::get_if<qq::Append>(&send->request)) {
        if (options_.plant == PlantedBug::kTrimsOneTooFar && news->trimmed > Seq(0)) {
          news->trimmed = std::min(news->trimmed + 1, news->committed);
        }
        CheckTrim(at, node.store, news->stream, news->trimmed);
        TraceAppend(now_, *news);
      }
      SendToReplica(at, node.life, std::move(*send));
    } else if (auto* append = std::get_if<RelayAppend>(&effect)) {
      CHECK(!append->run.empty(), "only entries go to the relay log", append->stream);
      Witnessed(append->stream, append->run);
      node.relay_unsynced.push_back(std::move(*append));
      SyncRelaySoon(at);
    } else if (auto* load = std::get_if<LoadRelay>(&effect)) {
      At(options_.relay_load, [this, at, life = node.life, what = *load] {
        if (nodes_[at].life != life) return;
        StepRegion(at, RelayLoaded{what.stream, LoadFrom(nodes_[at], what)});
      });
    } else if (std::holds_alternative<FlushStore>(effect)) {
      FlushStoreSoon(at);
    } else if (auto* release = std::get_if<ReleaseRelay>(&effect)) {
      CheckTrim(at, node.store, release->stream, release->through);
      auto& runs = node.relay[release->stream];
      // Whole runs, as whole segments on a disk.
      while (!runs.empty() && runs.begin()->second.last() <= release->through) {
        runs.erase(runs.begin());
      }
    } else if (auto* done = std::get_if<Done>(&effect)) {
      const auto attempt = node.attempts.extract(done->ticket);
      CHECK(!attempt.empty(), "each command is answered once", done->ticket);
      if (done->result.message != core::MessageId()) acknowledged_by_[done->result.message] = at;
      witness_.SeeAnswer(attempt.mapped().command, done->result);
      attempt.mapped().on_done(done->result);
    } else if (auto* news = std::get_if<News>(&effect)) {
      node.news.push_back(std::move(*news));
      if (on_news_) on_news_(at, node.news.back());
    } else if (auto* stop = std::get_if<MustStop>(&effect)) {
      stops_.push_back(stop->why);
      At(milliseconds(10), [this, at, life = node.life] {
        if (nodes_[at].life != life) return;
        if (IsDead(at)) {
          Kill(at);
        } else {
          RestartRegion(at);
        }
      });
    } else if (auto* fetch = std::get_if<FetchRelay>(&effect)) {
      AskRelay(at, node.life, *fetch);
    } else if (std::holds_alternative<AnswerTakeover>(effect) ||
               std::holds_alternative<ConfirmTakeover>(effect)) {
      clerk_(at, effect);
    } else if (auto* note = std::get_if<Note>(&effect)) {
      notes_.insert(note->kind);
      if (note->kind == "takeover_known" &&
          options_.plant == PlantedBug::kTakeoverCursorOneTooFar) {
        MoveTakeoverCursors(at);
      }
      if (given_up_.contains(at) || IsDead(at)) continue;
      if (note->kind == "needs_bootstrap" || note->kind == "held_nowhere") {
        violations_.push_back(fmt::format("region {}: {} {}", at, note->kind, note->detail));
      }
      if (note->kind == "region_away" && given_up_.empty()) {
        violations_.push_back(fmt::format("region {} gave up a live one: {}", at, note->detail));
      }
    }
  }
}

void World::SetTakeovers(core::Takeovers takeovers) {
  if (takeovers.count() > takeovers_.count()) TraceTakeover(now_, takeovers.all().back());
  takeovers_ = std::move(takeovers);
}

void World::MoveTakeoverCursors(size_t at) {
  core::WriteBatch batch;
  const core::Takeovers known = core::LoadTakeovers(rows(at));
  for (const core::Takeover& takeover : known.all()) {
    for (const core::Cut& cut : takeover.cuts) {
      std::string key = core::ReconciledKey(cut.stream);
      if (core::ReadNumber(rows(at), key) != 0) continue;
      batch.Put(std::move(key), core::EncodeNumber(cut.last.value() + 1));
    }
  }
  Node& node = nodes_[at];
  core::Store* store = &node.store;
  if (node.rows != nullptr) store = node.rows.get();
  CHECK(store->Write(batch).ok(), "a planted bug is planted", at);
}

void World::RestartRegion(size_t at) {
  if (!Runs(at)) return;
  const auto attempts = StopRegion(at);
  StartRegion(at);
  for (const auto& [ticket, attempt] : attempts) attempt.on_done(kBroken);
}

void World::Kill(size_t at) {
  if (!Runs(at)) return;
  const auto attempts = StopRegion(at);
  for (size_t r = 0; r < replicas(); ++r) CrashReplica(at, r);
  for (const auto& [ticket, attempt] : attempts) attempt.on_done(kBroken);
}

std::map<Ticket, World::Attempt> World::StopRegion(size_t at) {
  Node& node = nodes_[at];
  if (std::exchange(node.is_driven, false)) node.store = node.driver->Stop();
  node.region.reset();
  node.rows.reset();
  node.paused = false;
  node.waiting.clear();
  ++node.life;
  // What the disk kept of the relay log, in order; the store only has what was on that disk before.
  size_t kept = Random(node.relay_unsynced.size() + 1);
  for (; kept > 0; --kept) {
    KeepInRelay(&node, node.relay_unsynced.front());
    node.relay_unsynced.pop_front();
  }
  node.relay_unsynced.clear();
  node.store.Crash(Random(node.store.unflushed() + 1));
  std::erase_if(node.attempts, [](const auto& attempt) { return attempt.second.inside; });
  return std::exchange(node.attempts, {});
}

// ---- network

bool World::Lost(size_t a, size_t b) {
  if (cuts_.contains({std::min(a, b), std::max(a, b)})) return true;
  return chaos_ && Chance(options_.drop_per_mille);
}

core::Duration World::Delay(size_t a, size_t b) {
  const core::Duration max = a == b ? kLocalDelayMax : options_.wan_delay_max;
  return core::Duration(Random(static_cast<uint64_t>(max.count())) + 1);
}

// What cannot be reached answers nothing, which its asker's driver says in time.
void World::AskRelay(size_t from, uint64_t process, const FetchRelay& fetch) {
  const size_t to = fetch.at.value() - 1u;
  const bool lost = Lost(from, to);
  At(lost ? milliseconds(300) : Delay(from, to), [=, this] {
    const auto respond = [=, this, has_responded = std::make_shared<bool>()](qq::EntryRun run) {
      if (std::exchange(*has_responded, true)) return;
      const RelayFetched answer{fetch.stream, fetch.from, std::move(run)};
      At(Delay(to, from), [=, this] { Deliver(from, process, answer); });
    };
    if (lost || !Answers(to)) return respond({});
    if (!nodes_[to].is_driven) return respond(LoadFrom(nodes_[to], {fetch.stream, fetch.from}));
    nodes_[to].driver->LookUp(fetch.stream, fetch.from, respond);
    At(seconds(3), [respond] { respond({}); });  // RelayFetcher waits as long.
  });
}

void World::GiveOutTail(size_t region) {
  Node& node = nodes_[region];
  CHECK(IsDead(region) && !Runs(region), "only who is dead has a tail", region);
  if (node.closer != nullptr) return;
  for (size_t r = 0; r < replicas(); ++r) StartReplica(region, r);
  std::vector<qq::Grant> grants;
  for (uint16_t shard = 0; shard < options_.shards; ++shard) grants.push_back(NextGrant(region));
  node.closer =
      std::make_unique<StreamCloser>(incarnation(region), std::move(grants), RestateTrimmed(region),
                                     [this, region](SendToQueue send) {
                                       SendToReplica(region, nodes_[region].life, std::move(send));
                                     });
  TickCloser(region);
}

// As router/trimmed_tail.h, but of the store as the crash has left it.
StreamCloser::Entries World::RestateTrimmed(size_t at) const {
  const core::Takeover& death = *takeovers_.DeathOf(incarnation(at));
  StreamCloser::Entries entries;
  for (const auto& replica : nodes_[at].replicas) {
    for (const auto& held : replica->Status().streams) {
      if (held.stream.shard().value() >= shards()) continue;  // It is a relay stream.
      if (held.trimmed <= death.CutOf(held.stream) || entries.contains(held.stream)) continue;
      const auto append = [&](std::string entry) {
        entries[held.stream].push_back(std::move(entry));
        return core::Status();
      };
      for (const core::Restated part : core::kRestatedInOrder) {
        const core::Status said =
            core::Restate(nodes_[at].store, shards(), held.stream, death, part, WallOf(at), append);
        CHECK(said.ok(), "nothing is refused", said);
      }
    }
  }
  return entries;
}

void World::TickCloser(size_t at) {
  nodes_[at].closer->Tick(now_);
  At(milliseconds(20), [this, at] { TickCloser(at); });
}

// All that is given out, in order to its end.
bool World::TailsAreRead(const RegionStatus& heir) const {
  for (const TailStatus& tail : heir.takeover.tails) {
    const auto& closer = nodes_[tail.stream.incarnation().value() - 1u].closer;
    if (closer == nullptr) continue;
    if (!closer->done() || tail.reconciled < closer->ends().at(tail.stream)) return false;
  }
  return true;
}

core::Duration World::InOrder(const Link& link, core::Duration delay) {
  if (!options_.keeps_order) return delay;
  Instant& last = last_arrivals_[link];
  last = std::max(now_ + delay, last + core::Duration(1));
  return last - now_;
}

void World::SendToReplica(size_t from, uint64_t process, SendToQueue send) {
  const size_t to = send.region.value() - 1u;
  const auto* read = std::get_if<qq::Read>(&send.request);
  if (read != nullptr && !nodes_[to].replicas[send.replica]->up()) {
    // As a connection that has ended tells.
    const qq::ReadNotSent unsent{read->stream, read->session};
    At(core::Duration(0), [this, from, process, unsent] { Deliver(from, process, unsent); });
    return;
  }
  if (Lost(from, to)) return;
  const qq::ReplicaPeer peer(from << 32 | process);
  const uint64_t life = nodes_[to].replica_life[send.replica];
  const core::Duration delay = InOrder({peer.value(), to, send.replica, true}, Delay(from, to));
  At(delay, [this, to, peer, life, what = std::move(send)]() mutable {
    SimReplica& replica = *nodes_[to].replicas[what.replica];
    if (!replica.up() || nodes_[to].replica_life[what.replica] != life) return;
    SendAnswers(to, what.replica, replica.Receive(now_, peer, std::move(what.request)));
    SyncSoon(to, what.replica);
  });
}

void World::SendAnswers(size_t region, size_t replica, std::vector<SimReplica::Out> out) {
  for (SimReplica::Out& one : out) {
    const size_t to = one.peer.value() >> 32;
    const uint64_t life = one.peer.value() & UINT32_MAX;
    if (Lost(region, to)) continue;
    const auto delay = InOrder({one.peer.value(), region, replica, false}, Delay(region, to));
    At(delay, [this, to, life, region, replica, answer = std::move(one.answer)] {
      Deliver(to, life, QueueAnswer{incarnation(region), static_cast<uint8_t>(replica), answer});
    });
  }
}

void World::SyncSoon(size_t region, size_t replica) {
  Node& node = nodes_[region];
  if (node.sync_under_way[replica] || !node.replicas[replica]->HasUnsynced()) return;
  node.sync_under_way[replica] = true;
  At(core::Duration(Random(static_cast<uint64_t>(kSyncMax.count()))),
     [this, region, replica, life = node.replica_life[replica]] {
       Node& there = nodes_[region];
       if (there.replica_life[replica] != life || !there.replicas[replica]->up()) return;
       there.sync_under_way[replica] = false;
       SendAnswers(region, replica, there.replicas[replica]->Sync(now_));
       SyncSoon(region, replica);
     });
}

void World::CrashReplica(size_t region, size_t replica) {
  Node& node = nodes_[region];
  if (!node.replicas[replica]->up()) return;
  ++node.replica_life[replica];
  node.sync_under_way[replica] = false;
  node.replicas[replica]->Crash(Random(3));
}

void World::StartReplica(size_t region, size_t replica) {
  SimReplica& sim = *nodes_[region].replicas[replica];
  if (!sim.up()) sim.Start();
}

// ---- flushing and trimming

void World::FlushStoreSoon(size_t at) {
  const auto max = static_cast<uint64_t>(options_.store_flush_max.count());
  const bool drained = nodes_[at].rows == nullptr || nodes_[at].rows->Drain().ok();
  const uint64_t written = nodes_[at].store.written();
  At(core::Duration(Random(max) + 1), [this, at, drained, written, life = nodes_[at].life] {
    Node& node = nodes_[at];
    if (node.life != life) return;
    const bool ok = drained && !node.store.full;
    if (ok && options_.plant != PlantedBug::kFlushesNothing) node.store.FlushThrough(written);
    StepRegion(at, StoreFlushed{ok});
  });
}

void World::Witnessed(StreamId stream, const qq::EntryRun& run) {
  std::string_view rest = run.body.view();
  Seq seq = run.first;
  for (const uint32_t size : run.sizes) {
    const std::string_view payload = rest.substr(0, size);
    for (const core::EntryIntent& one : core::IntentsOfEntry(stream, seq, payload)) {
      intents_[stream][{seq, one.intent.index}] = {one.region, one.intent.shard};
      witness_.SeeIntent(one.intent);
    }
    witness_.SeeEntry(stream, payload);
    rest.remove_prefix(size);
    ++seq;
  }
}

// ---- relay log

void World::KeepInRelay(Node* node, const RelayAppend& append) {
  node->relay[append.stream].insert_or_assign(append.run.first, append.run);
}

void World::FlushRelay(size_t at) {
  Node& node = nodes_[at];
  if (node.relay_unsynced.empty()) return;
  for (const RelayAppend& append : node.relay_unsynced) KeepInRelay(&node, append);
  const uint64_t token = node.relay_unsynced.back().token;
  node.relay_unsynced.clear();
  StepRegion(at, RelayPersisted{token});
}

void World::SyncRelaySoon(size_t at) {
  Node& node = nodes_[at];
  if (node.relay_sync_under_way) return;
  node.relay_sync_under_way = true;
  At(core::Duration(Random(static_cast<uint64_t>(kSyncMax.count()))), [this, at, life = node.life] {
    if (nodes_[at].life != life) return;
    nodes_[at].relay_sync_under_way = false;
    FlushRelay(at);
  });
}

std::vector<RelayEnd> World::RelayEnds(const Node& node) const {
  std::vector<RelayEnd> ends;
  for (const auto& [stream, runs] : node.relay) {
    Seq end(0);
    for (const auto& [first, run] : runs) end = std::max(end, run.last());
    ends.push_back({stream, end});
  }
  return ends;
}

qq::EntryRun World::LoadFrom(const Node& node, const LoadRelay& load) const {
  const auto stream = node.relay.find(load.stream);
  if (stream == node.relay.end()) return {};
  for (const auto& [first, run] : stream->second) {
    if (load.from >= first && load.from <= run.last()) {
      return qq::SliceRun(run, load.from, run.last() - load.from + 1);
    }
  }
  return {};
}

// ---- commands

void World::Try(size_t at, core::Command command, OnDone on_done) {
  if (!Runs(at)) {
    core::CommandResult refused;
    refused.status = core::Status::Unavailable("the region is down");
    return on_done(refused);
  }
  if (door_ && !nodes_[at].paused) {
    if (core::Status closed = door_(at, command); !closed.ok()) {
      return on_done({std::move(closed), {}, {}, false, {}});
    }
  }
  const Ticket ticket(++next_ticket_);
  nodes_[at].attempts[ticket] = {command, std::move(on_done)};
  if (nodes_[at].is_driven) return nodes_[at].driver->Try(ticket, command);
  if (nodes_[at].paused) GiveUpSoon(at, ticket);
  StepRegion(at, Execute{ticket, std::move(command)});
}

void World::TryInside(size_t at, core::Command command, OnDone on_done) {
  CHECK(Runs(at), "what is inside runs with its region", at);
  const Ticket ticket(++next_ticket_);
  nodes_[at].attempts[ticket] = {command, std::move(on_done), true};
  StepRegion(at, Execute{ticket, std::move(command)});
}

void World::Do(size_t at, core::Command command, OnDone on_done) {
  Try(at, command, [this, at, command, on_done](const core::CommandResult& result) {
    const core::Code code = result.status.code();
    if (code == core::Code::kMoved) {
      TraceRetry(now_, at, result.status);
      const size_t home = result.status.home().value() - 1u;
      At(Delay(at, home), [this, home, command, on_done] { Do(home, command, on_done); });
      return;
    }
    if (code != core::Code::kNoQuorum && code != core::Code::kUnavailable &&
        code != core::Code::kOverloaded) {
      on_done(result);
      return;
    }
    TraceRetry(now_, at, result.status);
    At(kRetryAfter, [this, at, command, on_done] {
      Do(Answers(at) ? at : Random(nodes_.size()), command, on_done);
    });
  });
}

core::CommandResult World::Must(size_t at, core::Command command) {
  std::optional<core::CommandResult> result;
  Do(at, std::move(command), [&](const core::CommandResult& r) { result = r; });
  CHECK(RunUntil([&] { return result.has_value(); }, seconds(120)), "a command is answered");
  return *result;
}

core::Uin World::MustCreate(size_t at, core::AccountKind kind, const std::string& name) {
  const core::Uin uin = Must(at, core::NewUin{}).uin;
  const core::CommandResult created = Must(at, core::CreateAccount{uin, kind, name});
  CHECK(created.status.ok(), "a fresh account is created", created.status);
  return uin;
}

// ---- faults

void World::SetCut(size_t a, size_t b, bool cut) {
  const std::pair link(std::min(a, b), std::max(a, b));
  if (cut) {
    cuts_.insert(link);
  } else {
    cuts_.erase(link);
  }
}

void World::StopChaos() {
  chaos_ = false;
  cuts_.clear();
  for (size_t i = 0; i < nodes_.size(); ++i) {
    nodes_[i].store.full = false;
    nodes_[i].clock_off = core::WallMs(0);
    GoOn(i);
    if (nodes_[i].driver != nullptr) nodes_[i].driver->Heal();
    if (!Runs(i) && (IsDead(i) || !HasLived(i))) continue;
    for (size_t r = 0; r < nodes_[i].replicas.size(); ++r) StartReplica(i, r);
    if (!Runs(i)) StartRegion(i);
  }
}

// ---- state

std::vector<size_t> World::ServingRegions(core::Uin uin) const {
  std::vector<size_t> serving;
  for (size_t at = 0; at < nodes_.size(); ++at) {
    if (!Answers(at) || IsDead(at) || !nodes_[at].region->ready()) continue;
    const core::HomeOf home = core::FindHome(rows(at), options_.shards, uin);
    if (home.known && home.adopted && home.home == incarnation(at)) serving.push_back(at);
  }
  return serving;
}

bool World::AllReady() const {
  return std::all_of(nodes_.begin(), nodes_.end(), [](const Node& node) {
    return node.region != nullptr && node.region->ready();
  });
}

bool World::IsInTail(core::MessageId message) const {
  const auto by = acknowledged_by_.find(message);
  if (by == acknowledged_by_.end() || !IsDead(by->second)) return false;
  return !GivesOutTail(by->second) && witness_.IsInTail(message);
}

std::vector<RegionStatus> World::StatusesOf(size_t at) const {
  if (!Runs(at)) return {};
  if (nodes_[at].is_driven) return nodes_[at].driver->Statuses();
  return {nodes_[at].region->Status()};
}

bool World::AtRest() const {
  std::map<StreamId, Seq> ends;
  std::vector<RegionStatus> all;
  for (size_t home = 0; home < nodes_.size(); ++home) {
    if (IsDead(home)) {
      for (uint16_t shard = 0; shard < options_.shards; ++shard) {
        const StreamId stream(incarnation(home), ShardId(shard));
        ends[stream] = takeovers_.CutOf(stream);
      }
      continue;
    }
    std::vector<RegionStatus> statuses = StatusesOf(home);
    if (statuses.empty()) return false;
    for (RegionStatus& status : statuses) {
      for (const ShardStatus& shard : status.shards) {
        if (!shard.ready || shard.commands_queued > 0 || shard.intents_pending > 0) return false;
        if (shard.writer.next != shard.applied + 1) return false;
        ends[{incarnation(home), shard.shard}] = shard.applied;
      }
      all.push_back(std::move(status));
    }
  }
  for (const RegionStatus& status : all) {
    if (status.takeover.known != takeovers_.count()) return false;
    for (const RoleStatus& role : status.takeover.roles) {
      if (!role.ready) return false;
    }
    if (!TailsAreRead(status)) return false;
    for (const StreamLag& lag : status.streams) {
      if (lag.applied != ends[lag.stream]) return false;
    }
  }
  return true;
}

std::vector<core::SyncMessage> Inbox(World& world, size_t region, core::Uin user) {
  std::vector<core::SyncMessage> messages;
  std::string snapshot;
  for (bool more = true; more;) {
    const auto page =
        core::ReadSync(world.rows(region), {world.shards(), {}}, user, {}, snapshot, {});
    CHECK(page.ok(), "an inbox can be read", page.status());
    messages.insert(messages.end(), page->messages.begin(), page->messages.end());
    snapshot = page->snapshot;
    more = page->more;
  }
  return messages;
}

std::string DigestDifference(World& world) {
  size_t first_region = 0;
  while (world.IsDead(first_region)) ++first_region;
  for (uint16_t shard = 0; shard < world.shards(); ++shard) {
    const auto first = core::DigestShard(world.rows(first_region), ShardId(shard));
    for (size_t region = first_region + 1; region < world.regions(); ++region) {
      if (world.IsDead(region)) continue;
      const auto other = core::DigestShard(world.rows(region), ShardId(shard));
      for (size_t i = 0; i < first.size(); ++i) {
        if (first[i].rows == other[i].rows && first[i].digest == other[i].digest) continue;
        return "table " + first[i].table + " of shard " + std::to_string(shard) + ": " +
               std::to_string(first[i].rows) + " rows in region " + std::to_string(first_region) +
               ", " + std::to_string(other[i].rows) + " in region " + std::to_string(region);
      }
    }
  }
  return "";
}

}  // namespace homeport::replicator
