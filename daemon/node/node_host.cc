#include "daemon/node/node_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/io/directories.h"
#include "core/io/log.h"
#include "core/tls/tls.h"
#include "daemon/node/node_keeper.h"
#include "daemon/node/node_links.h"
#include "daemon/node/registrar.h"
#include "daemon/region/host_loop.h"
#include "daemon/upkeep/memory_plan.h"
#include "replicator/node/node.h"
#include "replicator/relay_streams/deadlines.h"
#include "router/nodes/dispatcher.h"
#include "router/nodes/responder.h"
#include "router/wire/client_peers.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::Instant;
using core::Result;
using core::ShardId;
using core::SharedBytes;
using core::Status;
using replicator::RegionRecord;
using namespace std::chrono_literals;

namespace {

// A heartbeat describes every shard, and a forwarded request has a header.
constexpr uint64_t kNodeMessageBytesMax = 4 << 20;
constexpr uint64_t kNodeQueueBytesMax = 128 << 20;
constexpr char kImportedMark[] = "/IMPORTED";
constexpr core::Duration kStoreTimeout = 1s;
constexpr core::Duration kStoodStillAfter = 2s;
constexpr core::Duration kHandOverWithin = 2s;
// After the handover, requests in flight finish and clients hear that they should move.
constexpr core::Duration kLinger = 200ms;
constexpr core::Duration kCompareEvery = 100ms;

replicator::NodeOptions NodeOptionsOf(const core::ClusterConfig& config,
                                      const core::RegionConfig& region, const NodeHostOptions& host,
                                      const replicator::RelayLog* relay) {
  replicator::NodeOptions options;
  options.region = RegionOptionsOf(config, region.incarnation);
  options.number = NodeNumber(host.node.number);
  options.copy = host.directory->copy();
  const auto in_zone =
      std::ranges::find(region.replicas, host.node.zone, &core::ReplicaConfig::zone);
  options.slot =
      (in_zone != region.replicas.end() ? in_zone - region.replicas.begin() : host.node.number) % 3;
  options.is_new = host.is_new;
  options.election.placement = region.placement;
  options.replica_log_bytes_max = config.replica_log_bytes_max;
  if (relay != nullptr) options.local_log = relay->ends_at_open();
  return options;
}

// Returns whether a restarted node would act differently on the two records.
bool DiffersOnDisk(const RegionRecord& a, const RegionRecord& b) {
  return a.nodes != b.nodes || a.grants.groups != b.grants.groups || a.over != b.over ||
         a.blocked_zone != b.blocked_zone;
}

class NodeHost final : public HostLoop {
 public:
  NodeHost(core::Context& context, HostParts parts, const NodeHostOptions& options,
           std::unique_ptr<RecordStore> store)
      : HostLoop(context, std::move(parts)),
        context_(context),
        number_(options.node.number),
        node_directory_(options.directory),
        headers_(config_, self_.incarnation),
        node_(NodeOptionsOf(config_, self_, options, directory_.relay.get()), &rows_,
              options.record),
        dispatcher_({.self = number_}, &config_,
                    [this](ShardId shard) { return WhyNoPrimary(shard); }),
        responder_(number_, config_.shards, &node_, &gateway_, &output_),
        links_(headers_, number_),
        registrar_(context, config_, self_, std::move(store), [this] { wakeup_->Wake(); }),
        own_peer_(ClientPeerOf(NewSealedId(front_key_, SealedRole::kOperator, core::RandomBits()))
                      .value_or(ClientPeer())) {}
  ~NodeHost() override { keeper_.reset(); }  // Its threads use the registrar.

  Status Start() {
    const auto on_news = [this] {
      keeper_has_news_ = true;
      wakeup_->Wake();
    };
    const auto published = [this](const RegionRecord& record) { registrar_.Publish(record); };
    auto keeper = std::make_unique<NodeKeeper>(
        context_, NodeKeeper::Options{&config_, &self_, registry_, on_news, published});
    node_keeper_ = keeper.get();
    keeper_ = std::move(keeper);
    RETURN_IF_ERROR(Listen(context_, kNodeMessageBytesMax));
    poller_.Add(links_.pollable());
    FollowRecord();
    return {};
  }

