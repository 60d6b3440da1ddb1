// Regions with `fence = lease` under random faults: cut off from the store, standing still, on
// clocks that drift, and taken over once their lease is over. Whoever writes for a user, at
// whatever gateway, is accepted by one region at a time (docs/internals/coordination.md, "Fence").
#include <gtest/gtest-spi.h>

#include <map>
#include <utility>
#include <vector>

#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"
#include "router/tests/region_gateways.h"
#include "router/tests/region_leases.h"

namespace homeport::router {
namespace {

using core::Uin;
using std::chrono::milliseconds;
using std::chrono::seconds;

struct Seen {
  uint64_t accepted = 0;
  uint64_t unfenced = 0;  // refused for want of a lease
  uint64_t takeovers = 0;
  uint64_t moved = 0;
};

class FencedWorld {
 public:
  FencedWorld(uint64_t seed, PlantedFenceBug bug)
      : world_(OptionsOf(seed)),
        gateways_(&world_, {}, 0, PlantedBug::kNone),
        leases_(&world_, bug),
        failovers_(&world_) {
    gateways_.FenceBy([this](size_t region) {
      core::Status accepts = leases_.AcceptsWrites(region);
      unfenced_ += !accepts.ok();
      return accepts;
    });
    gateways_.SendBy([this](const GatewayOutput::Reply& reply) {
      Take(reply);
      return true;
    });
    failovers_.CommitWhen([this](size_t dead) { return leases_.MarkDead(dead); });
  }

  void Run(Seen* seen) {
    for (size_t home = 0; home < 3; ++home) {
      const std::string name = "user-" + std::to_string(home);
      users_.push_back(world_.MustCreate(home, core::AccountKind::kUser, name));
    }
    ASSERT_TRUE(world_.RunToRest(seconds(60)));
    until_ = world_.now() + seconds(60);
    Write();
    Fail();
    Move();
    world_.At(seconds(world_.Random(10)), [this] { TakeOver(); });
    world_.RunFor(seconds(61));
    world_.StopChaos();
    for (size_t region = 0; region < world_.regions(); ++region) SetCut(region, false);
    ASSERT_TRUE(world_.RunUntil([&] { return !failovers_.state().attempt; }, seconds(60)))
        << "an attempt comes to its end";
    const std::map<Uin, uint64_t> before = std::exchange(accepted_, {});
    ASSERT_TRUE(world_.RunUntil([&] { return accepted_.size() == users_.size(); }, seconds(60)))
        << "writes of all are accepted again";
    EXPECT_TRUE(world_.violations().empty()) << world_.violations()[0];
    for (const auto& [user, count] : before) seen->accepted += count;
    seen->unfenced += unfenced_;
    seen->takeovers += failovers_.state().committed.count();
    seen->moved += moved_;
  }

 private:
  struct Asked {
    Uin user;
    size_t region;
  };

  static replicator::WorldOptions OptionsOf(uint64_t seed) {
    replicator::WorldOptions options = replicator::RandomWorld(seed);
    options.regions = 4;
    options.region.takeover = {milliseconds(150), seconds(2), milliseconds(100)};
    return options;
  }
  bool IsAlive(size_t region) const { return !world_.IsDead(region); }

  // ---- writers: each user writes at any gateway, again and again, whoever was told what

  void Write() {
    const Uin user = users_[world_.Random(users_.size())];
    const size_t region = world_.Random(world_.regions());
    const uint64_t number = ++last_number_;
    asked_[number] = {user, region};
    const core::PutRecord put{user, "notes", "one", std::to_string(number),
                              core::ClientMessageId(number)};
    gateways_.Receive(region, ClientPeer(1), EncodeRequest(number, core::ChangeCommand(put)));
    world_.At(milliseconds(1 + world_.Random(30)), [this] { Write(); });
  }
  void Take(const GatewayOutput::Reply& reply) {
    const auto asked = asked_.extract(reply.number);
    if (asked.empty()) return;
    const auto response = DecodeResponse(reply.bytes);
    ASSERT_TRUE(response.ok()) << response.status();
    const auto* changed = std::get_if<ChangedAnswer>(&response->body);
    if (changed != nullptr) Accepted(asked.mapped(), changed->version.epoch);
  }
  void Accepted(const Asked& asked, core::MastershipEpoch epoch) {
    ++accepted_[asked.user];
    const auto [master, is_new] = masters_.try_emplace({asked.user, epoch}, asked.region);
    EXPECT_EQ(master->second, asked.region) << "two masters of " << asked.user << " in one epoch";
    core::MastershipEpoch& last = epochs_[asked.user];
    EXPECT_FALSE(epoch < last) << "two masters of " << asked.user << ": one whose epoch was over";
    last = std::max(last, epoch);
  }

  // ---- what happens to them

