#include "daemon/node/node_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "core/io/directories.h"
#include "core/io/log.h"
#include "core/tls/tls.h"
#include "daemon/node/node_keeper.h"
#include "daemon/node/node_links.h"
#include "daemon/node/registrar.h"
#include "daemon/region/host_loop.h"
#include "daemon/upkeep/memory_plan.h"
#include "router/nodes/node_loop.h"
#include "router/wire/client_peers.h"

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

class NodeHost final : public HostLoop, public NodeEnvironment {
 public:
  NodeHost(core::Context& context, HostParts parts, const NodeHostOptions& options,
           std::unique_ptr<RecordStore> store)
      : HostLoop(context, std::move(parts)),
        context_(context),
        number_(options.node.number),
        node_directory_(options.directory),
        headers_(config_, self_.incarnation),
        node_loop_(NodeLoopOptions{OptionsOfGateway(),
                                   NodeOptionsOf(config_, self_, options, directory_.relay.get()),
                                   options.record, core::RandomBits()},
                   &rows_, this, this),
        links_(headers_, number_),
        registrar_(context, config_, self_, std::move(store), [this] { wakeup_->Wake(); }) {
    loop_ = &node_loop_;
  }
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
    node_loop_.FollowRecord();
    return {};
  }

 private:
  // ---- The protocol machine.
  void SeeTakeovers(Instant now, core::TakeoverState state) override {
    node_loop_.StepNode(now,
                        replicator::FailoverView{std::move(state), takeovers_->last_attempt()});
  }
  const replicator::RegionStats& Stats() const override { return node_.stats(); }
  bool IsReady(const replicator::RegionStatus& status) const override {
    return node_.HasAllRows() &&
           std::ranges::all_of(status.shards, &replicator::ShardStatus::ready) &&
           std::ranges::none_of(status.streams,
                                [](const auto& stream) { return stream.begins_at.has_value(); });
  }

  // ---- NodeEnvironment.
  uint64_t ConnectionTo(NodeNumber peer) const override { return links_.ConnectionTo(peer); }
  std::vector<NodeNumber> TakeLost() override { return links_.TakeLost(); }
  void SendHeartbeat(replicator::Heartbeat beat) override;
  void SendToNode(NodeMessage message) override;
  void FlushLinks(Instant now) override { links_.Flush(now); }
  core::CallerPtr OwnCaller() const override;
  bool SaveRecord(const RegionRecord& record) override {
    return node_directory_->SaveRecord(record).ok();
  }
  void RecordChanged(const RegionRecord& before, const RegionRecord& record) override;
  Status CheckRegionalStore() const override { return registrar_.trouble(); }

  // ---- The loop.
  void BeginTurn(Instant now) override;
  void Receive(Instant now, const core::PeerId& from, core::Frames* frames) override;
  std::optional<Instant> NextWakeUp() const override { return links_.NextDeadline(); }
  core::Health Look(Instant now, const replicator::RegionStatus& status,
                    core::Health ready) override;
  bool MayEnd(Instant now) override;

  // ---- Rare events.
  void Take(Instant, quorum_queue::Regrouped&) override {}  // The record tells every node.
  bool MayLend(std::string_view request) override;
  void CheckMayGoOn(Instant now) override;
  Status MarkRegionOver(const std::string& why) override;
  void DropLocalLog();

  core::Context& context_;
  const NodeNumber number_;
  NodeDirectory* const node_directory_;
  const NodeHeaders headers_;
  NodeLoop node_loop_;
  const replicator::Node& node_ = node_loop_.node();
  NodeLinks links_;
  Registrar registrar_;
  NodeKeeper* node_keeper_ = nullptr;

  // The connection on which each node last sent a request.
  std::map<NodeNumber, core::PeerId> senders_;
  // The neighbours' reports are compared only after a round that began when they had all come.
  uint64_t reports_before_round_ = 0;
  replicator::Round round_after_reports_;
  Instant compare_at_;
  Instant looked_at_ = core::SteadyNow();
};

// ---- NodeEnvironment.

core::CallerPtr NodeHost::OwnCaller() const {
  if (security_.tls == nullptr || !security_.tls->connects_with_tls())
    return nullptr;  // The loop's sealed identity is enough.
  return std::make_shared<const core::Caller>(core::Caller{"local", security_.tls->identity()});
}

void NodeHost::SendHeartbeat(replicator::Heartbeat beat) {
  links_.Beat(std::move(beat));
  registrar_.Want(node_.WantedGrant(), node_.CopyToUnlist());
  node_keeper_->SetTerm(node_.KeeperTerm());
}

