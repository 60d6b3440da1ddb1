#include "router/tests/nodes/sim_node.h"

#include <algorithm>
#include <utility>

#include "core/messaging/model/keys.h"
#include "replicator/relay_streams/deadlines.h"
#include "router/tests/nodes/node_set.h"

namespace homeport::router {

using namespace std::chrono_literals;
using replicator::RegionRecord;

namespace {

core::BufferedStoreOptions SmallBuffer() {
  core::BufferedStoreOptions options;
  options.bytes_max = 4 << 10;
  options.is_put_once = core::IsIntentKey;
  return options;
}

GatewayOptions GatewayOptionsOf(const NodeSet& set) {
  GatewayOptions options;
  options.queues_requests = true;
  options.config = set.config();
  options.region = set.config().regions[set.region()].name;
  return options;
}

}  // namespace

SimNode::SimNode(NodeSet* set, size_t zone, uint64_t process,
                 const replicator::NodeOptions& options, NodeDisk* disk)
    : set_(*set),
      world_(set->world()),
      zone_(zone),
      process_(process),
      number_(options.number),
      disk_(*disk),
      rows_(&disk->store, SmallBuffer()),
      node_(options, &rows_, disk->record),
      gateway_(GatewayOptionsOf(*set), &rows_, this),
      dispatcher_({}, &set->config(),
                  [](core::ShardId) { return core::Status::Unavailable("no primary"); }),
      responder_(number_, world_.shards(), &node_, &gateway_, &gateway_output_) {
  TurnAt(world_.now());
}

void SimNode::Do(std::function<void()> work) {
  if (is_paused_) return waiting_.push_back(std::move(work));
  if (turned_at_ && world_.now() - *turned_at_ > 2s) {
    dispatcher_.StoodStill(world_.now(), &dispatched_);
    gateway_.StoodStill(world_.now());
  }
  turned_at_ = world_.now();
  work();
  if (!turn_at_ || *turn_at_ > world_.now() + 500us) {
    TurnAt(world_.now() + std::chrono::microseconds(world_.Random(500)));
  }
}

void SimNode::SetPaused(bool is_paused) {
  is_paused_ = is_paused;
  if (is_paused) return;
  turn_at_.reset();
  // Requests may be read before the news that would show this node that it has been replaced.
  std::deque<std::function<void()>> waiting = std::exchange(waiting_, {});
  Do([] {});
  for (std::function<void()>& work : waiting) Do(std::move(work));
}

void SimNode::After(core::Duration delay, std::function<void()> work) {
  world_.At(delay, [&set = set_, process = process_, work = std::move(work)] {
    if (SimNode* node = set.Find(process)) node->Do(work);
  });
}

void SimNode::TurnAt(core::Instant at) {
  if (turn_at_ && *turn_at_ <= at) return;
  turn_at_ = at;
  world_.At(at - world_.now(), [&set = set_, process = process_, at] {
    SimNode* node = set.Find(process);
    if (node != nullptr && node->turn_at_ == at && !node->is_paused_) node->Turn();
  });
}

void SimNode::Step(replicator::NodeEvent event) {
  node_.Step(world_.now(), std::move(event), &output_);
}

void SimNode::Turn() {
  const core::Instant now = world_.now();
  turn_at_.reset();
  turned_at_ = now;
  if (replicator::IsDue(node_.NextDeadline(), now)) Step(replicator::RegionTick{});
  if (replicator::IsDue(gateway_.NextDeadline(), now)) gateway_.Tick(now, &gateway_output_);
  do {
    while (gateway_.StartNext(now, &gateway_output_)) {
    }
    for (replicator::Execute& command : std::exchange(gateway_output_.commands, {})) {
      Step(std::move(command));
    }
    Step(replicator::EndOfTurn{world_.WallOf(set_.region())});
    CarryOut();
    Route();
  } while (!gateway_output_.commands.empty());
  UseRegionalStore();
  const auto next =
      replicator::Earlier(node_.NextDeadline(),
                          replicator::Earlier(gateway_.NextDeadline(), responder_.NextDeadline()));
  const bool has_output = !output_.effects.empty();
  if (next || has_output) TurnAt(std::max(has_output ? now : *next, now + 20us));
}

void SimNode::CarryOut() {
  for (replicator::RegionEffect& effect : std::exchange(output_.effects, {}))
    Carry(std::move(effect));
  for (replicator::RelayedFound& found : std::exchange(output_.found, {})) {
    lookups_.extract(found.ticket).mapped()(std::move(found.run));
  }
  if (!output_.heartbeat) return;
  set_.SendHeartbeat(zone_, *std::exchange(output_.heartbeat, std::nullopt));
  if (node_.record().version > disk_.record.version) disk_.record = node_.record();
  if (const std::string why = node_.WhyRebuild(); !why.empty()) {
    node_.HasShardsToHandOver() ? Step(replicator::Leave{}) : set_.MustRebuild(zone_, why);
  }
}

void SimNode::Carry(replicator::RegionEffect effect) {
  if (const auto* done = std::get_if<replicator::Done>(&effect)) {
    TakeDone(*done);
  } else if (const auto* news = std::get_if<replicator::News>(&effect)) {
    gateway_.OnNews(world_.now(), *news, &gateway_output_);
  } else if (std::holds_alternative<replicator::FlushStore>(effect)) {
    Flush();
  } else {
    set_.Carry(zone_, std::move(effect));
  }
}

void SimNode::Flush() {
  const bool is_drained = rows_.Drain().ok();
  const auto longest = static_cast<uint64_t>(world_.options().store_flush_max.count());
  After(core::Duration(world_.Random(longest) + 1), [=, this, written = disk_.store.written()] {
    const bool ok = is_drained && !disk_.store.full;
    if (ok) disk_.store.FlushThrough(written);
    if (ok) set_.Flushed(zone_);
    Step(replicator::StoreFlushed{ok});
  });
}

// ---- Requests.

void SimNode::ReceiveFromClient(ClientPeer peer, std::string bytes) {
  dispatcher_.Receive(world_.now(), peer, core::SharedBytes(std::move(bytes)), &dispatched_);
}

void SimNode::ReceiveFromNode(NodeMessage message) {
  if (message.kind == NodeMessage::Kind::kRequest) {
    responder_.Serve(world_.now(), std::move(message));
  } else {
    dispatcher_.OnResponse(std::move(message), &dispatched_);
  }
}

void SimNode::Route() {
  const core::Instant now = world_.now();
  for (core::ShardId shard(0); shard.value() < world_.shards(); ++shard) {
    const replicator::PrimaryAt at = node_.PrimaryOf(shard);
    const uint64_t connection =
        at.node == NodeNumber() ? 0 : set_.Connection(zone_, at.node.value() - 1U);
    dispatcher_.SetPrimary(
        now, shard, connection != 0 ? PrimaryLink{at.node, at.term, connection} : PrimaryLink(),
        &dispatched_);
  }
  dispatcher_.Tick(now);
  const auto send = [this](NodeMessage message) {
    if (message.node == number_) return ReceiveFromNode(std::move(message));
    set_.SendToNode(zone_, std::move(message));
  };
  for (NodeMessage& request : std::exchange(dispatched_.requests, {})) send(std::move(request));
  std::vector<NodeMessage> responses;
  responder_.Turn(now, &responses);
  for (NodeMessage& response : responses) send(std::move(response));
  for (const DispatcherOutput::Response& response : std::exchange(dispatched_.responses, {})) {
    set_.Respond(response);
  }
  while (!before_barrier_.empty() && node_.BarrierRound() >= before_barrier_.front().round) {
    Direct direct = std::move(before_barrier_.front());
    before_barrier_.pop_front();
    Execute(std::move(direct.command), std::move(direct.on_result), true);
    TurnAt(now + 20us);
  }
}

void SimNode::Execute(core::Command command, OnResult on_result, bool has_passed_barrier) {
  const core::ShardId shard = core::ShardOfCommand(command, world_.shards());
  if (node_.PrimaryOf(shard).node != number_) {
    return on_result({core::Status::Unavailable("not the primary"), {}, {}, false, {}});
  }
  const replicator::Ticket ticket(++last_ticket_);
  direct_[ticket] = {command, std::move(on_result), has_passed_barrier};
  Step(replicator::Execute{ticket, std::move(command)});
}

// A direct command's refusal is checked again after a barrier, as the Responder does it.
void SimNode::TakeDone(const replicator::Done& done) {
  auto direct = direct_.extract(done.ticket);
  if (direct.empty()) return gateway_.OnDone(world_.now(), done, &gateway_output_);
  const core::Code code = done.result.status.code();
  if (code == core::Code::kOk || code == core::Code::kMoved || core::IsNotNow(code) ||
      direct.mapped().has_passed_barrier) {
    return direct.mapped().on_result(done.result);
  }
  direct.mapped().round = node_.WantBarrier();
  before_barrier_.push_back(std::move(direct.mapped()));
}

void SimNode::LookUp(core::StreamId stream, core::Seq from,
                     std::function<void(quorum_queue::EntryRun)> on_found) {
  const replicator::Ticket ticket(++last_ticket_);
  lookups_[ticket] = std::move(on_found);
  Step(replicator::LookUpRelayed{ticket, stream, from});
}

// ---- What the Registrar and the NodeKeeper do.

void SimNode::UseRegionalStore() {
  if (is_calling_store_ || !set_.ReachesStore(zone_)) return;
  const std::optional<core::WriterEpoch> above = node_.WantedGrant();
  const core::WriterEpoch keeper = node_.KeeperTerm();
  const bool takes_keeper = keeper > node_.record().keeper;
  if (!above && !takes_keeper && world_.now() < read_store_at_) return;
  read_store_at_ = world_.now() + 200ms;
  is_calling_store_ = true;
  std::optional<quorum_queue::Grant> grant;
  if (takes_keeper) {
    set_.Change(
        [&](RegionRecord record) { return replicator::WithKeeper(std::move(record), keeper); });
  } else if (above) {
    grant = set_.TakeGrant(*above);
  } else if (const auto copy = node_.CopyToUnlist()) {
    set_.Change(
        [&](RegionRecord record) { return replicator::WithoutCopy(std::move(record), *copy); });
  }
  After(std::chrono::microseconds(500 + world_.Random(8000)), [=, this, record = set_.record()] {
    is_calling_store_ = false;
    Step(record);
    if (grant) Step(replicator::SpareGrant{*grant});
  });
}

}  // namespace homeport::router