  void SetCut(size_t region, bool cut) {
    leases_.SetCut(region, cut);
    failovers_.SetCut(region, cut);
  }
  void Fail() {
    if (world_.now() >= until_) return;
    const size_t region = world_.Random(world_.regions());
    const size_t other = (region + 1) % world_.regions();
    const auto later = milliseconds(100 + world_.Random(15'000));
    switch (world_.Random(6)) {
      case 0:
      case 1:
        SetCut(region, true);
        world_.At(later, [=, this] { SetCut(region, false); });
        break;
      case 2:
        world_.SetCut(region, other, true);
        world_.At(later / 4, [=, this] { world_.SetCut(region, other, false); });
        break;
      case 3:
        world_.Pause(region, later);
        break;
      case 4:
        world_.RestartRegion(region);
        break;
      default:
        leases_.RestartStore();
    }
    world_.At(milliseconds(world_.Random(3000)), [this] { Fail(); });
  }
  // As its gateway would.
  void Move() {
    if (world_.now() >= until_) return;
    const Uin user = users_[world_.Random(users_.size())];
    const size_t to = world_.Random(world_.regions());
    const std::vector<size_t> homes = world_.ServingRegions(user);
    if (homes.size() == 1 && IsAlive(to) && leases_.AcceptsWrites(homes[0]).ok()) {
      world_.Try(homes[0], core::MoveHome{user, world_.incarnation(to)},
                 [this](const core::CommandResult& result) { moved_ += result.changed; });
    }
    world_.At(milliseconds(world_.Random(2000)), [this] { Move(); });
  }
  // Somebody begins when a region is cut off from the store, and it is over with its lease.
  void TakeOver() {
    if (world_.now() >= until_) return;
    std::vector<size_t> alive;
    for (size_t region = 0; region < world_.regions(); ++region) {
      if (IsAlive(region)) alive.push_back(region);
    }
    const size_t dead = alive[world_.Random(alive.size())];
    std::erase(alive, dead);
    if (alive.size() > 1 && failovers_.Begin({dead}, alive[world_.Random(alive.size())])) {
      const auto attempt = failovers_.state().attempt->id;
      SetCut(dead, true);
      for (const size_t other : alive) world_.SetCut(dead, other, true);
      world_.At(seconds(25), [=, this] {
        const auto& state = failovers_.state();
        if (state.attempt && state.attempt->id == attempt) failovers_.Abort();
        SetCut(dead, false);
        for (const size_t other : alive) world_.SetCut(dead, other, false);
      });
    }
    world_.At(seconds(5 + world_.Random(20)), [this] { TakeOver(); });
  }

  replicator::World world_;
  RegionGateways gateways_;
  RegionLeases leases_;
  replicator::Failovers failovers_;
  std::vector<Uin> users_;
  core::Instant until_{};
  uint64_t last_number_ = 0;
  std::map<uint64_t, Asked> asked_;
  std::map<Uin, uint64_t> accepted_;
  std::map<std::pair<Uin, core::MastershipEpoch>, size_t> masters_;
  std::map<Uin, core::MastershipEpoch> epochs_;  // the highest that a write was accepted in
  uint64_t unfenced_ = 0;
  uint64_t moved_ = 0;
};

TEST(FencedWorldsTest, OneRegionAtATimeAcceptsWhatAUserWrites) {
  Seen seen;
  replicator::RunSeeds(
      10, [&](uint64_t seed) { FencedWorld(seed, PlantedFenceBug::kNone).Run(&seen); });
  if (replicator::NumberOf("HOMEPORT_SEED", 0) != 0 || testing::Test::HasFailure()) return;
  EXPECT_GT(seen.accepted, 1000u);
  EXPECT_GT(seen.unfenced, 1000u);
  EXPECT_GT(seen.takeovers, 5u);
  EXPECT_GT(seen.moved, 50u);
}

// ---- each rule left out is noticed

std::string FoundBy(PlantedFenceBug bug) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    testing::TestPartResultArray results;
    {
      testing::ScopedFakeTestPartResultReporter reporter(
          testing::ScopedFakeTestPartResultReporter::INTERCEPT_ONLY_CURRENT_THREAD, &results);
      Seen seen;
      FencedWorld(seed, bug).Run(&seen);
    }
    for (int i = 0; i < results.size(); ++i) {
      const std::string message = results.GetTestPartResult(i).message();
      if (message.find("two masters") != std::string::npos) return "two masters";
    }
  }
  return "nothing";
}

TEST(PlantedFenceBugTest, NoFenceIsFound) {
  EXPECT_EQ(FoundBy(PlantedFenceBug::kNoFence), "two masters");
}
TEST(PlantedFenceBugTest, DeadWithLeaseIsFound) {
  EXPECT_EQ(FoundBy(PlantedFenceBug::kDeadWithLease), "two masters");
}

}  // namespace
}  // namespace homeport::router
