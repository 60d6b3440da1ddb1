// Gateways and the client library under random faults: a World with a gateway in each region, and
// devices whose applications are Sessions. docs/internals/testing.md, "Gateways and clients".
#include <gtest/gtest-spi.h>

#include "replicator/tests/chat.h"
#include "replicator/tests/moves.h"
#include "replicator/tests/operators.h"
#include "replicator/tests/region_orders.h"
#include "router/tests/session_devices.h"

namespace homeport::router {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct Seen {
  uint64_t moved = 0;
  uint64_t lost = 0;
  uint64_t late = 0;
  uint64_t crashes = 0;
  uint64_t resyncs = 0;
  uint64_t sent_again = 0;
  uint64_t drained = 0;
  uint64_t blocked = 0;
};

// A region stands still, or only its gateway begins again.
void ScheduleGatewayFaults(replicator::World* world, RegionGateways* gateways,
                           core::Instant until) {
  if (world->now() >= until) return;
  const size_t region = world->Random(world->regions());
  if (world->Chance(300)) {
    world->Pause(region, milliseconds(world->Random(3000)));
  } else {
    gateways->Restart(region);
  }
  world->At(milliseconds(world->Random(3000)),
            [=] { ScheduleGatewayFaults(world, gateways, until); });
}

// A region is drained, or serves nobody for a while.
void ScheduleOrders(replicator::World* world, replicator::RegionOrders* orders,
                    core::Instant until) {
  if (world->now() >= until) return;
  const size_t region = world->Random(world->regions());
  if (world->Chance(600)) {
    orders->Block(region);
  } else {
    orders->Drain(region, world->Random(world->regions()));
  }
  world->At(milliseconds(world->Random(4000)), [=] { ScheduleOrders(world, orders, until); });
}

enum class Acknowledgement { kLazy, kAtOnce };

void RunClients(uint64_t seed, PlantedBug bug, Seen* seen,
                Acknowledgement acknowledgement = Acknowledgement::kLazy) {
  replicator::WorldOptions options = replicator::RandomWorld(seed);
  options.regions = 3;
  core::MessagingOptions& messaging = options.region.messaging;
  messaging.inbox_retention = milliseconds(500 + seed * 97 % 3000);
  messaging.ack_items = acknowledgement == Acknowledgement::kAtOnce ? 1 : 1 + seed % 4;
  messaging.ack_age = milliseconds(700);
  options.region.sweep = {milliseconds(100), milliseconds(20), milliseconds(300)};
  replicator::World world(options);
  RegionGateways gateways(&world, messaging, seed % 3 == 0 ? 3 : 0, bug);
  ClientNetwork network(&world, &gateways);
  replicator::Chat chat(&world);
  chat.AllowMoves();
  chat.CreatePeople(2);
  chat.CreateGroups();
  SessionDevices devices(&world, &chat, &network, &gateways.config(), bug);
  devices.Register(2);
  replicator::Moves moves(&world, &chat);
  replicator::Operators operators(&world);
  replicator::RegionOrders orders(&world, &operators, [&] {
    std::vector<core::Uin> everybody;
    for (const auto& person : chat.people()) everybody.push_back(person.uin);
    for (const auto& group : chat.groups()) everybody.push_back(group.uin);
    return everybody;
  });

  chat.StartSending(15);
  const core::Instant healed = world.now() + seconds(12);
  replicator::ScheduleFaults(&world, healed);
  ScheduleGatewayFaults(&world, &gateways, healed);
  devices.ScheduleCrashes(healed);
  if (seed % 4 == 0) ScheduleOrders(&world, &orders, healed);
  if (seed % 2 == 0) moves.Schedule(healed);
  world.RunFor(seconds(13));
  world.StopChaos();
  network.StopChaos();
  orders.LiftAll();
  ASSERT_TRUE(world.RunUntil([&] { return chat.Done() && moves.Done(); }, seconds(60)))
      << "a client waits for ever";
  ASSERT_TRUE(world.RunUntil([&] { return operators.Done() && orders.Done(); }, seconds(60)))
      << "all that was ordered came to an end";
  // A client whose news were dropped asks again after 30 s.
  world.RunFor(seconds(40));
  EXPECT_EQ(gateways.long_polls(), devices.size()) << "each device waits once";
  if (acknowledgement == Acknowledgement::kAtOnce) devices.CheckAcknowledged();
  devices.Stop();
  devices.Check();
  ASSERT_TRUE(world.RunToRest(seconds(60)));
  EXPECT_TRUE(world.stops().empty()) << world.stops()[0];
  EXPECT_TRUE(world.violations().empty()) << world.violations()[0];
  EXPECT_EQ(replicator::DigestDifference(world), "");
  seen->moved += moves.moved();
  seen->lost += network.lost();
  seen->late += network.late();
  seen->crashes += devices.crashes();
  seen->resyncs += devices.resyncs();
  seen->sent_again += devices.sent_again();
  seen->drained += orders.drained();
  seen->blocked += orders.blocked();
}

TEST(GatewayWorldsTest, EveryDeviceGetsAllOnceWhateverIsLostOnTheWay) {
  Seen seen;
  replicator::RunSeeds(12, [&](uint64_t seed) { RunClients(seed, PlantedBug::kNone, &seen); });
  if (replicator::NumberOf("HOMEPORT_SEED", 0) != 0) return;
  EXPECT_GT(seen.moved, 50u);
  EXPECT_GT(seen.lost, 500u);
  EXPECT_GT(seen.late, 50u);
  EXPECT_GT(seen.crashes, 300u);
  EXPECT_GT(seen.resyncs, 0u);
  EXPECT_GT(seen.sent_again, 10u);
  EXPECT_GT(seen.drained, 0u);
  EXPECT_GT(seen.blocked, 0u);
}

TEST(GatewayWorldsTest, HomesKnowWhatIdleDevicesHave) {
  Seen seen;
  replicator::RunSeeds(4, [&](uint64_t seed) {
    RunClients(seed, PlantedBug::kNone, &seen, Acknowledgement::kAtOnce);
  });
}

struct Planted {
  PlantedBug bug;
  const char* name;
  const char* what;  // a part of what is told of it
};
void PrintTo(const Planted& planted, std::ostream* out) {
  *out << planted.name;
}

class PlantedClientBugTest : public testing::TestWithParam<Planted> {};

TEST_P(PlantedClientBugTest, IsFound) {
  constexpr uint64_t kSeedsMax = 20;
  for (uint64_t seed = 1; seed <= kSeedsMax; ++seed) {
    testing::TestPartResultArray results;
    {
      testing::ScopedFakeTestPartResultReporter reporter(
          testing::ScopedFakeTestPartResultReporter::INTERCEPT_ONLY_CURRENT_THREAD, &results);
      Seen seen;
      RunClients(seed, GetParam().bug, &seen);
    }
    for (int i = 0; i < results.size(); ++i) {
      const std::string message = results.GetTestPartResult(i).message();
      if (!results.GetTestPartResult(i).failed()) continue;
      if (message.find(GetParam().what) == std::string::npos) continue;
      RecordProperty("seed", static_cast<int>(seed));
      RecordProperty("found", message);
      return;
    }
  }
  FAIL() << GetParam().name << " was not found in " << kSeedsMax << " seeds";
}

INSTANTIATE_TEST_SUITE_P(
    Rules, PlantedClientBugTest,
    testing::Values(Planted{PlantedBug::kTellsNoNews, "TellsNoNews", "received"},
                    Planted{PlantedBug::kAcknowledgesAll, "AcknowledgesAll", "trimmed is"},
                    Planted{PlantedBug::kNewIdsAfterCrash, "NewIdsAfterCrash", "twice"},
                    Planted{PlantedBug::kKeepsSnapshotOnly, "KeepsSnapshotOnly", "a gap"},
                    Planted{PlantedBug::kHidesResync, "HidesResync", "a gap"}),
    [](const auto& planted) { return planted.param.name; });

}  // namespace
}  // namespace homeport::router
