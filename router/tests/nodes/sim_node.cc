#include "router/tests/nodes/sim_node.h"

#include <algorithm>
#include <utility>

#include "core/messaging/entries/entry.h"
#include "core/messaging/model/keys.h"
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
      disk_(*disk),
      rows_(&disk->store, SmallBuffer()),
      loop_(NodeLoopOptions{GatewayOptionsOf(*set), options, disk->record, process}, &rows_, this,
            this) {
  loop_.FollowRecord();
  TurnAt(world_.now());
}

void SimNode::Do(std::function<void()> work) {
  if (is_paused_) return waiting_.push_back(std::move(work));
  loop_.NoticeStandstill();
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
  loop_.StepNode(world_.now(), std::move(event));
}

void SimNode::Turn() {
  const core::Instant now = world_.now();
  turn_at_.reset();
  loop_.NoticeStandstill();
  while (loop_.StartNext(now)) {
  }
  loop_.EndTurn(now);
  loop_.SendReplies();
  loop_.output()->audits.clear();
  loop_.output()->command_latencies.clear();
  if (now >= look_at_) {
    look_at_ = now + 1s;
    loop_.SetExpiryClock(Wall(), loop_.Status());
    const core::Status copy = loop_.CheckCopy(now);
    if (!copy.ok()) return set_.MustRebuild(zone_, copy.message());
  }
  if (is_asked_to_stop_ && loop_.MayEnd(now)) return set_.Exit(zone_);
  UseRegionalStore();
  const core::Instant next = loop_.RetryRefused() ? now : std::min(loop_.NextDeadline(), look_at_);
  TurnAt(std::max<core::Instant>(next, now + 20us));
}

core::WallMs SimNode::Wall() const {
  return world_.WallOf(set_.region());
}

void SimNode::Carry(replicator::RegionEffect& effect) {
  if (std::holds_alternative<replicator::FlushStore>(effect)) {
    Flush();
  } else if (!std::holds_alternative<replicator::Done>(effect) &&
             !std::holds_alternative<replicator::News>(effect)) {
    set_.Carry(zone_, std::move(effect));
  }
}

// ---- The disk.

bool SimNode::SaveRecord(const RegionRecord& record) {
  if (disk_.store.full) return false;
  disk_.record = record;
  return true;
}

void SimNode::Digest(const GatewayOutput::Digest& wanted) {
  After(1ms, [this, wanted] {
    loop_.gateway().OnDigest(Now(), wanted.ticket, core::DigestShard(rows_, wanted.shard),
                             loop_.output());
  });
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

// ---- The network.

void SimNode::ReceiveFromClient(ClientPeer peer, std::string bytes) {
  loop_.ReceiveFromClient(Now(), peer, core::SharedBytes(std::move(bytes)), nullptr);
  loop_.TakeWork(Now());
}

void SimNode::ReceiveFromNode(NodeMessage message) {
  if (message.kind != NodeMessage::Kind::kRequest) return loop_.ReceiveResponse(std::move(message));
  loop_.ReceiveRequest(Now(), std::move(message));
  loop_.TakeWork(Now());
}

bool SimNode::SendToClient(ClientPeer, core::SharedBytes bytes) {
  set_.Respond(bytes);
  return true;
}

uint64_t SimNode::ConnectionTo(NodeNumber peer) const {
  return peer == NodeNumber() ? 0 : set_.Connection(zone_, peer.value() - 1U);
}

void SimNode::SendHeartbeat(replicator::Heartbeat beat) {
  set_.SendHeartbeat(zone_, beat);
}

void SimNode::SendToNode(NodeMessage message) {
  set_.SendToNode(zone_, std::move(message));
}

// ---- What the Registrar and the NodeKeeper do.

void SimNode::Order(KeeperOrder order) {
  quorum_queue::OrderDone done;
  done.ticket = std::visit([](const auto& one) { return one.ticket; }, order);
  done.status = core::Status::Unavailable("a simulated node runs no keeper");
  After(1ms, [this, done] { loop_.gateway().OnOrderDone(Now(), done, loop_.output()); });
}

void SimNode::UseRegionalStore() {
  if (is_calling_store_ || !set_.ReachesStore(zone_)) return;
  const std::optional<core::WriterEpoch> above = node().WantedGrant();
  const core::WriterEpoch keeper = node().KeeperTerm();
  const bool takes_keeper = keeper > node().record().keeper;
  if (!above && !takes_keeper && world_.now() < read_store_at_) return;
  read_store_at_ = world_.now() + 200ms;
  is_calling_store_ = true;
  std::optional<quorum_queue::Grant> grant;
  if (takes_keeper) {
    set_.Change(
        [&](RegionRecord record) { return replicator::WithKeeper(std::move(record), keeper); });
  } else if (above) {
    grant = set_.TakeGrant(*above);
  } else if (const auto copy = node().CopyToUnlist()) {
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
