// A region that dies, comes back as a new one and gets its users back, ten times, while others
// fail: the tenth time is as the first (docs/internals/return.md).
#include <gtest/gtest.h>

#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"
#include "replicator/tests/returns.h"

namespace homeport::replicator {
namespace {

constexpr int kFlips = 10;

class Flips {
 public:
  explicit Flips(uint64_t seed) : world_(OptionsOf(seed)) {}

  void Run() {
    chat_.AllowMoves();
    chat_.CreatePeople(2);
    chat_.CreateGroups();
    Fail();
    for (int n = 0; n < kFlips && !testing::Test::HasFailure(); ++n) {
      SCOPED_TRACE("flip " + std::to_string(n + 1));
      Flip();
    }
    fails_ = false;
    world_.StopChaos();
    ASSERT_TRUE(world_.RunUntil([&] { return chat_.Done(); }, seconds(300))) << "all are accepted";
    ASSERT_TRUE(world_.RunToRest(seconds(180))) << "comes to rest";
    EXPECT_TRUE(world_.violations().empty()) << world_.violations()[0];
    EXPECT_EQ(DigestDifference(world_), "");
    for (const size_t region : {size_t{1}, size_t{2}, home_}) chat_.Check(region);
    for (const Chat::Person& person : chat_.people()) {
      const size_t home = person.home == 0 ? home_ : person.home;
      EXPECT_EQ(world_.ServingRegions(person.uin), std::vector<size_t>{home}) << person.uin;
    }
  }

 private:
  static WorldOptions OptionsOf(uint64_t seed) {
    WorldOptions options = RandomWorld(seed);
    options.regions = 3;
    options.region.takeover = {milliseconds(150), seconds(2), milliseconds(300)};
    return options;
  }

  // Of the two that stay; and what is between all of them.
  void Fail() {
    if (!fails_) return;
    const size_t region = 1 + world_.Random(2);
    const auto later = milliseconds(100 + world_.Random(2000));
    switch (world_.Random(5)) {
      case 0: {
        const size_t replica = world_.Random(world_.replicas());
        world_.CrashReplica(region, replica);
        world_.At(later, [=, this] { world_.StartReplica(region, replica); });
        break;
      }
      case 1:
        world_.RestartRegion(region);
        break;
      case 2: {
        const size_t other = region == 1 ? 2 : home_;
        world_.SetCut(region, other, true);
        world_.At(later, [=, this] { world_.SetCut(region, other, false); });
        break;
      }
      case 3:
        world_.Pause(region, later);
        break;
      default:
        JumpClock(&world_, region);
    }
    world_.At(milliseconds(200 + world_.Random(1500)), [this] { Fail(); });
  }

  void Flip() {
    chat_.StartSending(4);
    world_.RunFor(milliseconds(world_.Random(1500)));
    const size_t dead = home_;
    const size_t heir = 1 + world_.Random(2);
    // Cut off, and working on, or dead at once.
    if (world_.Chance(500)) world_.Kill(dead);
    failovers_.SetCut(dead, true);
    ASSERT_TRUE(failovers_.Begin({dead}, heir));
    ASSERT_TRUE(world_.RunUntil([&] { return !failovers_.state().attempt; }, seconds(120)));
    chat_.StartSending(2);
    failovers_.SetCut(dead, false);
    ASSERT_TRUE(world_.RunUntil([&] { return !world_.Runs(dead); }, seconds(60)))
        << "it hears that it is dead";
    ASSERT_TRUE(returns_.Begin(dead, [this](size_t now) { home_ = now; }));
    ASSERT_TRUE(world_.RunUntil([&] { return returns_.Done(); }, seconds(120)))
        << "it serves again";
    for (const Chat::Person& person : chat_.people()) {
      if (person.home != 0) continue;
      ++moving_;
      world_.Do(heir, core::MoveHome{person.uin, world_.incarnation(home_)},
                [this](const core::CommandResult& moved) {
                  EXPECT_TRUE(moved.status.ok()) << moved.status;
                  --moving_;
                });
    }
    ASSERT_TRUE(world_.RunUntil([&] { return moving_ == 0; }, seconds(120)))
        << "all are moved back";
  }

  World world_;
  Failovers failovers_{&world_};
  Returns returns_{&world_, &failovers_};
  Chat chat_{&world_};
  size_t home_ = 0;  // of those who were born in region 0
  size_t moving_ = 0;
  bool fails_ = true;
};

TEST(RegionFlipsTest, TheTenthTimeIsAsTheFirst) {
  RunSeeds(5, [](uint64_t seed) { Flips(seed).Run(); });
}

}  // namespace
}  // namespace homeport::replicator
