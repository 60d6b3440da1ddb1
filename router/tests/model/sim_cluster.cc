#include "router/tests/model/sim_cluster.h"

#include <stdexcept>
#include "core/messaging/model/chat_rows.h"

namespace homeport::router {
namespace {

using namespace std::chrono_literals;

replicator::WorldOptions ClusterOptionsOf(uint64_t seed) {
  replicator::WorldOptions options;
  options.seed = seed;
  options.regions = SimCluster::kRegions;
  options.shards = static_cast<uint16_t>(1 + seed % 3);
  options.keeps_order = true;
  options.wan_delay_max = seed % 5 < 2 ? 100ms : 20ms;
  options.region.entry_bytes_max = seed % 7 < 3 ? 600 : 512 << 10;
  options.region.flush_every = 500ms;
  options.region.takeover = {150ms, 2s, 300ms};
  options.region.messaging.format = core::kChatFormat;
  options.region.messaging.recall_within = 1h;
  return options;
}

}  // namespace

SimCluster::SimCluster(uint64_t seed, bool has_nodes)
    : all_(ClusterOptionsOf(seed), has_nodes ? kRegions : 0, {}) {
  if (has_nodes) return;
  // Simulated daemons have no janitor, which would find nothing to index in an empty store.
  core::WriteBatch indexed;
  indexed.Put(core::UpkeepKey(core::UpkeepRow::kHasMemberships), "");
  for (size_t region = 0; region < kRegions; ++region) {
    core::Store& store = world().store(region);
    CHECK(store.Write(indexed).ok() && store.Flush().ok(), "a new disk has room");
  }
  daemons_.emplace(&world(), world().options().region.messaging, 0, PlantedBug::kNone);
  daemons_->SendBy([this](const GatewayOutput::Reply& reply) {
    if (reply.number == attempts_) response_ = DecodeResponse(reply.bytes)->body;
    return true;
  });
}

ResponseBody SimCluster::Attempt(size_t region, const RequestBody& request) {
  const uint64_t number = ++attempts_;
  response_.reset();
  const size_t zone = world().Random(NodeSet::kZones);
  const auto process = [&]() -> uint64_t {
    if (daemons_) return daemons_->LifeOf(region);
    const SimNode* node = all_.sets[region]->node(zone);
    return node != nullptr ? node->process() : 0;
  };
  const uint64_t asked = process();
  if (daemons_) {
    daemons_->Receive(region, ClientPeer(number), EncodeRequest(number, request));
  } else {
    all_.sets[region]->Ask(zone, request, [this, number](const ResponseBody& body) {
      if (number == attempts_) response_ = body;
    });
  }
  world().RunUntil([&] { return response_ || asked == 0 || process() != asked; }, 15s);
  return response_.value_or(core::Status::Unavailable("no response"));
}

ResponseBody SimCluster::Call(core::Uin account, const RequestBody& request,
                              const std::function<void()>& when_stuck) {
  size_t& region = homes_[account];
  for (int attempt = 1;; ++attempt) {
    if (world().IsDead(region)) region = LiveRegion();
    responder_ = region;
    ResponseBody body = Attempt(region, request);
    const auto* error = std::get_if<core::Status>(&body);
    const bool is_moved = error != nullptr && error->code() == core::Code::kMoved;
    if (!is_moved && (error == nullptr || !core::IsNotNow(error->code()))) return body;
    if (attempt == 500) throw std::runtime_error("a client waits for ever: " + error->message());
    if (is_moved) region = error->home().value() - 1U;
    if (attempt % 12 == 0 && when_stuck) when_stuck();
    if (!is_moved || attempt > 2) world().RunFor(100ms);
  }
}

size_t SimCluster::LiveRegion() {
  size_t region = world().Random(kRegions);
  while (!world().Runs(region)) region = (region + 1) % kRegions;
  return region;
}

void SimCluster::CrashPrimary() {
  world().At(std::chrono::microseconds(world().Random(10'000)), [this, region = LiveRegion()] {
    if (daemons_) return world().RestartRegion(region);
    NodeSet* set = all_.sets[region];
    const core::ShardId shard(static_cast<uint16_t>(world().Random(world().shards())));
    const size_t zone = set->PrimaryOf(shard).value_or(0);
    set->Crash(zone, true);
    world().At(500ms, [set, zone] { set->StartNode(zone); });
  });
}

void SimCluster::SetIsolated(size_t region, bool is_isolated) {
  for (const size_t step : {1, 2}) world().SetCut(region, (region + step) % kRegions, is_isolated);
}

void SimCluster::FailOver(size_t region) {
  world().Kill(region);
  for (size_t any = 0; any < kRegions; ++any) SetIsolated(any, false);
  if (!failovers_.Begin({region}, LiveRegion()) ||
      !world().RunUntil([&] { return world().IsDead(region); }, 120s)) {
    throw std::runtime_error("a failover does not finish\n" + all_.Describe());
  }
}

void SimCluster::ReturnTails() {
  for (size_t region = 0; region < kRegions; ++region) {
    if (world().IsDead(region)) world().GiveOutTail(region);
  }
}

void SimCluster::Settle() {
  Heal();
  // A region looks idle for a moment before it adopts an account.
  for (int round = 0; round < 2; ++round) {
    world().RunFor(20ms);
    if (!world().RunToRest(180s)) throw std::runtime_error("no rest\n" + all_.Describe());
  }
}

}  // namespace homeport::router