void NodeHost::SendToNode(NodeMessage message) {
  if (message.kind == NodeMessage::Kind::kRequest) return links_.Send(std::move(message));
  clients_->Send(senders_[message.node],
                 {SharedBytes(headers_.Encode(message, number_)), std::move(message.body)},
                 kNodeQueueBytesMax);
}

void NodeHost::RecordChanged(const RegionRecord& before, const RegionRecord& record) {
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

// ---- The loop.

void NodeHost::BeginTurn(Instant now) {
  node_loop_.NoticeStandstill();
  fence_->Turn(node_.PrimaryOf(ShardId(0)).node != NodeNumber());
  if (auto news = registrar_.Take()) {
    if (news->record) node_loop_.StepNode(now, std::move(*news->record));
    if (news->grant) node_loop_.StepNode(now, replicator::SpareGrant{std::move(*news->grant)});
    if (!news->failed_over.ok()) Stop(news->failed_over);
  }
  while (auto response = links_.Receive()) node_loop_.ReceiveResponse(std::move(*response));
}

void NodeHost::Receive(Instant now, const core::PeerId& from, core::Frames* frames) {
  std::optional<NodeMessage> message =
      frames->size() == 2 ? headers_.Decode(frames->front().view()) : std::nullopt;
  if (message && !AdmitsNode(self_.DirectoryName(), "send a message of a node")) {
    return clients_->Disconnect(from);
  }
  if (message && security_.tokens != nullptr) clients_->Vouch(from);
  if (!message) {
    // A request is one frame. Anything else is as malformed as no bytes at all.
    const std::optional<ClientPeer> peer = ClientPeerOf(from);
    const bool is_sound = peer && frames->size() == 1;
    node_loop_.ReceiveFromClient(now, peer.value_or(ClientPeer()),
                                 is_sound ? std::move(frames->front()) : SharedBytes(),
                                 clients_->caller());
  } else if (message->kind == NodeMessage::Kind::kRequest) {
    senders_[message->node] = from;
    message->body = std::move(frames->back());
    node_loop_.ReceiveRequest(now, std::move(*message));
  } else if (auto beat = replicator::DecodeHeartbeat(frames->back().view()); beat.ok()) {
    links_.Heard(now, message->node);
    node_loop_.StepNode(now, std::move(beat).value());
  }
}

core::Health NodeHost::Look(Instant now, const replicator::RegionStatus&, core::Health ready) {
  const core::Duration elapsed =
      std::max<core::Duration>(now - std::exchange(looked_at_, now), 1ms);
  const int64_t busy_permille = std::min<int64_t>(1000, 1000 * std::exchange(busy_, {}) / elapsed);
  node_loop_.StepNode(now, replicator::LoadMeasured{static_cast<uint16_t>(busy_permille)});
  ids_.Adopt(node_.ids());
  std::vector<quorum_queue::OpenWriter> writers;
  for (const replicator::OpenStream& open : node_.OpenStreams())
    writers.push_back({open.stream, open.epoch, open.open});
  keeper_->SetWriters(std::move(writers));
  if (directory_.relay != nullptr && !node_.NeedsLocalLog()) DropLocalLog();

  if (Status copy = node_loop_.CheckCopy(now); !copy.ok()) Stop(std::move(copy));
  if (!ready.ok) return ready;
  if (node_loop_.is_ending()) return {false, "stopping"};
  const replicator::NodeEntry* entry = node_loop_.followed().Find(number_);
  if (entry != nullptr && !node_loop_.followed().IsInService(*entry)) {
    return {false, fmt::format("{}: {}", kOutOfService,
                               entry->is_drained ? "the node is drained" : "its zone is blocked")};
  }
  return node_loop_.has_caught_up() ? ready
                                    : core::Health{false, "it is catching up with the primaries"};
}

bool NodeHost::MayEnd(Instant now) {
  if (!node_loop_.is_ending()) pulse_.Tell({false, "stopping"});
  return node_loop_.MayEnd(now);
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
  if (!ask->is_for_node) return node_loop_.MayLend(std::nullopt);
  return node_loop_.MayLend(replicator::CopyId(ask->snapshot));
}

// A deposed primary that does not know it yet would find that other regions are ahead of it.
void NodeHost::CheckMayGoOn(Instant now) {
  if (std::exchange(reports_before_round_, neighbour_reports_) != neighbour_reports_) {
    round_after_reports_ = node_loop_.WantRound();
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
