// Regions with nodes under random faults. See docs/internals/testing.md.
#include "core/messaging/entries/takeovers.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"
#include "replicator/tests/moves.h"
#include "router/tests/nodes/node_world.h"
#include "router/tests/nodes/register_clients.h"

namespace homeport::router {
namespace {

using namespace std::chrono_literals;
using core::ShardId;
using replicator::RegionRecord;
using replicator::World;
using std::chrono::milliseconds;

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

}  // namespace

void RunRandomNodes(uint64_t seed) {
  Seen seen;
  RandomNodes(seed).Run(&seen);
}

}  // namespace homeport::router
