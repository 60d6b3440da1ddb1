// RegionGateways: a Gateway in the process of each region of a World. It stands still with it, and
// all that it has in memory is gone with it.
#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/messaging/model/keys.h"
#include "core/messaging/model/user_rows.h"
#include "replicator/tests/world.h"
#include "router/gateway/gateway.h"
#include "router/requests/strangers.h"

namespace homeport::router {

// A fault of gateways or clients that the checks must find.
enum class PlantedBug {
  kNone,
  kTellsNoNews,        // a gateway does not hear what is new
  kAcknowledgesAll,    // it takes for acknowledged what it has not even given out
  kNewIdsAfterCrash,   // a client sends again under another id what may have been accepted
  kKeepsSnapshotOnly,  // it keeps how far it is before what it got
  kHidesResync,        // its application is not told that it begins again
};

class RegionGateways {
 public:
  // Takes a reply. False: whoever it is for is gone, or does not read.
  using Send = std::function<bool(const GatewayOutput::Reply& reply)>;

  RegionGateways(replicator::World* world, const core::MessagingOptions& messaging,
                 uint32_t follow_writes, PlantedBug bug)
      : world_(*world), bug_(bug) {
    config_.cluster = "feed";
    config_.shards = world_.shards();
    config_.messaging = messaging;
    config_.follow_writes = follow_writes;
    config_.follow_stay_seconds = 1;
    for (size_t region = 0; region < world_.regions(); ++region) {
      core::RegionConfig& one = config_.regions.emplace_back();
      one.name = "r" + std::to_string(region + 1);
      one.incarnation = world_.incarnation(region);
      one.gateway = "sim:" + one.name;
      fronts_.emplace_back(&world_, region, &fence_);
    }
    world_.OnNews([this](size_t region, const replicator::News& news) { Tell(region, news); });
  }

  void SendBy(Send send) { send_ = std::move(send); }
  // With `fence = lease`: whether a region may accept writes, as of the moment that it is asked.
  using Fence = std::function<core::Status(size_t region)>;
  void FenceBy(Fence fence) { fence_ = std::move(fence); }
  const core::ClusterConfig& config() const { return config_; }
  // Another one for each start of this gateway; 0: it does not run.
  uint64_t LifeOf(size_t region) {
    if (!world_.Runs(region)) return 0;
    Running(region);
    return fronts_[region].life;
  }
  // Only the gateway: its region goes on.
  void Restart(size_t region) {
    if (world_.Runs(region)) Start(region);
  }
  void Receive(size_t region, ClientPeer peer, std::string bytes) {
    if (!world_.Runs(region)) return;
    Running(region);
    fronts_[region].inbox.emplace_back(peer, std::move(bytes));
    TurnAfter(region, core::Duration(0));
  }
  size_t long_polls() {
    size_t polls = 0;
    for (size_t region = 0; region < fronts_.size(); ++region) {
      if (world_.Runs(region)) polls += Running(region).long_polls();
    }
    return polls;
  }

 private:
  // The region that a gateway stands in front of.
  class View : public RegionView {
   public:
    View(replicator::World* world, size_t region, const Fence* fence)
        : world_(*world), region_(region), fence_(*fence) {}
    bool ready() const override { return world_.region(region_).ready(); }
    replicator::RegionStatus Status() const override { return world_.region(region_).Status(); }
    router::QueueGroups QueueGroups() const override { return {}; }
    core::Duration SilenceOf(core::Incarnation region, core::Instant) const override {
      if (world_.Answers(region.value() - 1u)) return core::Duration(0);
      return std::chrono::hours(1);
    }
    core::Status AcceptsWrites() const override {
      return fence_ ? fence_(region_) : core::Status();
    }

   private:
    replicator::World& world_;
    const size_t region_;
    const Fence& fence_;
  };
  struct Front {
    Front(replicator::World* world, size_t region, const Fence* fence)
        : view(world, region, fence) {}
    View view;
    std::unique_ptr<Gateway> gateway;
    uint64_t life = 0;
    uint64_t region_life = 0;  // in which it was started
    std::deque<std::pair<ClientPeer, std::string>> inbox;
    std::optional<core::Instant> next_turn;
  };

  void Start(size_t region) {
    Front& front = fronts_[region];
    ++front.life;
    front.region_life = world_.life(region);
    front.inbox.clear();
    GatewayOptions options;
    options.config = config_;
    options.region = config_.regions[region].name;
    front.gateway =
        std::make_unique<Gateway>(std::move(options), &world_.rows(region), &front.view);
  }
  // REQUIRES: the region runs.
  Gateway& Running(size_t region) {
    Front& front = fronts_[region];
    if (front.gateway == nullptr || front.region_life != world_.life(region)) Start(region);
    return *front.gateway;
  }

