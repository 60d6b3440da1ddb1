// Regions with nodes under one chosen fault at a time, and the planted bugs that these and the
// random worlds must find. See docs/internals/testing.md.
#include <gtest/gtest-spi.h>

#include "core/planted.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"
#include "router/tests/nodes/node_world.h"

namespace homeport::router {
namespace {

using namespace std::chrono_literals;
using core::ShardId;
using replicator::RegionRecord;
using replicator::World;
using std::chrono::milliseconds;

// Two regions at rest after some traffic. The first has nodes.
struct CalmWorld : NodeWorld {
  explicit CalmWorld(uint64_t seed) : CalmWorld(Options(seed), {}) {}
  CalmWorld(const replicator::WorldOptions& options, const NodeSetOptions& nodes)
      : NodeWorld(options, 1, nodes), set(*sets[0]), chat(&world) {
    chat.CreatePeople(3);
    world.RunFor(5s);
    chat.StartSending(30);
    world.RunFor(milliseconds(200 + world.Random(500)));
  }
  static replicator::WorldOptions Options(uint64_t seed) {
    replicator::WorldOptions options;
    options.seed = seed;
    options.regions = 2;
    options.shards = 3;
    return options;
  }
  // Returns the time until every shard has committed a command that entered in `zone`.
  core::Duration TimeToServe(size_t zone) {
    const core::Instant begun = world.now();
    const auto left = std::make_shared<int>(world.shards());
    for (ShardId shard(0); shard.value() < world.shards(); ++shard) {
      set.Ask(zone, core::AllocateIds{1, shard}, [left](const ResponseBody& body) {
        *left -= std::holds_alternative<core::Status>(body) ? 0 : 1;
      });
    }
    return world.RunUntil([&] { return *left == 0; }, 10s) ? world.now() - begun : 10s;
  }
  // Returns the response of the node in `zone`, or an error if none comes.
  ResponseBody Call(size_t zone, const RequestBody& request) {
    const auto response = std::make_shared<std::optional<ResponseBody>>();
    set.Ask(zone, request, [response](const ResponseBody& body) { *response = body; });
    world.RunUntil([&] { return response->has_value(); }, 10s);
    return response->value_or(ResponseBody(core::Status::Unavailable("no response")));
  }
  void ExpectNothingLost() {
    world.StopChaos();
    ASSERT_TRUE(world.RunUntil([&] { return chat.Done(); }, 120s));
    replicator::ExpectRestAndEqual(world, chat);
    EXPECT_EQ(set.Difference(), "");
    EXPECT_TRUE(world.violations().empty()) << world.violations()[0];
  }

