// Regions with nodes under random faults, and the planted bugs that these worlds must find. See
// docs/simulation.md.
#include <gtest/gtest-spi.h>

#include "core/messaging/entries/takeovers.h"
#include "core/planted.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"
#include "replicator/tests/moves.h"
#include "router/tests/nodes/register_clients.h"

namespace homeport::router {
namespace {

using namespace std::chrono_literals;
using core::ShardId;
using replicator::RegionRecord;
using replicator::World;
using std::chrono::milliseconds;

// A world whose first `with_nodes` regions have three nodes each. The others are one daemon.
struct NodeWorld {
  NodeWorld(const replicator::WorldOptions& options, size_t with_nodes, const NodeSetOptions& nodes)
      : world(options, [&](World* in, size_t region) -> std::unique_ptr<replicator::RegionDriver> {
          if (region >= with_nodes) return nullptr;
          auto set = std::make_unique<NodeSet>(in, region, nodes);
          sets.push_back(set.get());
          return set;
        }) {}

  void SetZoneLost(NodeSet* set, size_t zone, bool is_lost, bool is_noticed = false) {
    is_lost ? set->Crash(zone, is_noticed) : set->StartNode(zone);
    for (size_t replica = zone; replica < world.replicas(); replica += NodeSet::kZones) {
      if (is_lost) world.CrashReplica(set->region(), replica);
      if (!is_lost && world.Runs(set->region())) world.StartReplica(set->region(), replica);
    }
  }
  std::string Describe() const {
    std::string text = world.violations().empty() ? "" : world.violations()[0] + "\n";
    for (const NodeSet* set : sets) text += set->Describe();
    return text;
  }

  std::vector<NodeSet*> sets;
  World world;
};

struct Seen {
  uint64_t promotions = 0;
  uint64_t rebuilds = 0;
  uint64_t failovers = 0;
  uint64_t reads = 0;
};

// Region 0 has nodes and the registers, and is never failed over.
class RandomNodes {
 public:
  explicit RandomNodes(uint64_t seed)
      : seed_(seed),
        all_(WorldOptionsOf(seed), seed % 5 == 0 ? 2 : 1, NodeOptionsOf(seed)),
        world_(all_.world),
        failovers_(&world_),
        chat_(&world_),
        moves_(&world_, &chat_) {}

  void Run(Seen* seen) {
    chat_.AllowMoves();
    chat_.CreatePeople(2);
    chat_.CreateGroups();
    RegisterClients registers(all_.sets[0]);
    ASSERT_TRUE(world_.RunToRest(60s)) << all_.Describe();
    until_ = world_.now() + 8s;
    chat_.StartSending(15);
    registers.Start(until_);
    Fail();
    if (seed_ % 3 == 0) moves_.Schedule(until_);
    if (world_.regions() == 3) world_.At(milliseconds(world_.Random(5000)), [this] { FailOver(); });
    if (world_.options().groups == 2) ChangeGroups();
    world_.RunFor(until_ - world_.now());
    Heal();
    const auto is_done = [&] {
      return !failovers_.state().attempt && chat_.Done() && moves_.Done() && registers.Done();
    };
    ASSERT_TRUE(RunUntil(is_done)) << "a client waits for ever\n" << all_.Describe();
    GiveOutTails();
    ASSERT_TRUE(RunUntil([&] { return world_.AtRest(); })) << "no rest\n" << all_.Describe();
    Check();
    for (const NodeSet* set : all_.sets) {
      seen->promotions += set->promotions();
      seen->rebuilds += set->rebuilds();
    }
    seen->failovers += world_.takeovers();
    seen->reads += registers.reads();
  }