  void TurnAfter(size_t region, core::Duration after) {
    Front& front = fronts_[region];
    const core::Instant at = world_.now() + std::max(after, core::Duration(0));
    if (front.next_turn && *front.next_turn <= at) return;
    front.next_turn = at;
    world_.At(at - world_.now(), [this, region, at] {
      if (fronts_[region].next_turn == at) Turn(region);
    });
  }
  void Turn(size_t region) {
    Front& front = fronts_[region];
    front.next_turn.reset();
    if (!world_.Runs(region)) return;
    if (!world_.Answers(region)) return TurnAfter(region, std::chrono::milliseconds(20));
    Gateway& gateway = Running(region);
    GatewayOutput out;
    for (const auto& [peer, bytes] : std::exchange(front.inbox, {})) {
      gateway.Receive(world_.now(), peer, bytes, &out);
    }
    const auto due = gateway.NextDeadline();
    if (due && *due <= world_.now()) gateway.Tick(world_.now(), &out);
    CarryOut(region, &out);
  }
  void Tell(size_t region, const replicator::News& news) {
    if (bug_ == PlantedBug::kTellsNoNews) return;
    GatewayOutput out;
    Running(region).OnNews(world_.now(), news, &out);
    CarryOut(region, &out);
  }

  void CarryOut(size_t region, GatewayOutput* out) {
    Front& front = fronts_[region];
    for (replicator::Execute& command : out->commands) {
      // Not in the midst of what the region does.
      world_.At(core::Duration(0), [this, region, life = front.life, command] {
        if (LifeOf(region) == life) Run(region, life, command);
      });
    }
    for (const GatewayOutput::Inquiry& asked : out->inquiries) Inquire(region, asked);
    for (const GatewayOutput::Reply& reply : out->replies) {
      if (!send_(reply)) front.gateway->ReplyRefused(reply.peer, reply.number);
    }
    // A turn takes time.
    const auto next = front.gateway->NextDeadline();
    if (next) TurnAfter(region, std::max<core::Duration>(*next - world_.now(), kTurn));
  }
  // There and back; nobody answers for a region that is away.
  void Inquire(size_t region, const GatewayOutput::Inquiry& asked) {
    const size_t other = asked.region.value() - 1u;
    world_.At(kWay, [this, region, other, uin = asked.uin, life = fronts_[region].life] {
      if (!world_.Runs(other) || !world_.Answers(other)) return;
      GatewayOutput told;
      Running(other).Receive(world_.now(), ClientPeer((1 << 20) + region),
                             EncodeRequest(++inquiries_, ShowRequest{uin}), &told);
      if (told.replies.empty()) return;
      const bool is_nobody = SaysNobody(DecodeResponse(told.replies[0].bytes)->body);
      world_.At(kWay, [this, region, uin, life, is_nobody] {
        if (LifeOf(region) != life) return;
        GatewayOutput out;
        Running(region).OnWord(world_.now(), uin, is_nobody, &out);
        CarryOut(region, &out);
      });
    });
  }
  void Run(size_t region, uint64_t life, const replicator::Execute& execute) {
    core::Command command = execute.command;
    if (bug_ == PlantedBug::kAcknowledgesAll) AcknowledgeAll(region, &command);
    world_.TryInside(region, std::move(command),
                     [this, region, life, ticket = execute.ticket](const auto& result) {
                       if (fronts_[region].life != life) return;  // it was restarted alone
                       GatewayOutput out;
                       Running(region).OnDone(world_.now(), {ticket, result}, &out);
                       CarryOut(region, &out);
                     });
  }
  void AcknowledgeAll(size_t region, core::Command* command) {
    auto* told = std::get_if<core::Acknowledge>(command);
    if (told == nullptr) return;
    const core::ShardId shard = core::ShardOf(told->user, world_.shards());
    const auto last = world_.rows(region).Last(core::InboxPrefix(shard, told->user),
                                               core::InboxEndKey(shard, told->user));
    if (last) told->messages = core::PlaceOfInboxKey(last->first).stamp;
  }

  static constexpr core::Duration kTurn = std::chrono::microseconds(100);
  static constexpr core::Duration kWay = std::chrono::milliseconds(20);  // to another region

  replicator::World& world_;
  const PlantedBug bug_;
  core::ClusterConfig config_;
  std::deque<Front> fronts_;
  Send send_;
  Fence fence_;
  uint64_t inquiries_ = 0;
};

}  // namespace homeport::router