  NodeSet& set;
  replicator::Chat chat;
};

void LoseAZoneAndAllStores(uint64_t seed) {
  CalmWorld calm(seed);
  calm.world.SetCut(0, 1, true);
  calm.set.SetStoreDown(true);
  const size_t zone = seed % 3;
  const bool is_noticed = seed % 2 == 0;
  calm.SetZoneLost(&calm.set, zone, true, is_noticed);
  ASSERT_LT(calm.TimeToServe((zone + 1) % 3), is_noticed ? 100ms : 700ms) << "the gap is too long";
  calm.ExpectNothingLost();
}

TEST(NodeFaultsTest, AZoneIsLostWhileTheWanAndBothStoresAreDown) {
  replicator::RunSeeds(12, LoseAZoneAndAllStores);
}

void CutAFollowerOffFromItsPeers(uint64_t seed) {
  CalmWorld calm(seed);
  const size_t zone = seed % 3;
  calm.set.Change([&](RegionRecord record) {
    return WithDrained(std::move(record), NodeNumber(static_cast<uint8_t>(zone + 1)), true);
  });
  calm.world.RunFor(1s);
  calm.chat.StartSending(150);
  const uint64_t promotions = calm.set.promotions();
  for (size_t other = 0; other < 3; ++other) calm.set.SetCut(other, zone, true, true);
  calm.world.RunFor(2500ms);
  EXPECT_EQ(calm.set.promotions(), promotions) << "leadership does not settle";
}

TEST(NodeFaultsTest, AFollowerThatHearsNoPeerDeposesNobody) {
  replicator::RunSeeds(3, CutAFollowerOffFromItsPeers);
}

TEST(NodeFaultsTest, WithTwoZonesLostRequestsAreRefusedAndNothingIsLost) {
  CalmWorld calm(1);
  calm.SetZoneLost(&calm.set, 0, true);
  calm.SetZoneLost(&calm.set, 1, true);
  int refused = 0;
  for (ShardId shard(0); shard.value() < calm.world.shards(); ++shard) {
    calm.set.Ask(2, core::AllocateIds{1, shard}, [&](const ResponseBody& body) {
      const auto* failure = std::get_if<core::Status>(&body);
      refused += failure != nullptr && core::IsNotNow(failure->code()) ? 1 : 0;
    });
  }
  calm.world.RunFor(15s);
  EXPECT_EQ(refused, 3);
  calm.ExpectNothingLost();
}

TEST(NodeFaultsTest, ANodeWithoutAQuorumServesLocalRequestsAndAsksToBeAvoided) {
  CalmWorld calm(1);
  EXPECT_FALSE(std::get<HelloAnswer>(calm.Call(2, HelloRequest{})).avoid);
  calm.SetZoneLost(&calm.set, 0, true);
  calm.SetZoneLost(&calm.set, 1, true);
  calm.world.RunFor(5s);
  EXPECT_TRUE(std::get<HelloAnswer>(calm.Call(2, HelloRequest{})).avoid);
  EXPECT_FALSE(std::get<RegionReport>(calm.Call(2, StatusRequest{})).ready);
  EXPECT_TRUE(std::holds_alternative<DigestAnswer>(calm.Call(2, DigestRequest{ShardId(0)})));
}

TEST(NodeFaultsTest, APromotedFollowerHasTheIndexThatItsJanitorBuilds) {
  CalmWorld calm(1);
  GroupsRequest request;
  request.user = calm.world.MustCreate(0, core::AccountKind::kUser, "indexed");
  const size_t zone =
      calm.set.PrimaryOf(core::ShardOf(request.user, calm.world.shards())).value_or(0);
  calm.set.Crash(zone, true);
  EXPECT_TRUE(std::holds_alternative<ChatResponse>(calm.Call((zone + 1) % 3, request)));
}

TEST(NodeFaultsTest, PrimariesAreSpreadAndReturnAfterABlock) {
  replicator::WorldOptions options = CalmWorld::Options(1);
  options.keeps_order = true;
  CalmWorld calm(options, {});
  const auto zones = [&] {
    std::vector<size_t> of_shards;
    for (uint16_t i = 0; i < 3; ++i)
      of_shards.push_back(calm.set.PrimaryOf(ShardId(i)).value_or(9));
    return of_shards;
  };
  EXPECT_EQ(zones(), (std::vector<size_t>{0, 1, 2}));
  for (const bool is_blocked : {true, false}) {
    calm.set.Change(
        [&](RegionRecord record) { return WithZoneBlocked(std::move(record), "a", is_blocked); });
    for (int i = 0; i < 100; ++i) {
      EXPECT_LT(calm.TimeToServe(i % 3), 50ms);
      calm.world.RunFor(5ms);
    }
    EXPECT_EQ(zones(), (std::vector<size_t>{is_blocked ? 1U : 0U, 1, 2}));
  }
  calm.ExpectNothingLost();
}

// `zone drill` judges a block by the errors that the nodes count.
TEST(NodeFaultsTest, ARequestThatFollowsAMovedShardIsNotCountedAsFailed) {
  CalmWorld calm(1);
  const auto errors = [&] {
    uint64_t sum = 0;
    for (size_t zone = 0; zone < 3; ++zone) {
      for (const uint64_t count : calm.set.node(zone)->stats().errors_by_code) sum += count;
    }
    return sum;
  };
  const uint64_t before = errors();
  for (const bool is_blocked : {true, false}) {
    calm.set.Change(
        [&](RegionRecord record) { return WithZoneBlocked(std::move(record), "a", is_blocked); });
    for (int i = 0; i < 100; ++i) ASSERT_LT(calm.TimeToServe(i % 3), 10s);
    calm.world.RunFor(1s);
  }
  EXPECT_EQ(errors(), before);
}

TEST(NodeFaultsTest, ANodeThatStartsBehindDoesNotCallItselfCaughtUp) {
  CalmWorld calm(1);
  calm.set.Crash(0, true);
  calm.world.RunFor(2s);
  const core::StreamId stream(calm.world.incarnation(0), ShardId(0));
  const core::Seq committed = core::AppliedSeq(calm.set.node(1)->rows(), stream);
  calm.set.StartNode(0);
  const SimNode& node = *calm.set.node(0);
  ASSERT_TRUE(calm.world.RunUntil([&] { return node.node().Nodes()[0].is_caught_up; }, 5s));
  EXPECT_GE(core::AppliedSeq(node.rows(), stream), committed);
}

TEST(NodeFaultsTest, ARegionThatWasAwayPastTheRetentionLimitSaysSo) {
  replicator::WorldOptions options = CalmWorld::Options(1);
  options.region.flush_every = 500ms;
  options.region.retention_time = 5s;
  options.regions = 3;
  CalmWorld calm(options, {});
  World& world = calm.world;
  for (const size_t region : {0, 1, 2}) world.GiveUp(region);
  for (const size_t other : {1, 2}) world.SetCut(0, other, true);
  for (int second = 0; second < 20; ++second) {
    calm.chat.StartSending(2);
    world.RunFor(1s);
  }
  for (const size_t other : {1, 2}) world.SetCut(0, other, false);
  const auto says_so = [&] {
    const SimNode* node = calm.set.node(0);
    return node != nullptr &&
           std::ranges::any_of(node->node().Status().streams,
                               [](const auto& lag) { return lag.begins_at.has_value(); });
  };
  EXPECT_TRUE(world.RunUntil(says_so, 20s)) << calm.set.Describe();
}

// Each node has one spare grant, and can get no other.
void PauseEachPrimaryWithoutTheStore(uint64_t seed) {
  CalmWorld calm(seed);
  calm.set.SetStoreDown(true);
  for (int i = 0; i < 5; ++i) {
    calm.set.Pause(calm.set.PrimaryOf(ShardId(0)).value_or(0), 1200ms);
    calm.world.RunFor(2s);
  }
  calm.ExpectNothingLost();
}

TEST(NodeFaultsTest, NoGrantIsUsedTwiceWhileTheRegionalStoreIsDown) {
  replicator::RunSeeds(2, PauseEachPrimaryWithoutTheStore);
}

// Node 3 has been given up, and returns while node 1, which trims, cannot read the regional store.
void RebuildUnseenByThePrimary(uint64_t seed) {
  replicator::WorldOptions options = CalmWorld::Options(seed);
  options.region.flush_every = 50ms;
  options.wan_delay_max = 5ms;
  CalmWorld calm(options, {core::Placement::kTogether, 2s, 1s});
  calm.chat.StartSending(100);
  calm.set.Crash(2, true);
  ASSERT_TRUE(calm.world.RunUntil([&] { return !calm.set.record().nodes[2].is_listed(); }, 5s));
  calm.world.RunFor(300ms);
  calm.set.SetCutFromStores(0, true);
  calm.set.StartNode(2);
  calm.world.RunFor(4s);
  EXPECT_EQ(calm.set.rebuilds(), 1U);
  calm.ExpectNothingLost();
}

TEST(NodeFaultsTest, ANewCopyHoldsTrimmingAtAPrimaryThatIsCutOffFromTheStore) {
  replicator::RunSeeds(2, RebuildUnseenByThePrimary);
}

// Region 2 is failed over while it still writes, and only region 0 can pull from it. Region 0 has
// frozen and reported when its nodes restart without the global store.
void RestartWhileFrozen(uint64_t seed) {
  replicator::WorldOptions options = CalmWorld::Options(seed);
  options.regions = 3;
  options.region.takeover = {150ms, 2s, 300ms};
  CalmWorld calm(options, {});
  World& world = calm.world;
  replicator::Failovers failovers(&world);
  calm.chat.AllowMoves();
  calm.chat.StartSending(60);
  world.SetCut(1, 2, true);
  failovers.SetCut(1, true);
  failovers.SetCut(2, true);
  ASSERT_TRUE(failovers.Begin({2}, 0));
  world.RunFor(3s);
  failovers.SetCut(0, true);
  failovers.SetCut(1, false);
  calm.chat.StartSending(30);
  world.RestartRegion(0);
  world.RunFor(3s);
  failovers.SetCut(0, false);
  const auto describe = [&] {
    const replicator::TakeoverStatus other = world.region(1).Status().takeover;
    std::string text =
        fmt::format("{}region 1 waits for {}\n", calm.set.Describe(), other.waits_for);
    for (const core::Cut& cut : failovers.state().attempt->cuts) {
      text += fmt::format("shard {} is cut at {}; region 1 has {}\n", cut.stream.shard().value(),
                          cut.last.value(), world.region(1).AppliedOf(cut.stream).value());
    }
    return text;
  };
  ASSERT_TRUE(world.RunUntil([&] { return world.IsDead(2); }, 30s)) << describe();
  world.RunFor(1s);
  EXPECT_TRUE(world.violations().empty()) << world.violations()[0];
}

TEST(NodeFaultsTest, AFreezeOutlivesAllPrimaries) {
  replicator::RunSeeds(2, RestartWhileFrozen);
}

// ---- Planted bugs.

struct Planted {
  const char* bug;
  void (*run)(uint64_t seed);
  uint64_t first_seed = 1;  // Where the search begins, to keep the test short.
};
void PrintTo(const Planted& planted, std::ostream* out) {
  *out << planted.bug;
}

class PlantedNodeBugTest : public testing::TestWithParam<Planted> {};

TEST_P(PlantedNodeBugTest, IsFound) {
  const Planted& planted = GetParam();
  const uint64_t seeds = replicator::NumberOf("HOMEPORT_SEEDS", 1000);
  for (uint64_t seed = planted.first_seed; seed < planted.first_seed + seeds; ++seed) {
    testing::TestPartResultArray results;
    {
      const core::ScopedPlantedBug bug(planted.bug);
      const testing::ScopedFakeTestPartResultReporter reporter(
          testing::ScopedFakeTestPartResultReporter::INTERCEPT_ONLY_CURRENT_THREAD, &results);
      planted.run(seed);
    }
    if (results.size() == 0) continue;
    fmt::print("seed {}: {:.400}\n", seed, results.GetTestPartResult(0).message());
    planted.run(seed);  // Without the bug, this seed must pass.
    return;
  }
  FAIL() << planted.bug << " was not found";
}

INSTANTIATE_TEST_SUITE_P(
    Rules, PlantedNodeBugTest,
    testing::Values(Planted{"no-spare-grant", LoseAZoneAndAllStores},
                    Planted{"no-pre-vote", CutAFollowerOffFromItsPeers},
                    Planted{"spare-grant-reused", PauseEachPrimaryWithoutTheStore},
                    Planted{"record-not-gossiped", RebuildUnseenByThePrimary},
                    Planted{"checkpoint-before-listing", RebuildUnseenByThePrimary},
                    Planted{"freeze-ignored-after-promotion", RestartWhileFrozen},
                    Planted{"no-read-index", RunRandomNodes},
                    Planted{"earlier-round-reused", RunRandomNodes},
                    Planted{"no-barrier", RunRandomNodes},
                    Planted{"refuses-without-barrier", RunRandomNodes},
                    Planted{"trimmed-by-primary-alone", RunRandomNodes},
                    Planted{"rebuilt-as-a-region", RunRandomNodes},
                    Planted{"failover-before-cuts", RunRandomNodes},
                    Planted{"reports-unfrozen", RunRandomNodes}),
    [](const auto& planted) {
      std::string name = planted.param.bug;
      std::ranges::replace(name, '-', '_');
      return name;
    });

}  // namespace
}  // namespace homeport::router
