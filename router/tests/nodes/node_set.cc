#include "router/tests/nodes/node_set.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/format.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/failover/region_snapshot.h"
#include "core/planted.h"

namespace homeport::router {

namespace qq = quorum_queue;
using namespace std::chrono_literals;
using core::Seq;
using core::ShardId;
using core::StreamId;
using replicator::CopyId;
using replicator::NodeEntry;
using replicator::RegionRecord;

namespace {

constexpr core::Duration kAnswerWithin = 800ms;

NodeEntry EntryIn(size_t zone, CopyId copy) {
  const std::string name(1, static_cast<char>('a' + zone));
  NodeEntry entry{NodeNumber(static_cast<uint8_t>(zone + 1)), name, "sim:" + name};
  entry.copy = copy;
  return entry;
}

}  // namespace

NodeSet::NodeSet(replicator::World* world, size_t region, const NodeSetOptions& options)
    : world_(*world), region_(region), options_(options) {
  config_.cluster = "feed";
  config_.shards = world_.shards();
  config_.messaging = world_.options().region.messaging;
  for (size_t at = 0; at < world_.regions(); ++at) {
    core::RegionConfig& one = config_.regions.emplace_back();
    one.name = "r" + std::to_string(at + 1);
    one.incarnation = world_.incarnation(at);
  }
  record_.version = 1;
  record_.grants.incarnation = world_.incarnation(region);
  record_.grants.groups = world_.groups(region);
  record_.grants.last_group = record_.grants.groups.back().id;
  for (size_t zone = 0; zone < kZones; ++zone) {
    disks_[zone].copy = CopyId(zone + 1);
    record_.nodes.push_back(EntryIn(zone, disks_[zone].copy));
    core::NodeConfig& configured = config_.regions[region].nodes.emplace_back();
    configured.number = record_.nodes.back().number.value();
    configured.zone = record_.nodes.back().zone;
    configured.gateway = record_.nodes.back().gateway;
  }
  for (NodeDisk& disk : disks_) disk.record = record_;
}

// ---- Processes.

void NodeSet::Start(const replicator::RegionOptions& options) {
  region_options_ = options;
  replicas_.clear();
  for (size_t zone = 0; zone < kZones; ++zone) StartNode(zone);
}

replicator::FullableStore NodeSet::Stop() {
  region_options_.reset();
  for (size_t zone = 0; zone < kZones; ++zone) Crash(zone, false);
  size_t zone = world_.Random(kZones);
  while (!IsListed(zone)) zone = (zone + 1) % kZones;
  return disks_[zone].store;
}

void NodeSet::Heal() {
  is_store_down_ = false;
  for (size_t zone = 0; zone < kZones; ++zone) {
    for (size_t to = 0; to < kZones; ++to) SetCut(zone, to, false);
    is_cut_from_stores_[zone] = false;
    disks_[zone].store.full = false;
    if (nodes_[zone] != nullptr) nodes_[zone]->SetPaused(false);
    StartNode(zone);
  }
}

bool NodeSet::IsListed(size_t zone) const {
  return disks_[zone].copy != CopyId() && record_.nodes[zone].copy == disks_[zone].copy;
}

void NodeSet::StartNode(size_t zone) {
  if (!region_options_ || nodes_[zone] != nullptr || rebuilding_[zone] != 0) return;
  NodeDisk& disk = disks_[zone];
  if (ReachesStore(zone)) disk.record = record_;
  if (disk.copy != CopyId() && disk.record.nodes[zone].copy == disk.copy)
    return Launch(zone, false);
  rebuilding_[zone] = ++last_process_;
  Rebuild(zone, rebuilding_[zone], CopyId());
}

void NodeSet::Launch(size_t zone, bool is_new) {
  replicator::NodeOptions options;
  options.region = *region_options_;
  for (const auto& [region, replicas] : replicas_) options.region.replicas[region] = replicas;
  options.region.session_base = world_.Random(uint64_t{1} << 56);
  options.number = NodeNumber(static_cast<uint8_t>(zone + 1));
  options.copy = disks_[zone].copy;
  options.slot = static_cast<uint8_t>(zone);
  options.is_new = is_new;
  options.election.placement = options_.placement;
  options.election.settle = options_.settle;
  options.unlist_after = options_.unlist_after;
  nodes_[zone] = std::make_unique<SimNode>(this, zone, ++last_process_, options, &disks_[zone]);
  for (size_t other = 0; other < kZones; ++other) {
    connection_[zone][other] = connection_[other][zone] = ++last_connection_;
  }
}

// Lists a new copy, and then waits for a node that has seen it to lend a checkpoint.
void NodeSet::Rebuild(size_t zone, uint64_t attempt, CopyId copy) {
  if (rebuilding_[zone] != attempt) return;
  const bool lists_late = HOMEPORT_PLANTED("checkpoint-before-listing");
  const auto list = [=](RegionRecord record) {
    return WithCopy(std::move(record), EntryIn(zone, CopyId(attempt)));
  };
  if (copy == CopyId() && ReachesStore(zone)) {
    copy = CopyId(attempt);
    if (!lists_late) Change(list);
  }
  const size_t from = (zone + 1 + world_.Random(kZones - 1)) % kZones;
  SimNode* lender = nodes_[from].get();
  if (copy == CopyId() || lender == nullptr || lender->is_paused() || disks_[from].store.full ||
      !lender->MayLend(lists_late ? disks_[from].copy : copy)) {
    const bool is_listed = record_.nodes[zone].copy == copy;
    return world_.At(50ms, [=, this] { Rebuild(zone, attempt, is_listed ? copy : CopyId()); });
  }
  lender->Drain();
  const auto tables = HOMEPORT_PLANTED("rebuilt-as-a-region")
                          ? core::SnapshotTables::kForAnotherRegion
                          : core::SnapshotTables::kAll;
  NodeDisk copied{{}, copy, disks_[from].record};
  for (bool is_last = false; !is_last;) {
    const core::SnapshotPage page = core::ReadSnapshotPage(
        disks_[from].store, core::InstalledThrough(copied.store), 1 << 20, tables);
    CHECK(core::InstallSnapshotPage(page.rows, &copied.store, tables).ok(),
          "a checkpoint can be installed");
    is_last = page.is_last;
  }
  CHECK(copied.store.Flush().ok(), "a new disk has room");
  disks_[zone].copy = CopyId();
  world_.At(std::chrono::milliseconds(world_.Random(1500)), [=, this] {
    if (rebuilding_[zone] != attempt) return;
    rebuilding_[zone] = 0;
    disks_[zone] = copied;
    if (lists_late && Change(list)) disks_[zone].record = record_;
    ++rebuilds_;
    Flushed(zone);
    Launch(zone, true);
  });
}

void NodeSet::MustRebuild(size_t zone, const std::string& why) {
  if (IsListed(zone) && !world_.IsDead(region_)) {
    world_.Violate(fmt::format("node {} has a listed copy, but {}", zone + 1, why));
  }
  world_.At({}, [this, zone, process = nodes_[zone]->process()] {
    if (Find(process) == nullptr) return;
    Crash(zone, true);
    disks_[zone].copy = CopyId();
    StartNode(zone);
  });
}

void NodeSet::Crash(size_t zone, bool is_noticed) {
  rebuilding_[zone] = 0;
  if (nodes_[zone] == nullptr) return;
  CheckCuts();
  nodes_[zone].reset();
  disks_[zone].store.Crash(world_.Random(disks_[zone].store.unflushed() + 1));
  for (size_t other = 0; other < kZones && is_noticed; ++other) {
    connection_[other][zone] = 0;
    const NodeNumber lost(static_cast<uint8_t>(zone + 1));
    Send(zone, other, [lost](SimNode& node) { node.LoseConnection(lost); });
  }
}

void NodeSet::StopNode(size_t zone) {
  SimNode* node = nodes_[zone].get();
  if (node == nullptr) return;
  node->Do([node] { node->AskToStop(); });
}

void NodeSet::Exit(size_t zone) {
  world_.At({}, [this, zone, process = nodes_[zone]->process()] {
    if (Find(process) == nullptr) return;
    Crash(zone, true);
    world_.At(std::chrono::milliseconds(100 + world_.Random(500)), [=, this] { StartNode(zone); });
  });
}

void NodeSet::Pause(size_t zone, core::Duration duration) {
  if (nodes_[zone] == nullptr || nodes_[zone]->is_paused()) return;
  nodes_[zone]->SetPaused(true);
  world_.At(duration, [this, process = nodes_[zone]->process()] {
    if (SimNode* node = Find(process)) node->SetPaused(false);
  });
}

void NodeSet::LoseDisk(size_t zone) {
  if (!IsListed((zone + 1) % kZones) || !IsListed((zone + 2) % kZones)) return;
  Crash(zone, world_.Chance(500));
  disks_[zone] = {{}, CopyId(), record_};
}

SimNode* NodeSet::Find(uint64_t process) const {
  for (const auto& node : nodes_) {
    if (node != nullptr && node->process() == process) return node.get();
  }
  return nullptr;
}

// ---- The regional store.

bool NodeSet::Change(const Edit& edit) {
  if (is_store_down_) return false;
  core::Result<RegionRecord> changed = edit(record_);
  if (!changed.ok()) return false;
  record_ = std::move(changed).value();
  ++record_.version;
  world_.epochs(region_) = std::max(world_.epochs(region_), record_.grants.counter);
  return true;
}

qq::Grant NodeSet::TakeGrant(core::WriterEpoch above) {
  CHECK(Change([&](RegionRecord record) { return WithGrantAbove(std::move(record), above); }),
        "a store that is up gives grants");
  return {qq::MakeEpoch(record_.grants.counter, world_.Random(UINT64_MAX)), record_.grants.groups};
}

void NodeSet::SetGroups(const std::vector<qq::Group>& groups) {
  const bool was_down = std::exchange(is_store_down_, false);
  Change([&](RegionRecord record) {
    record.grants.groups = groups;
    record.grants.last_group = std::max(record.grants.last_group, groups.back().id);
    record.regrant_above = ++record.grants.counter;
    for (qq::Group& group : record.grants.groups) {
      if (group.state == qq::GroupState::kDraining) group.drained_at = record.grants.counter;
    }
    return record;
  });
  is_store_down_ = was_down;
}

// ---- The network.

void NodeSet::SetCut(size_t from, size_t to, bool is_cut, bool only_nodes) {
  if (from == to) return;
  are_zones_cut_[from][to] = is_cut && !only_nodes;
  if (std::exchange(are_nodes_cut_[from][to], is_cut) && !is_cut && nodes_[from] && nodes_[to]) {
    connection_[from][to] = connection_[to][from] = ++last_connection_;
  }
}

uint64_t NodeSet::Connection(size_t from, size_t to) const {
  return connection_[from][to];
}

void NodeSet::Send(size_t from, size_t to, std::function<void(SimNode&)> work) {
  if (are_nodes_cut_[from][to] || nodes_[to] == nullptr) return;
  core::Instant& arrives_at = arrives_at_[from][to];
  arrives_at = std::max(arrives_at, world_.now() + world_.Delay(region_, region_));
  world_.At(arrives_at - world_.now(),
            [this, process = nodes_[to]->process(), work = std::move(work)] {
              if (SimNode* node = Find(process)) node->Do([node, work] { work(*node); });
            });
}

void NodeSet::SendHeartbeat(size_t from, const replicator::Heartbeat& beat) {
  const auto shared = std::make_shared<const replicator::Heartbeat>(beat);
  for (size_t to = 0; to < kZones; ++to) {
    if (to != from) Send(from, to, [shared](SimNode& node) { node.Step(*shared); });
  }
}

void NodeSet::SendToNode(size_t from, NodeMessage message) {
  const size_t to = message.node.value() - 1U;
  message.node = NodeNumber(static_cast<uint8_t>(from + 1));
  Send(from, to, [message](SimNode& node) { node.ReceiveFromNode(message); });
}

void NodeSet::Carry(size_t zone, replicator::RegionEffect effect) {
  const uint64_t process = nodes_[zone]->process();
  if (const auto* send = std::get_if<replicator::SendToQueue>(&effect)) {
    if (const auto* append = std::get_if<qq::Append>(&send->request)) CheckAppend(*append);
    if (send->region == world_.incarnation(region_) && are_zones_cut_[zone][send->replica % kZones])
      return;
  } else if (const auto* stop = std::get_if<replicator::MustStop>(&effect)) {
    if (!world_.IsDead(region_)) {
      world_.Violate(fmt::format("node {} stops: {}", zone + 1, stop->why));
      return;
    }
  } else if (const auto* note = std::get_if<replicator::Note>(&effect)) {
    if (note->kind == "promoting" && !opened_.insert(note->detail).second) {
      world_.Violate("a stream is opened twice with one epoch: " + note->detail);
    }
    if (std::getenv("HOMEPORT_TRACE") != nullptr) {
      fmt::print("{:.4f} region {} node {}: {} {}\n",
                 std::chrono::duration<double>(world_.now().time_since_epoch()).count(), region_,
                 zone + 1, note->kind, note->detail);
    }
    // A copy that is no longer listed may find that the entries it lacks are gone.
    if (note->kind == "needs_bootstrap" && !IsListed(zone)) return;
  } else if (is_cut_from_stores_[zone] &&
             (std::holds_alternative<replicator::AnswerTakeover>(effect) ||
              std::holds_alternative<replicator::ConfirmTakeover>(effect))) {
    return;
  }
  world_.CarryFor(region_, process, disks_[zone].store, std::move(effect));
}

void NodeSet::Deliver(uint64_t process, replicator::RegionEvent event) {
  SimNode* node = Find(process);
  if (node == nullptr) return;
  if (auto* answer = std::get_if<replicator::QueueAnswer>(&event)) {
    const auto zone =
        std::ranges::find(nodes_, node, &std::unique_ptr<SimNode>::get) - nodes_.begin();
    if (answer->region == world_.incarnation(region_) &&
        are_zones_cut_[answer->replica % kZones][zone])
      return;
    node->Do([node, one = std::move(*answer)]() mutable { node->Step(std::move(one)); });
  } else if (const auto* unsent = std::get_if<qq::ReadNotSent>(&event)) {
    node->Do([node, one = *unsent] { node->Step(one); });
  } else if (const auto* fetched = std::get_if<replicator::RelayFetched>(&event)) {
    node->Do([node, one = *fetched] { node->Step(one); });
  }
}

// Each node reads the global store by itself, so the nodes see its states at different times.
void NodeSet::Tell(const replicator::RegionEvent& event) {
  CheckCuts();
  const auto* known = std::get_if<replicator::TakeoverStateKnown>(&event);
  const auto* changed = std::get_if<replicator::ReplicasChanged>(&event);
  if (known != nullptr && known->state.attempt) last_attempt_ = known->state.attempt->id;
  if (changed != nullptr) replicas_[changed->region] = changed->replicas;
  for (size_t zone = 0; zone < kZones; ++zone) {
    if (nodes_[zone] == nullptr || (known != nullptr && is_cut_from_stores_[zone])) continue;
    const replicator::NodeEvent told =
        known != nullptr
            ? replicator::NodeEvent(replicator::FailoverView{known->state, last_attempt_})
            : replicator::NodeEvent(*changed);
    const auto delay = std::chrono::milliseconds(known != nullptr ? world_.Random(300) : 0);
    world_.At(delay, [this, told, process = nodes_[zone]->process()] {
      if (SimNode* node = Find(process)) node->Do([node, told] { node->Step(told); });
    });
  }
}

// ---- Clients.

void NodeSet::Try(replicator::Ticket ticket, const core::Command& command) {
  const auto finish = [this, ticket](const core::CommandResult& result) {
    world_.At({}, [this, ticket, result] { world_.Finish(region_, ticket, result); });
  };
  const core::CommandResult no_answer{core::Status::Unavailable("no answer"), {}, {}, false, {}};
  const SimNode* entry = nodes_[world_.Random(kZones)].get();
  const ShardId shard = core::ShardOfCommand(command, world_.shards());
  const NodeNumber number = entry != nullptr ? entry->node().PrimaryOf(shard).node : NodeNumber();
  SimNode* primary = number != NodeNumber() ? nodes_[number.value() - 1U].get() : nullptr;
  if (primary == nullptr) return finish(no_answer);
  primary->Do([=] { primary->Execute(command, finish); });
  world_.At(kAnswerWithin, [=, this] { world_.Finish(region_, ticket, no_answer); });
}

void NodeSet::Ask(size_t zone, const RequestBody& request, OnResponse on_response) {
  SimNode* node = nodes_[zone].get();
  if (node == nullptr) return;
  const uint64_t number = ++last_request_;
  asked_[number] = std::move(on_response);
  // Each request comes from a client of its own, so that no rate limit applies.
  node->Do([=, bytes = EncodeRequest(number, request)] {
    node->ReceiveFromClient(ClientPeer(number), bytes);
  });
}

void NodeSet::Respond(const core::SharedBytes& response) {
  const core::Result<Response> decoded = DecodeResponse(response.view());
  CHECK(decoded.ok(), "a response can be decoded", decoded.status());
  auto asked = asked_.extract(decoded->number);
  if (asked.empty()) return world_.Violate("a request has two responses");
  world_.At(world_.Delay(region_, region_),
            [call = std::move(asked.mapped()), body = decoded->body] { call(body); });
}

void NodeSet::LookUp(StreamId stream, Seq from, std::function<void(qq::EntryRun)> on_found) {
  const std::optional<size_t> zone = PrimaryOf(stream.shard());
  if (!zone) return;
  SimNode* node = nodes_[*zone].get();
  node->Do([=] { node->LookUp(stream, from, on_found); });
}

// ---- Checks.

void NodeSet::CheckAppend(const qq::Append& append) {
  if (replicator::IsRelayStream(append.stream)) {
    std::string_view rest = append.run.body.view();
    for (const uint32_t size : append.run.sizes) {
      const auto record = replicator::DecodeRelayRecord(rest.substr(0, size));
      CHECK(record.ok(), "a relay stream holds relay records", record.status());
      rest.remove_prefix(size);
      const auto* relayed = std::get_if<replicator::Relayed>(&*record);
      if (relayed == nullptr || relayed->run.last() <= witnessed_[relayed->stream]) continue;
      witnessed_[relayed->stream] = relayed->run.last();
      world_.Witnessed(relayed->stream, relayed->run);
    }
    return;
  }
  if (append.trimmed <= trim_checked_[append.stream]) return;
  trim_checked_[append.stream] = append.trimmed;
  for (size_t zone = 0; zone < kZones; ++zone) {
    const Seq flushed = core::AppliedSeq(*disks_[zone].store.Flushed(), append.stream);
    if (!IsListed(zone) || flushed >= append.trimmed) continue;
    world_.Violate(fmt::format("{} is trimmed to {}, and node {} has flushed only {}",
                               append.stream, append.trimmed, zone + 1, flushed));
  }
}

void NodeSet::CheckCuts() const {
  if (world_.IsDead(region_)) return;
  for (const core::Takeover& takeover : world_.committed().all()) {
    for (const core::Cut& cut : takeover.cuts) {
      for (const auto& node : nodes_) {
        if (node == nullptr || core::AppliedSeq(node->rows(), cut.stream) <= cut.last) continue;
        world_.Violate(
            fmt::format("a node has applied {} beyond its cut at {}", cut.stream, cut.last));
      }
    }
  }
}

void NodeSet::Flushed(size_t zone) {
  const auto flushed = disks_[zone].store.Flushed();
  for (size_t at = 0; at < world_.regions(); ++at) {
    for (ShardId shard(0); shard.value() < world_.shards(); ++shard) {
      const StreamId stream(world_.incarnation(at), shard);
      flushed_[stream] = std::max(flushed_[stream], core::AppliedSeq(*flushed, stream));
    }
  }
}

// ---- State.

Seq NodeSet::FlushedOf(StreamId stream) const {
  const auto at = flushed_.find(stream);
  return at != flushed_.end() ? at->second : Seq(0);
}

const core::StoreView& NodeSet::rows() const {
  for (const auto& node : nodes_) {
    if (node != nullptr) return node->rows();
  }
  return disks_[0].store;
}

std::vector<replicator::RegionStatus> NodeSet::Statuses() const {
  std::vector<replicator::RegionStatus> statuses;
  for (const auto& node : nodes_) {
    if (node == nullptr) return {};
    statuses.push_back(node->node().Status());
  }
  return statuses;
}

std::optional<size_t> NodeSet::PrimaryOf(ShardId shard) const {
  std::optional<size_t> primary;
  core::WriterEpoch term;
  for (size_t zone = 0; zone < kZones; ++zone) {
    if (nodes_[zone] == nullptr) continue;
    const replicator::PrimaryAt at = nodes_[zone]->node().PrimaryOf(shard);
    if (at.node.value() != zone + 1 || at.term < term) continue;
    primary = zone;
    term = at.term;
  }
  return primary;
}

std::string NodeSet::Difference() const {
  for (ShardId shard(0); shard.value() < world_.shards(); ++shard) {
    const auto first = core::DigestShard(nodes_[0]->rows(), shard);
    for (size_t zone = 1; zone < kZones; ++zone) {
      const auto other = core::DigestShard(nodes_[zone]->rows(), shard);
      for (size_t i = 0; i < first.size(); ++i) {
        if (first[i].rows == other[i].rows && first[i].digest == other[i].digest) continue;
        return fmt::format("table {} of shard {} on node {}", first[i].table, shard, zone + 1);
      }
    }
  }
  return "";
}

std::string NodeSet::Describe() const {
  std::string text;
  for (size_t zone = 0; zone < kZones; ++zone) {
    text += fmt::format("region {} node {}:{}\n", region_, zone + 1, nodes_[zone] ? "" : " down");
    if (nodes_[zone] == nullptr) continue;
    const replicator::RegionStatus status = nodes_[zone]->node().Status();
    for (const replicator::ShardStatus& shard : status.shards) {
      text +=
          fmt::format("  shard {}: primary {}, next {}, {} queued, {} pending {}\n", shard.shard,
                      +nodes_[zone]->node().PrimaryOf(shard.shard).node.value(), shard.writer.next,
                      shard.commands_queued, shard.intents_pending, shard.why_not);
    }
    for (const replicator::StreamLag& lag : status.streams) {
      text += fmt::format("  {}: {} of {};", lag.stream, lag.applied, lag.committed);
    }
    text += fmt::format("\n  {} failovers known, {} tails; {}\n", status.takeover.known,
                        status.takeover.tails.size(), status.takeover.waits_for);
  }
  return text;
}

}  // namespace homeport::router
