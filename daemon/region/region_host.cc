#include "daemon/region/region_host.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <future>
#include <utility>
#include <vector>

#include "core/check.h"
#include "core/config/advertised.h"
#include "core/config/membership.h"
#include "core/format.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/io/socket_address.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "daemon/region/host_loop.h"
#include "daemon/upkeep/memory_plan.h"
#include "router/directory/region_states.h"
#include "router/front/client_listener.h"
#include "router/gateway/dead_regions.h"
#include "router/wire/client_peers.h"
#include "router/wire/sealed_identity.h"
#include "router/wire/wire.h"

namespace homeport::router {

using core::Duration;
using core::Incarnation;
using core::Instant;
using core::Result;
using core::Status;
using core::SteadyNow;

namespace {

// Replies that wait for a client to read them. What is over that is dropped, and answered when it
// is asked for again.
constexpr uint64_t kClientQueueBytesMax = 4 << 20;  // pages of a sync have up to 1 MiB
constexpr uint64_t kFrontQueueBytesMax = 64 << 20;  // it has the replies of many clients
constexpr uint64_t kRelayLoadBytes = 1 << 20;
constexpr uint64_t kBusyWindowBytes = 4 << 20;  // of a writer's 32 MiB
constexpr Duration kStopLookedAtEvery = std::chrono::milliseconds(50);
constexpr Duration kPublishEvery = std::chrono::seconds(1);
// The region chooses when commits are announced: its writers add no wait of their own.
constexpr Duration kAnnounceAfter = std::chrono::microseconds(0);

// Not the rows that each message has for itself.
bool IsReadAgain(std::string_view key) {
  const core::Table table = core::TableOf(key);
  if (table == core::Table::kInbox) return core::IsInboxEndKey(key);
  return table != core::Table::kRemembered && !core::IsIntentKey(key);
}

// Each message looks for a block of its sender among the contacts of its recipient.
bool IsMostlyAbsent(std::string_view key) {
  return core::TableOf(key) == core::Table::kContact;
}

// Each message's id is looked for at both homes, and a client counts its ids up from somewhere.
std::string_view RunOf(std::string_view key) {
  constexpr size_t kCountedBytes = 4;
  if (core::TableOf(key) != core::Table::kRemembered) return {};
  return key.substr(0, key.size() - kCountedBytes);
}

// Each wait for news and each sync scans the end of its user's inbox.
std::string_view InboxOf(std::string_view key) {
  constexpr size_t kOwnerBytes = 11;  // shard, table, user
  const bool is_in_one = key.size() > kOwnerBytes && core::TableOf(key) == core::Table::kInbox;
  return is_in_one ? key.substr(0, kOwnerBytes) : std::string_view();
}

core::BufferedStoreOptions BufferOptionsOf(const MemoryPlan& memory, core::RocksStore* store,
                                           core::BackgroundJob* writer) {
  return {.rows_read_max = memory.cached_rows,
          .rows_read_bytes_max = memory.cached_row_bytes,
          .is_read_again = IsReadAgain,
          .is_put_once = core::IsIntentKey,
          .run_of = RunOf,
          .scanned_again_of = InboxOf,
          .background = writer,
          .write_layer = std::bind_front(&core::RocksStore::WriteLayer, store),
          .is_mostly_absent = IsMostlyAbsent};
}

// Whether some shard's writer has so much under way that mending had better wait.
bool AppendsAreBusy(const replicator::RegionStatus& status) {
  return std::any_of(status.shards.begin(), status.shards.end(), [](const auto& shard) {
    return shard.writer.window_bytes > kBusyWindowBytes;
  });
}

}  // namespace

replicator::RegionOptions RegionOptionsOf(const core::ClusterConfig& config, Incarnation self) {
  replicator::RegionOptions options;
  options.self = self;
  options.shards = config.shards;
  for (const core::RegionConfig& region : config.regions) {
    options.regions.push_back(region.incarnation);
    options.replicas[region.incarnation] = replicator::RegionReplicas(ConfiguredGroups(region));
  }
  for (const core::RegionConfig& gone : config.removed) {
    if (!core::WasAbandoned(gone)) options.regions.push_back(gone.incarnation);
  }
  options.session_base = core::RandomBits() >> 1;  // sessions count up from here
  options.flush_every = std::chrono::seconds(config.flush_seconds);
  options.linger_max = std::chrono::milliseconds(config.linger_ms);
  options.messaging = config.messaging;
  options.messaging.accounts_cached_max = MemoryPlanOf(config).accounts_per_shard;
  options.writer.announce_after = kAnnounceAfter;
  options.retention_bytes = config.retention_bytes;
  options.retention_time = std::chrono::hours(config.retention_hours);
  return options;
}

HostLoop::HostLoop(core::Context& context, HostParts parts)
    : config_(std::move(parts.config)),
      self_(*config_.FindRegion(parts.region)),
      metrics_(registry_, config_, self_),
      wakeup_(std::move(parts.wakeup)),
      directory_(std::move(parts.directory)),
      rows_(directory_.store.get(),
            BufferOptionsOf(MemoryPlanOf(config_), directory_.store.get(), &row_writer_)),
      flusher_(directory_.store.get(),
               [this](double seconds, bool ok) {
                 metrics_.ObserveFlush(seconds, ok);
                 flush_end_ = ok ? FlushEnd::kOk : FlushEnd::kFailed;
                 wakeup_->Wake();
               }),
      digester_(directory_.store.get(), [this] { wakeup_->Wake(); }),
      lender_(directory_.store.get(), directory_.dir + "/snapshots", [this] { wakeup_->Wake(); }),
      groups_(&self_),
      fence_(std::move(parts.fence)),
      takeovers_(std::move(parts.takeovers)),
      takeovers_known_(core::LoadTakeovers(rows_).count()),
      ids_(context, &config_, self_.incarnation, directory_.ids),
      fetcher_(context, &config_, self_.incarnation),
      watch_(config_, self_.incarnation, started_),
      queues_(&config_, self_.incarnation),
      known_elsewhere_(self_.incarnation, self_.name),
      front_key_(core::SealingKeyOf(config_)) {}

GatewayOptions HostLoop::OptionsOfGateway() const {
  GatewayOptions options;
  options.config = config_;
  options.region = self_.name;
  options.tokens = core::ProcessSecurity().tokens;
  options.queues_requests = config_.overload_control;
  options.pid = static_cast<uint32_t>(::getpid());
  return options;
}

Status HostLoop::Listen(core::Context& context, uint64_t message_bytes_max) {
  RETURN_IF_ERROR(CheckProcessSecurity(config_));
  const auto is_proven = std::bind_front(IsProvenBySecret, security_, front_key_);
  ASSIGN_OR_RETURN(clients_, ListenForClients(self_.ListenGateway(), message_bytes_max, is_proven));
  RETURN_IF_ERROR(queues_.Connect(context, directory_.keeper_grant.groups));
  RETURN_IF_ERROR(StartFront(context));
  WaitForAll();
  ASSIGN_OR_RETURN(http_, core::HttpServer::Start(
                              self_.ListenHttp(), registry_, [this] { return pulse_.Healthy(); },
                              [this] { return pulse_.Ready(); },
                              [this] { metrics_.SetLoopStuck(!pulse_.WhyStuck().empty()); }));
  core::LogInfo("region_started", {{"region", self_.name},
                                   {"cluster", config_.cluster},
                                   {"incarnation", std::to_string(self_.incarnation.value())},
                                   {"shards", std::to_string(config_.shards)},
                                   {"gateway", clients_->endpoint()},
                                   {"http", http_->address()},
                                   {"api", api()},
                                   {"dir", directory_.dir},
                                   {"relay_bytes", std::to_string(RelayBytes())}});
  return {};
}

Status HostLoop::StartFront(core::Context& context) {
  if (self_.ListenApi().empty()) return {};
  HttpFrontOptions options;
  options.config = config_;
  options.region = self_.name;
  options.address = self_.ListenApi();
  options.gateway = clients_->endpoint();
  options.registry = registry_;
  options.why_gateway_is_silent = [this] { return pulse_.WhyStuck(); };
  ASSIGN_OR_RETURN(front_, HttpFront::Start(context, std::move(options)));
  return {};
}

void HostLoop::WaitForAll() {
  poller_.Add(clients_->pollable());
  poller_.AddFd(wakeup_->fd());
  for (const auto& fd : {fence_->fd(), takeovers_->fd()}) {
    if (fd) poller_.AddFd(*fd);
  }
  fetcher_.KeepAddingTo(&poller_);
  queues_.AddTo(&poller_);
}

// ---- the loop

Status HostLoop::Run(const std::atomic<bool>& stop) {
  pulse_.Turned(SteadyNow());
  loop_->Step(SteadyNow(), replicator::UseIds{directory_.ids});
  while (why_stop_.ok() && !(stop && MayEnd(SteadyNow()))) {
    const Instant now = SteadyNow();
    Turn(now);
    const Instant end = SteadyNow();
    metrics_.ObserveTurn(end - now);
    busy_ += end - now;
    last_work_ = end - now - last_reading_;
    pulse_.Turned(end);
    if (end >= next_publish_) Publish(end);
    if (why_stop_.ok()) Wait();
  }
  loop_->Step(SteadyNow(), quorum_queue::ReleaseNews{});
  loop_->CarryOut();
  DrainRows();  // the flusher's last act takes it to the disk
  pulse_.Tell({false, why_stop_.ok() ? "stopping" : why_stop_.message()});
  if (!why_stop_.ok()) {
    core::LogError("region_must_stop", {{"region", self_.name}, {"why", why_stop_.message()}});
  }
  return why_stop_;
}

void HostLoop::Turn(Instant now) {
  wakeup_->Drain();
  BeginTurn(now);
  TakeFromRelay(now);
  TakeFlushed(now);
  TakeDigests(now);
  SendSnapshots();
  TakeKeeperNews(now);
  TakeNeighbourNews(now);
  TakeTakeoverNews(now);
  if (const auto ids = ids_.Turn(now)) loop_->Step(now, replicator::UseIds{*ids});
  ReceiveAnswers(now);
  ReceiveRequests(now);
  StartRequests(now);
  loop_->EndTurn(now);
  if (!store_refuses_) BeginDigests();
  SendReplies();
}

void HostLoop::Wait() {
  const Instant now = SteadyNow();
  Instant until = std::min(
      {now + kStopLookedAtEvery, next_publish_, queues_.NextDeadline(), loop_->NextDeadline()});
  for (const auto& due : {NextWakeUp(), takeovers_->NextDeadline(), fetcher_.NextDeadline()}) {
    if (due) until = std::min(until, *due);
  }
  if (const auto wait = fence_->Wait()) until = std::min(until, now + *wait);
  const auto wait = std::chrono::ceil<std::chrono::microseconds>(until - now).count();
  poller_.Wait(std::max<int64_t>(0, wait));
}

bool HostLoop::AdmitsNode(const std::string& region, const char* what) const {
  const core::CallerPtr& caller = clients_->caller();
  if (caller == nullptr) return true;
  const std::optional<core::PeerIdentity>& identity = caller->identity;
  const bool is_admitted = identity ? identity->role == core::Role::kNode &&
                                          (region.empty() || identity->region == region)
                                    : !security_.requires_tls();
  if (!is_admitted) {
    security_.Refuse(core::Refusal::kForbidden, *caller, what, "this needs a node's certificate");
  }
  return is_admitted;
}

// So that other threads see what this one does. False when the disk cannot take it now.
bool HostLoop::DrainRows() {
  const Status drained = drained_ = rows_.Drain();
  if (drained.ok() != store_refuses_) return drained.ok();
  store_refuses_ = !drained.ok();
  flusher_.SetFull(store_refuses_);
  if (store_refuses_) core::LogWarn("store_refuses_rows", {{"why", drained.message()}});
  return drained.ok();
}

void HostLoop::BeginDigests() {
  if (digests_wanted_.empty() || !DrainRows()) return;
  for (const GatewayOutput::Digest& wanted : digests_wanted_) digester_.Add(wanted);
  digests_wanted_.clear();
}

void HostLoop::Order(KeeperOrder order) {
  std::visit([this](auto& one) { keeper_->Order(std::move(one)); }, order);
}

void HostLoop::ReceiveAnswers(Instant now) {
  queues_.Receive([&](replicator::QueueAnswer answer) {
    watch_.Heard(now, answer.region, answer.replica);
    loop_->Step(now, std::move(answer));
  });
}

void HostLoop::ReadRelayLog(const GatewayOutput::RelayRead& wanted) {
  relay_askers_.emplace_back(wanted.ticket);
  directory_.relay->Load(wanted.stream, wanted.from, kRelayLoadBytes);
}

void HostLoop::TakeFromRelay(Instant now) {
  if (directory_.relay == nullptr) return;
  for (replicator::RelayLoad& load : directory_.relay->TakeLoaded()) {
    const std::optional<replicator::Ticket> asker = relay_askers_.front();
    relay_askers_.pop_front();
    if (asker && load.run.ok()) {
      loop_->gateway().OnRelayRead(now, *asker, RelayAnswerOf(load.stream, *load.run),
                                   loop_->output());
    } else if (load.run.ok()) {
      loop_->Step(now, replicator::RelayLoaded{load.stream, std::move(*load.run)});
    } else if (why_stop_.ok()) {
      why_stop_ = load.run.status();
    }
  }
  const uint64_t persisted = directory_.relay->TakePersisted();
  if (persisted == relay_persisted_) return;
  relay_persisted_ = persisted;
  loop_->Step(now, replicator::RelayPersisted{persisted});
}

void HostLoop::TakeFlushed(Instant now) {
  const FlushEnd end = flush_end_.exchange(FlushEnd::kNone);
  if (end == FlushEnd::kNone) return;
  loop_->Step(now, replicator::StoreFlushed{end == FlushEnd::kOk});
}

void HostLoop::TakeDigests(Instant now) {
  for (ShardDigester::Digested& digested : digester_.Take()) {
    loop_->gateway().OnDigest(now, digested.ticket, std::move(digested.tables), loop_->output());
  }
}

// What a region cannot take now it asks for again.
void HostLoop::SendSnapshots() {
  for (SnapshotLender::Reply& reply : lender_.Take()) {
    clients_->Send(reply.peer, {core::SharedBytes(std::move(reply.bytes))}, kClientQueueBytesMax);
  }
}

// ---- groups of the queue

void HostLoop::TakeKeeperNews(Instant now) {
  if (!keeper_has_news_.exchange(false)) return;
  for (quorum_queue::KeeperNews& news : keeper_->TakeNews()) {
    std::visit([&](auto& one) { Take(now, one); }, news);
  }
}

void HostLoop::Take(Instant now, quorum_queue::OrderDone& news) {
  loop_->gateway().OnOrderDone(now, news, loop_->output());
}

void HostLoop::TakeNeighbourNews(Instant now) {
  auto changed = queues_.FindChanged(now);
  for (const RegionReport& report : queues_.TakeReports()) {
    known_elsewhere_.Take(report);
    ++neighbour_reports_;
  }
  for (const auto& [uin, is_nobody] : queues_.TakeWords()) {
    loop_->gateway().OnWord(now, uin, is_nobody, loop_->output());
  }
  for (replicator::ReplicasChanged& one : changed) loop_->Step(now, std::move(one));
}

void HostLoop::StopIfKnownElsewhere(const replicator::RegionStatus& confirmed) {
  const Status found = known_elsewhere_.Check(confirmed);
  if (found.ok()) return;
  // The next start would not find it out: it writes on until it has as much as the others.
  const Status marked = MarkRegionOver(found.message());
  core::LogError("region_is_over", {{"region", self_.name},
                                    {"why", found.message()},
                                    {"marked", marked.ok() ? "yes" : marked.message()}});
  why_stop_ = Status::Unavailable(found.message());
}

// How a takeover ended, by its heir: the operator's command may have ended before, and there may be
// no operator. Who ordered it writes under the same id, and knows better what is missing: it has
// asked everybody. One that was committed while the heir was down has none.
void HostLoop::KeepRecordOf(Instant now, const core::TakeoverState& state) {
  const core::Takeovers& committed = state.committed;
  const uint32_t before = std::exchange(takeovers_known_, committed.count());
  if (committed.count() <= before || state.attempt.has_value()) return;
  const core::Takeover& last = committed.all().back();
  if (last.heir != self_.incarnation || !loop_->IsLeader()) return;
  core::JournalRecord record;
  record.id = takeovers_->order();
  record.kind = "failover";
  record.what = fmt::format("{} --to {}", NamesOf(config_, last.dead), self_.name);
  record.by = takeovers_->begun_by();
  record.program = "homeportd";
  record.region = last.dead.front();
  record.state = core::JournalState::kDone;
  record.lines = JournalLinesOf(config_, last);
  if (record.by == kNobody) {
    record.counts.push_back({"missing", MissingAfter(last, loop_->Status())});
  }
  loop_->gateway().KeepRecord(now, record, loop_->output());
  DrainRows();
  const auto count = [this, committed, record]() mutable {
    record.counts.push_back(
        {"users", CountInherited(*directory_.store, config_.shards, committed)});
    return std::move(record);
  };
  records_.push_back(std::async(std::launch::async, count));
}

void HostLoop::KeepCounted(Instant now) {
  while (!records_.empty() && records_.front().wait_for(Duration(0)) == std::future_status::ready) {
    loop_->gateway().KeepRecord(now, records_.front().get(), loop_->output());
    records_.pop_front();
  }
}

void HostLoop::TakeTakeoverNews(Instant now) {
  const auto missing = [this](core::Incarnation of) { return MissingOf(of, loop_->Status()); };
  if (auto state = takeovers_->Turn(now, rows_, missing, loop_->IsLeader())) {
    KeepRecordOf(now, *state);
    SeeTakeovers(now, std::move(*state));
  }
  if (auto refusal = takeovers_->TakeRefusal())
    loop_->gateway().KeepRecord(now, *refusal, loop_->output());
  KeepCounted(now);
  for (replicator::RelayFetched& fetched : fetcher_.Take(now)) loop_->Step(now, std::move(fetched));
}

// ---- effects

void HostLoop::Carry(replicator::RegionEffect& effect) {
  std::visit([this](auto& one) { Do(one); }, effect);
}

void HostLoop::Do(replicator::SendToQueue& effect) {
  if (queues_.Send(effect)) return;
  // Others are asked again anyway; a reader may wait for what another replica has.
  const auto* read = std::get_if<quorum_queue::Read>(&effect.request);
  if (read != nullptr)
    loop_->Step(SteadyNow(), quorum_queue::ReadNotSent{read->stream, read->session});
}
void HostLoop::Do(replicator::RelayAppend& effect) {
  directory_.relay->Append(effect.token, effect.stream, std::move(effect.run));
}
void HostLoop::Do(replicator::LoadRelay& effect) {
  relay_askers_.emplace_back();
  directory_.relay->Load(effect.stream, effect.from, kRelayLoadBytes);
}
void HostLoop::Do(replicator::FlushStore&) {
  queues_.Flush(SteadyNow());  // what is to be sent must not wait for DrainRows
  if (DrainRows()) return flusher_.Flush();
  metrics_.ObserveFlush(0, false);
  flush_end_ = FlushEnd::kFailed;
  wakeup_->Wake();
}
void HostLoop::Do(replicator::ReleaseRelay& effect) {
  directory_.relay->Release(effect.stream, effect.through);
}
void HostLoop::Do(replicator::AnswerTakeover& effect) {
  takeovers_->Tell({effect.attempt, false, std::move(effect.positions)});
}
void HostLoop::Do(replicator::ConfirmTakeover& effect) {
  takeovers_->Tell({effect.attempt, true, {}});
}
void HostLoop::Do(replicator::FetchRelay& effect) {
  fetcher_.Ask(SteadyNow(), effect);
}
void HostLoop::Do(replicator::Done& effect) {
  if (effect.result.status.ok()) ++acknowledged_;
}
void HostLoop::Do(replicator::News& effect) {
  const Incarnation from = effect.stream.incarnation();
  if (from != self_.incarnation && effect.written_at.count() > 0) {
    metrics_.ObserveReplication(from, core::WallNow() - effect.written_at);
  }
}
void HostLoop::Do(replicator::MustStop& effect) {
  if (why_stop_.ok()) why_stop_ = Status::Unavailable(effect.why);
}
void HostLoop::Do(replicator::Note& effect) {
  metrics_.CountNote(effect.kind);
  watch_.Noted(SteadyNow(), effect);
  if (effect.kind == "store_full") flusher_.SetFull(true);
  if (effect.kind == "store_ok") flusher_.SetFull(false);
}

bool HostLoop::SendToClient(ClientPeer peer, core::SharedBytes bytes) {
  const uint64_t bytes_max = IsFront(front_key_, peer) ? kFrontQueueBytesMax : kClientQueueBytesMax;
  return clients_->Send(PeerIdOf(peer), {std::move(bytes)}, bytes_max);
}

void HostLoop::SendReplies() {
  loop_->SendReplies();
  clients_->Flush();
  GatewayOutput& output = *loop_->output();
  for (GatewayOutput::Audit& audit : output.audits) security_.Record(std::move(audit.record));
  output.audits.clear();
  for (const Duration latency : output.command_latencies) metrics_.ObserveCommand(latency);
  output.command_latencies.clear();
}

// Of all its shards, by what is applied.
uint64_t HostLoop::HighestId() const {
  uint64_t highest = 0;
  for (uint16_t shard = 0; shard < config_.shards; ++shard) {
    const core::StreamId stream(self_.incarnation, core::ShardId(shard));
    highest = std::max(highest, core::ReadNumber(rows_, core::IdsThroughKey(stream)));
  }
  return highest;
}

// ---- what others may know

HostConditions HostLoop::Conditions() const {
  return {drained_.ok() ? flusher_.failure() : drained_, fence_->AcceptsWrites(),
          directory_.relay != nullptr && directory_.relay->stalled()};
}

void HostLoop::Publish(Instant now) {
  next_publish_ = now + kPublishEvery;
  // The streams hold every acknowledged write, so the next start replays what the store lacks.
  if (const Status store = flusher_.failure(); store.code() == core::Code::kCorrupt) {
    why_stop_ = Status::Io("the row store must be opened again: " + store.message());
  }
  if (store_refuses_) DrainRows();
  BeginDigests();  // the disk may have room again
  RegionFigures figures;
  figures.now = now;
  figures.started = started_;
  figures.wall = core::WallNow();
  figures.status = loop_->Status();
  loop_->SetExpiryClock(figures.wall, figures.status);
  compactor_.Look(figures.wall);
  EndAtCuts(core::LoadTakeovers(rows_), figures.now, &figures.status);
  figures.ready = IsReady(figures.status);
  figures.problems = Problems(figures.status);
  figures.accepts_writes = !StopsWrites(figures.problems);
  figures.lease_left = fence_->lease_left();
  figures.region = &Stats();
  figures.gateway = &loop_->gateway().stats();
  figures.commands_waiting = loop_->gateway().commands_waiting();
  figures.long_polls = loop_->gateway().long_polls();
  figures.acknowledged = acknowledged_;
  figures.replies_dropped = clients_->dropped();
  figures.connections_malformed = clients_->malformed();
  figures.queue_sends_dropped = queues_.sends_dropped();
  figures.queue_malformed = queues_.malformed();
  figures.relay_bytes = RelayBytes();
  figures.users = census_.Poll(now);
  figures.compaction_debt_bytes = directory_.store->CompactionDebtBytes();
  if (const auto free = core::DiskFreeBytes(directory_.dir); free.ok()) {
    figures.disk_free_bytes = *free;
  }
  RegionReport nodes;
  loop_->AddNodes(&nodes);
  figures.nodes = std::move(nodes.nodes);
  figures.problems.insert(figures.problems.end(), nodes.problems.begin(), nodes.problems.end());
  metrics_.Update(figures);
  keeper_->SetForeground(AppendsAreBusy(figures.status));
  watch_.Look(now, figures.status);
  groups_.Look(figures.status, keeper_->Status());
  const uint64_t highest_id = HighestId();
  if (loop_->IsLeader()) ids_.Look(now, highest_id);
  loop_->Step(now, replicator::UseIds{ids_.Above(highest_id)});
  pulse_.Tell(
      Look(now, figures.status, ReadinessOf(figures.ready, figures.status, figures.problems)));
}

Result<const core::RegionConfig*> PrepareConfig(RegionHostOptions* options) {
  options->config =
      core::WithAdvertisedHosts(std::move(options->config), core::AddressOfThisMachine());
  if (const core::RegionConfig* region = options->config.FindRegion(options->region)) return region;
  std::string known;
  for (const core::RegionConfig& one : options->config.regions) {
    known += (known.empty() ? "" : ", ") + one.name;
  }
  return Status::BadRequest(fmt::format("{} has no region {}; it has {}", options->config.file,
                                        Quoted(options->region), known));
}

}  // namespace homeport::router
