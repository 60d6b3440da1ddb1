// Tails that are read after much else has happened (docs/return.md).
#include "core/messaging/user_rows.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"

namespace homeport::replicator {
namespace {

// Each region is the heir of the one before.
class Succession {
 public:
  void CutOff(size_t region) {
    Rest();
    SetCut(region, true);
  }
  void TakeOver(size_t dead) {
    world.Kill(dead);
    ASSERT_TRUE(failovers_.Begin({dead}, dead + 1));
    const auto is_known = [&] { return world.region(dead + 1).Status().takeover.known > dead; };
    ASSERT_TRUE(world.RunUntil(is_known, seconds(60)));
    Rest();
  }
  void GiveOut(size_t dead) {
    SetCut(dead, false);
    world.GiveOutTail(dead);
  }
  void Rest() { ASSERT_TRUE(world.RunToRest(seconds(60))); }
  core::CommandResult Do(size_t region, core::Command command) {
    core::CommandResult result = world.Must(region, std::move(command));
    EXPECT_TRUE(result.status.ok()) << result.status;
    return result;
  }

  World world{Options()};
  const Uin alice = world.MustCreate(0, AccountKind::kUser, "alice");

 private:
  static WorldOptions Options() {
    WorldOptions options;
    options.region.takeover = {milliseconds(150), seconds(2), milliseconds(300)};
    return options;
  }
  void SetCut(size_t region, bool cut) {
    for (size_t other = region + 1; other < world.regions(); ++other) {
      world.SetCut(region, other, cut);
    }
  }

  Failovers failovers_{&world};
};

TEST(LateTailTest, ARemovedDeviceLeavesALaterOneOfItsNumberAlone) {
  for (const size_t first : {0u, 1u}) {
    Succession scene;
    scene.CutOff(0);
    core::DeviceNumber removed;
    for (uint64_t install = 1; install <= core::kDevicesMax + 1; ++install) {
      removed = scene.Do(0, core::RegisterDevice{scene.alice, install, "browser"}).device;
      scene.Do(0, core::RemoveDevice{scene.alice, removed});
    }
    scene.TakeOver(0);
    scene.CutOff(1);
    const auto phone = scene.Do(1, core::RegisterDevice{scene.alice, 99, "phone"}).device;
    ASSERT_LE(phone, removed);
    scene.TakeOver(1);
    for (const size_t dead : {first, 1 - first}) {
      scene.GiveOut(dead);
      scene.Rest();
    }
    const ShardId shard = core::ShardOf(scene.alice, scene.world.shards());
    auto counters = core::ReadCounters(scene.world.rows(2), shard, scene.alice).counters;
    EXPECT_NE(counters.Find(phone), nullptr) << first;
    EXPECT_EQ(counters.devices.size(), 1u) << first;
  }
}

}  // namespace
}  // namespace homeport::replicator