 private:
  // ---- The protocol machine.
  void Step(Instant now, replicator::RegionEvent event) override;
  void StepNode(Instant now, replicator::NodeEvent event);
  void SeeTakeovers(Instant now, core::TakeoverState state) override {
    StepNode(now, replicator::FailoverView{std::move(state), takeovers_->last_attempt()});
  }
  std::optional<Instant> NextDeadline() const override { return node_.NextDeadline(); }
  replicator::RegionStatus RegionStatus() const override { return node_.Status(); }
  const replicator::RegionStats& Stats() const override { return node_.stats(); }
  // The Responder lets only the requests of this node's shards through.
  bool AdmitsAll() const override { return node_.HasAllRows(); }
  bool IsReady(const replicator::RegionStatus& status) const override {
    return node_.HasAllRows() &&
           std::ranges::all_of(status.shards, &replicator::ShardStatus::ready) &&
           std::ranges::none_of(status.streams,
                                [](const auto& stream) { return stream.begins_at.has_value(); });
  }
  bool IsLeader() const override { return node_.PrimaryOf(ShardId(0)).node == number_; }
  Status HasRoom() const override { return node_.AcceptsWrites(); }

  // ---- The loop.
  void BeginTurn(Instant now) override;
  void Receive(Instant now, const core::PeerId& from, core::Frames* frames) override;
  void Route(Instant now) override;
  std::optional<Instant> NextWakeUp() const override {
    return replicator::Earlier(responder_.NextDeadline(), links_.NextDeadline());
  }
  core::Health Look(Instant now, const replicator::RegionStatus& status,
                    core::Health ready) override;
  bool MayEnd(Instant now) override;

  // ---- Rare events.
  void Take(Instant, quorum_queue::Regrouped&) override {}  // The record tells every node.
  void ReadRelay(Instant now, const GatewayOutput::RelayRead& wanted) override {
    StepNode(now, replicator::LookUpRelayed{wanted.ticket, wanted.stream, wanted.from});
  }
  bool MayLend(std::string_view request) override;
  void CheckMayGoOn(Instant now) override;
  Status MarkRegionOver(const std::string& why) override;
  void AddNodes(HelloAnswer* hello) const override;
  void AddNodes(RegionReport* report) const override;

  core::CallerPtr OwnCaller() const;
  void NoticeStandstill();
  bool IsCaughtUp() const;
  void Dispatch(Instant now);
  void Respond(NodeMessage response);
  void TakeOwnResponse(const DispatcherOutput::Response& response);
  void FollowRecord();
  void DropLocalLog();
  Status WhyNoPrimary(ShardId shard) const;

  core::Context& context_;
  const NodeNumber number_;
  NodeDirectory* const node_directory_;
  const NodeHeaders headers_;
  replicator::Node node_;
  Dispatcher dispatcher_;
  Responder responder_;
  NodeLinks links_;
  Registrar registrar_;
  NodeKeeper* node_keeper_ = nullptr;
  // The client under whose name this node's gateway writes the journal through the leader.
  const ClientPeer own_peer_;