 private:
  static replicator::WorldOptions WorldOptionsOf(uint64_t seed) {
    replicator::WorldOptions options = replicator::RandomWorld(seed);
    options.regions = seed % 2 == 0 ? 3 : 2;
    options.groups = seed % 7 == 0 ? 2 : 1;
    options.groups_at_start = 1;
    options.drop_per_mille /= 4;
    options.region.takeover = {150ms, 2s, 300ms};
    return options;
  }
  static NodeSetOptions NodeOptionsOf(uint64_t seed) {
    NodeSetOptions options;
    if (seed % 11 < 2) options.placement = core::Placement::kTogether;
    if (seed % 13 < 3) options.unlist_after = 1s;
    return options;
  }
  // Stops early at a violation, which the caller then reports.
  bool RunUntil(const std::function<bool()>& condition) {
    for (const core::Instant end = world_.now() + 120s; !condition(); world_.RunFor(50ms)) {
      if (world_.now() > end || !world_.violations().empty()) return false;
    }
    return true;
  }
  // Sets a fault now, and ends it at a random time.
  void ForAWhile(const std::function<void(bool)>& set) {
    set(true);
    world_.At(milliseconds(100 + world_.Random(3000)), [set] { set(false); });
  }

  void Fail() {
    if (world_.now() >= until_) return;
    NodeSet* set = all_.sets[world_.Random(all_.sets.size())];
    const ShardId shard(static_cast<uint16_t>(world_.Random(world_.shards())));
    const size_t any_zone = world_.Random(NodeSet::kZones);
    const size_t zone = world_.Chance(500) ? set->PrimaryOf(shard).value_or(any_zone) : any_zone;
    const uint64_t kind = world_.Random(100);
    if (kind < 45) {
      FailNode(set, zone);
    } else if (kind < 70) {
      FailLinks(set, zone);
    } else if (kind < 80) {
      Operate(set, zone);
    } else {
      FailOutside(set);
    }
    world_.At(milliseconds(world_.Random(seed_ % 4 == 1 ? 1500 : 700)), [this] { Fail(); });
  }

  void FailNode(NodeSet* set, size_t zone) {
    const bool is_noticed = world_.Chance(500);
    switch (world_.Random(7)) {
      case 0:
      case 1:
        return ForAWhile([=, this](bool on) { all_.SetZoneLost(set, zone, on, is_noticed); });
      case 2:
        return ForAWhile(
            [=](bool on) { on ? set->Crash(zone, is_noticed) : set->StartNode(zone); });
      case 3:
        return ForAWhile([=](bool on) { on ? set->LoseDisk(zone) : set->StartNode(zone); });
      case 4:
        return ForAWhile([=](bool on) { set->SetDiskFull(zone, on); });
      default:
        return set->Pause(zone, milliseconds(100 + world_.Random(3000)));
    }
  }

  void FailLinks(NodeSet* set, size_t zone) {
    // Each of the four links from and to the zone is cut or not, so many cuts are one-way.
    const uint64_t links = world_.Chance(400) ? 15 : 1 + world_.Random(15);
    const bool only_nodes = world_.Chance(300);
    const bool with_stores = world_.Chance(500);
    ForAWhile([=](bool on) {
      for (size_t i = 0; i < 2; ++i) {
        const size_t other = (zone + 1 + i) % NodeSet::kZones;
        if ((links >> 2 * i & 1) != 0) set->SetCut(zone, other, on, only_nodes);
        if ((links >> 2 * i & 2) != 0) set->SetCut(other, zone, on, only_nodes);
      }
      if (with_stores) set->SetCutFromStores(zone, on);
    });
  }

  void Operate(NodeSet* set, size_t zone) {
    if (world_.Chance(400)) return set->StopNode(zone);
    ForAWhile([=](bool on) {
      set->Change([&](RegionRecord record) {
        const std::string name = record.nodes[zone].zone;
        return WithZoneBlocked(std::move(record), name, on);
      });
    });
  }

  void FailOutside(NodeSet* set) {
    const size_t region = world_.Random(world_.regions());
    const size_t other = (region + 1) % world_.regions();
    switch (world_.Random(6)) {
      case 0:
        return ForAWhile([=](bool on) { set->SetStoreDown(on); });
      case 1:
        return ForAWhile([=, this](bool on) { failovers_.SetCut(region, on); });
      case 2:
        return world_.RestartRegion(region);
      case 3:
        return ForAWhile([=, this, replica = world_.Random(world_.replicas())](bool on) {
          if (on) world_.CrashReplica(region, replica);
          if (!on && world_.Runs(region)) world_.StartReplica(region, replica);
        });
      default:
        return ForAWhile([=, this](bool on) { world_.SetCut(region, other, on); });
    }
  }

  void ChangeGroups() {
    world_.At(milliseconds(world_.Random(2000)), [this] {
      world_.SetGroups(0, {1, 2});
      world_.At(milliseconds(world_.Random(4000)), [this] { world_.SetGroups(0, {1, 2}, 1); });
    });
  }

  // The failed region has crashed, is cut off, or works as before. Some attempts are aborted.
  void FailOver() {
    if (world_.now() >= until_ || world_.takeovers() > 0) return;
    const size_t dead = 1 + world_.Random(2);
    if (failovers_.Begin({dead}, world_.Chance(600) ? 0 : 3 - dead)) {
      const uint64_t how = world_.Random(3);
      if (how == 0) world_.Kill(dead);
      if (how == 1) world_.SetCut(dead, world_.Chance(500) ? 0 : 3 - dead, true);
    } else if (world_.Chance(300)) {
      failovers_.Abort();
    }
    world_.At(milliseconds(200 + world_.Random(1500)), [this] { FailOver(); });
  }

  void Heal() {
    world_.StopChaos();
    for (size_t region = 0; region < world_.regions(); ++region) failovers_.SetCut(region, false);
  }

  void GiveOutTails() {
    for (size_t region = 0; region < world_.regions(); ++region) {
      if (!world_.IsDead(region)) continue;
      ASSERT_TRUE(RunUntil([&] { return !world_.Runs(region); })) << "it hears that it is dead";
      if (seed_ % 4 == 0) world_.GiveOutTail(region);
    }
  }

  void CheckActsByAllFailovers(NodeSet* set) const {
    for (size_t zone = 0; zone < NodeSet::kZones; ++zone) {
      for (ShardId shard(0); set->node(zone) != nullptr && shard.value() < world_.shards();
           ++shard) {
        EXPECT_EQ(core::ActingBy(set->node(zone)->rows(), shard).count(), world_.takeovers())
            << "node " << zone + 1 << ", shard " << shard.value();
      }
    }
  }

  void Check() {
    EXPECT_TRUE(world_.violations().empty()) << world_.violations()[0];
    for (const std::string& why : world_.stops()) {
      EXPECT_NE(why.find("declared dead"), std::string::npos) << why;
    }
    EXPECT_EQ(replicator::DigestDifference(world_), "");
    for (size_t region = 0; region < world_.regions(); ++region) {
      if (world_.IsDead(region)) continue;
      chat_.Check(region);
      if (region < all_.sets.size()) {
        EXPECT_EQ(all_.sets[region]->Difference(), "");
        CheckActsByAllFailovers(all_.sets[region]);
      }
    }
    if (seed_ % 8 != 3) return;
    world_.RunFor(8s);
    const uint64_t promotions = all_.sets[0]->promotions();
    world_.RunFor(4s);
    EXPECT_EQ(all_.sets[0]->promotions(), promotions) << "leadership does not settle";
  }

  const uint64_t seed_;
  NodeWorld all_;
  World& world_;
  replicator::Failovers failovers_;
  replicator::Chat chat_;
  replicator::Moves moves_;
  core::Instant until_;
};

void RunRandomNodes(uint64_t seed) {
  Seen seen;
  RandomNodes(seed).Run(&seen);
}

TEST(RandomNodesTest, NothingIsLostDoubledOrStaleWhateverFails) {
  Seen seen;
  replicator::RunSeeds(40, [&](uint64_t seed) { RandomNodes(seed).Run(&seen); });
  if (replicator::NumberOf("HOMEPORT_SEED", 0) != 0) return;
  EXPECT_GT(seen.promotions, 300U);
  EXPECT_GT(seen.rebuilds, 10U);
  EXPECT_GT(seen.failovers, 5U);
  EXPECT_GT(seen.reads, 2000U);
}

TEST(RandomNodesRegressionTest, SeedsThatOnceFailed) {
  // Nodes raised `held_nowhere` before they knew of a new replica group, and followers did not act
  // by a failover to a third region, so a sync stopped at a group message beyond the cut.
  for (const uint64_t seed : {5000114, 5000380, 5000639, 5000144}) RunRandomNodes(seed);
  RunRandomNodes(6004883);  // A replaced primary raised `needs_bootstrap`.
}

// ---- One fault at a time.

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

TEST(NodeFaultsTest, PrimariesAreSpreadAndReturnAfterABlock) {
  CalmWorld calm(1);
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