  replicator::NodeOutput node_output_;
  DispatcherOutput dispatched_;
  std::vector<NodeMessage> responses_;
  std::map<NodeNumber, core::PeerId>
      senders_;            // The connection on which each node last sent a request.
  RegionRecord followed_;  // As of the last FollowRecord.
  bool is_record_saved_ = false;
  bool has_caught_up_ = false;
  std::optional<Instant> awake_at_;
  std::optional<Instant> leaves_by_;
  bool has_handed_over_ = false;
  // The neighbours' reports are compared only after a round that began when they had all come.
  uint64_t reports_before_round_ = 0;
  replicator::Round round_after_reports_;
  Instant compare_at_;
  Instant looked_at_ = core::SteadyNow();
};

// ---- The protocol machine.

void NodeHost::Step(Instant now, replicator::RegionEvent event) {
  const auto* command = std::get_if<replicator::Execute>(&event);
  const auto* journal =
      command != nullptr ? std::get_if<core::WriteJournal>(&command->command) : nullptr;
  if (journal != nullptr && !IsLeader()) {
    dispatcher_.Receive(now, own_peer_,
                        SharedBytes(EncodeRequest(command->ticket.value(), *journal)), &dispatched_,
                        OwnCaller());
    return;
  }
  std::visit(
      [&]<class Event>(Event& one) {
        // The other events concern a daemon's relay log and grants, and never occur here.
        if constexpr (std::is_constructible_v<replicator::NodeEvent, std::in_place_type_t<Event>,
                                              Event>) {
          StepNode(now, std::move(one));
        }
      },
      event);
}

core::CallerPtr NodeHost::OwnCaller() const {
  if (security_.tls == nullptr || !security_.tls->connects_with_tls())
    return nullptr;  // The seal of own_peer_ is enough.
  return std::make_shared<const core::Caller>(core::Caller{"local", security_.tls->identity()});
}

void NodeHost::StepNode(Instant now, replicator::NodeEvent event) {
  std::swap(effects_, node_output_.effects);
  node_.Step(now, std::move(event), &node_output_);
  std::swap(effects_, node_output_.effects);
  for (const replicator::RelayedFound& found : std::exchange(node_output_.found, {})) {
    gateway_.OnRelayRead(now, found.ticket, RelayAnswerOf(found.stream, found.run), &output_);
  }
  if (!node_output_.heartbeat) return;
  links_.Beat(*std::exchange(node_output_.heartbeat, std::nullopt));
  registrar_.Want(node_.WantedGrant(), node_.CopyToUnlist());
  node_keeper_->SetTerm(node_.KeeperTerm());
}

// ---- The loop.

// A pause can begin anywhere in an iteration, so this reads the clock itself.
void NodeHost::NoticeStandstill() {
  const Instant now = core::SteadyNow();
  if (awake_at_ && now - *awake_at_ > kStoodStillAfter) {
    dispatcher_.StoodStill(now, &dispatched_);
    gateway_.StoodStill(now);
  }
  awake_at_ = now;
}

void NodeHost::BeginTurn(Instant now) {
  NoticeStandstill();
  fence_->Turn(node_.PrimaryOf(ShardId(0)).node != NodeNumber());
  if (auto news = registrar_.Take()) {
    if (news->record) StepNode(now, std::move(*news->record));
    if (news->grant) StepNode(now, replicator::SpareGrant{std::move(*news->grant)});
    if (!news->failed_over.ok()) Stop(news->failed_over);
  }
  while (auto response = links_.Receive())
    dispatcher_.OnResponse(std::move(*response), &dispatched_);
}

void NodeHost::Receive(Instant now, const core::PeerId& from, core::Frames* frames) {
  std::optional<NodeMessage> message =
      frames->size() == 2 ? headers_.Decode(frames->front().view()) : std::nullopt;
  if (message && !AdmitsNode(self_.DirectoryName(), "send a message of a node")) {
    return clients_->Disconnect(from);
  }
  if (message && security_.tokens != nullptr) clients_->Vouch(from);
  if (!message) {
    NoticeStandstill();
    // A request is one frame. Anything else is as malformed as no bytes at all.
    const std::optional<ClientPeer> peer = ClientPeerOf(from);
    const bool is_sound = peer && frames->size() == 1;
    dispatcher_.Receive(now, peer.value_or(ClientPeer()),
                        is_sound ? std::move(frames->front()) : SharedBytes(), &dispatched_,
                        clients_->caller());
    Dispatch(now);
  } else if (message->kind == NodeMessage::Kind::kRequest) {
    senders_[message->node] = from;
    message->body = std::move(frames->back());
    responder_.Serve(now, std::move(*message));
  } else if (auto beat = replicator::DecodeHeartbeat(frames->back().view()); beat.ok()) {
    links_.Heard(now, message->node);
    StepNode(now, std::move(beat).value());
  }
}

void NodeHost::Route(Instant now) {
  NoticeStandstill();
  for (const NodeNumber node : links_.TakeLost()) StepNode(now, replicator::PeerLost{node});
  if (node_.record().version != followed_.version) FollowRecord();
  for (ShardId shard(0); shard.value() < config_.shards; ++shard) {
    const replicator::PrimaryAt primary = node_.PrimaryOf(shard);
    const uint64_t connection = primary.node == number_ ? 1 : links_.ConnectionTo(primary.node);
    dispatcher_.SetPrimary(
        now, shard,
        connection != 0 ? PrimaryLink{primary.node, primary.term, connection} : PrimaryLink(),
        &dispatched_);
  }
  dispatcher_.Tick(now);
  Dispatch(now);
  responder_.Turn(now, &responses_);
  for (NodeMessage& response : responses_) Respond(std::move(response));
  responses_.clear();
  for (DispatcherOutput::Response& response : dispatched_.responses) {
    if (response.refusal != core::Code::kOk) gateway_.CountError(response.refusal);
    if (response.peer == own_peer_) {
      TakeOwnResponse(response);
    } else {
      SendToClient(response.peer,
                   std::move(response.bytes));  // If it is dropped, the client asks again.
    }
  }
  dispatched_.responses.clear();
  links_.Flush(now);
}

void NodeHost::Dispatch(Instant now) {
  for (NodeMessage& request : dispatched_.requests) {
    if (request.node == number_) {
      responder_.Serve(now, std::move(request));
    } else {
      links_.Send(std::move(request));
    }
  }
  dispatched_.requests.clear();
  for (DispatcherOutput::Local& request : dispatched_.local)
    responder_.ServeLocal(now, std::move(request));
  dispatched_.local.clear();
}

void NodeHost::Respond(NodeMessage response) {
  if (response.node == number_) return dispatcher_.OnResponse(std::move(response), &dispatched_);
  clients_->Send(senders_[response.node],
                 {SharedBytes(headers_.Encode(response, number_)), std::move(response.body)},
                 kNodeQueueBytesMax);
}

void NodeHost::TakeOwnResponse(const DispatcherOutput::Response& response) {
  const Result<Response> decoded = DecodeResponse(response.bytes.view());
  replicator::Done done{replicator::Ticket(response.number), {}};
  const Status* failure = decoded.ok() ? std::get_if<Status>(&decoded->body) : &decoded.status();
  if (failure != nullptr) done.result.status = *failure;
  gateway_.OnDone(core::SteadyNow(), done, &output_);
}

void NodeHost::FollowRecord() {
  const RegionRecord before = std::exchange(followed_, node_.record());
  const RegionRecord& record = followed_;
  if (DiffersOnDisk(record, before) || !is_record_saved_)
    is_record_saved_ = node_directory_->SaveRecord(record).ok();
  if (record.nodes != before.nodes) links_.SetNodes(record);
  if (record.grants.groups != before.grants.groups ||
      record.regrant_above != before.regrant_above) {
    Status set =
        groups_.Begin({quorum_queue::MakeEpoch(record.regrant_above, 0), record.grants.groups},
                      record.grants.last_group);
    if (set.ok()) set = queues_.SetOwn(groups_.endpoints());
    if (!set.ok()) Stop(std::move(set));
  }
  if (!record.over.empty()) Stop(Status::Fenced(record.over));
}

core::Health NodeHost::Look(Instant now, const replicator::RegionStatus&, core::Health ready) {
  const core::Duration elapsed =
      std::max<core::Duration>(now - std::exchange(looked_at_, now), 1ms);
  const int64_t busy_permille = std::min<int64_t>(1000, 1000 * std::exchange(busy_, {}) / elapsed);
  StepNode(now, replicator::LoadMeasured{static_cast<uint16_t>(busy_permille)});
  ids_.Adopt(node_.ids());
  std::vector<quorum_queue::OpenWriter> writers;
  for (const replicator::OpenStream& open : node_.OpenStreams())
    writers.push_back({open.stream, open.epoch, open.open});
  keeper_->SetWriters(std::move(writers));
  if (directory_.relay != nullptr && !node_.NeedsLocalLog()) DropLocalLog();

  const replicator::NodeEntry* entry = followed_.Find(number_);
  if (const std::string why = node_.WhyRebuild(); !why.empty() && !node_.HasShardsToHandOver()) {
    Stop(Status(core::Code::kResync, why));
  } else if (!why.empty()) {
    StepNode(now, replicator::Leave{});
  }
  has_caught_up_ = has_caught_up_ || IsCaughtUp();
  if (!ready.ok) return ready;
  if (leaves_by_) return {false, "stopping"};
  if (entry != nullptr && !followed_.IsInService(*entry)) {
    return {false, fmt::format("{}: {}", kOutOfService,
                               entry->is_drained ? "the node is drained" : "its zone is blocked")};
  }
  return has_caught_up_ ? ready : core::Health{false, "it is catching up with the primaries"};
}

bool NodeHost::IsCaughtUp() const {
  return std::ranges::any_of(node_.Nodes(), [&](const replicator::NodeStatus& node) {
    return node.entry.number == number_ && node.is_caught_up;
  });
}

bool NodeHost::MayEnd(Instant now) {
  if (!leaves_by_) {
    leaves_by_ = now + kHandOverWithin;
    pulse_.Tell({false, "stopping"});
    StepNode(now, replicator::Leave{});
  }
  if (!has_handed_over_ && !node_.HasShardsToHandOver()) {
    has_handed_over_ = true;
    leaves_by_ = now + kLinger;
  }
  return now >= *leaves_by_;
}

// ---- Rare events.

void NodeHost::DropLocalLog() {
  if (!relay_askers_.empty()) return;
  directory_.relay.reset();
  // A crash may leave a part of the log, which the mark keeps from being opened again.
  Status removed = core::WriteFileAtomically(directory_.dir + kImportedMark, "");
  if (removed.ok()) removed = core::RemoveFiles(directory_.dir + "/relay");
  core::LogInfo("relay_log_imported", {{"removed", removed.ok() ? "yes" : removed.message()}});
}

bool NodeHost::MayLend(std::string_view request) {
  const Result<SnapshotAsk> ask = DecodeSnapshotAsk(request);
  if (!ask.ok() || !CreatesSnapshot(request)) return true;
  if (node_.NeedsLocalLog() || !node_.WhyRebuild().empty()) return false;
  // Other regions trim by the leader's reports, so a new region could not continue from older rows.
  if (!ask->is_for_node) return IsCaughtUp();
  // After a restart, too, this node must tell the primaries that the new copy holds trimming.
  if (node_.record().version != followed_.version || !is_record_saved_) FollowRecord();
  return is_record_saved_ && std::ranges::count(followed_.nodes, replicator::CopyId(ask->snapshot),
                                                &replicator::NodeEntry::copy) > 0;
}

// A deposed primary that does not know it yet would find that other regions are ahead of it.
void NodeHost::CheckMayGoOn(Instant now) {
  if (std::exchange(reports_before_round_, neighbour_reports_) != neighbour_reports_) {
    round_after_reports_ = node_.WantRound();
  }
  if (now < compare_at_) return;
  compare_at_ = now + kCompareEvery;
  replicator::RegionStatus status = node_.Status();
  for (replicator::ShardStatus& shard : status.shards) {
    if (node_.ConfirmedRound(shard.shard) < round_after_reports_) shard.open.reset();
  }
  StopIfKnownElsewhere(status);
}

Status NodeHost::MarkRegionOver(const std::string& why) {
  // At its next start this node writes the mark into the record, where the others see it.
  return MarkOver(directory_.dir, why);
}

void NodeHost::AddNodes(HelloAnswer* hello) const {
  // While a node catches up after its start, its iterations are long and would delay every caller.
  hello->avoid = !node_.WantsClients() || !(has_caught_up_ || IsCaughtUp());
  const auto own =
      std::ranges::find(hello->regions, self_.incarnation, &GatewayAddress::incarnation);
  own->nodes.clear();
  for (const replicator::NodeEntry& node : node_.record().nodes) {
    if (!node.is_removed) own->nodes.push_back(node.gateway);
  }
}

void NodeHost::AddNodes(RegionReport* report) const {
  for (const replicator::NodeStatus& node : node_.Nodes()) {
    const replicator::NodeEntry& entry = node.entry;
    report->nodes.push_back({entry.number.value(), entry.zone, entry.gateway, entry.api, entry.http,
                             node.is_up, node.is_caught_up, entry.is_listed(), entry.is_drained,
                             node.lag_entries, node.busy_permille});
    for (const ShardId shard : node.primary_of)
      report->nodes.back().primary_of.push_back(shard.value());
  }
  report->blocked_zone = node_.record().blocked_zone;
  report->ready = report->ready && std::ranges::all_of(report->shards, &RegionReport::Shard::ready);
  if (const Status store = registrar_.trouble(); !store.ok()) {
    report->problems.push_back({"regional_store", store.message(), false});
  }
}

Status NodeHost::WhyNoPrimary(ShardId shard) const {
  const replicator::ShardStatus status = node_.Status().shards[shard.value()];
  const bool has_no_quorum =
      status.stall && status.stall->cause == replicator::WriteStall::Cause::kNoQuorum;
  const std::string why =
      status.ready ? "this node has no connection to its primary" : status.why_not;
  return Status(has_no_quorum ? core::Code::kNoQuorum : core::Code::kUnavailable,
                fmt::format("region {} is not ready for shard {}: {}; try again", self_.name,
                            shard.value(), why));
}

}  // namespace

Result<std::unique_ptr<RegionHost>> OpenNodeHost(core::Context& context, NodeHostOptions options) {
  ASSIGN_OR_RETURN(const core::RegionConfig* region, PrepareConfig(&options.region));
  const core::ClusterConfig& config = options.region.config;
  HostParts parts{config, region->name, std::make_unique<core::Wakeup>(), {}, {}, {}};
  RegionDirectory& directory = parts.directory;
  directory.dir = options.directory->path();
  directory.keeper_grant.groups = options.record.grants.groups;
  directory.ids = options.ids;
  ASSIGN_OR_RETURN(directory.store, core::RocksStore::OpenWith(directory.dir + "/store",
                                                               MemoryPlanOf(parts.config).store));
  ASSIGN_OR_RETURN(const auto relay_file, core::FindAnyFile(directory.dir + "/relay"));
  if (relay_file && core::Exists(directory.dir + kImportedMark)) {
    RETURN_IF_ERROR(core::RemoveFiles(directory.dir + "/relay"));
  } else if (relay_file) {
    ASSIGN_OR_RETURN(directory.relay,
                     replicator::RelayLog::Open(
                         directory.dir + "/relay",
                         [wakeup = parts.wakeup.get()] { wakeup->Wake(); }, config.segment_bytes));
  }
  ASSIGN_OR_RETURN(parts.fence, RegionFence::Open(context, config, *region));
  ASSIGN_OR_RETURN(parts.takeovers, RegionTakeovers::Open(context, config, *region));
  ASSIGN_OR_RETURN(auto store, RecordStore::Open(context, config, *region, kStoreTimeout));
  auto host = std::make_unique<NodeHost>(context, std::move(parts), options, std::move(store));
  RETURN_IF_ERROR(host->Start());
  return Result<std::unique_ptr<RegionHost>>(std::move(host));
}

}  // namespace homeport::router
