// A shard that completes no write says why, to operators and to clients.
#include <gtest/gtest.h>

#include "replicator/tests/chat.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {
namespace {

class RegionStallTest : public testing::Test {
 protected:
  std::optional<WriteStall> Stall() {
    for (const ShardStatus& shard : world_.region(0).Status().shards) {
      if (shard.stall) return shard.stall;
    }
    return std::nullopt;
  }
  core::Status TryToWrite() {
    std::optional<core::CommandResult> result;
    world_.Try(0,
               core::PutRecord{alice_, "notes", std::to_string(++writes_), std::string(1000, 'v')},
               [&](const core::CommandResult& answer) { result = answer; });
    world_.RunUntil([&] { return result.has_value(); }, seconds(10));
    return result ? result->status : core::Status::Io("no response");
  }
  bool Recovers() {
    world_.StopChaos();
    return world_.RunUntil([&] { return !Stall().has_value(); }, seconds(10));
  }

  int writes_ = 0;
  World world_{WorldOptions{}};
  const Uin alice_ = world_.MustCreate(0, AccountKind::kUser, "alice");
};

TEST_F(RegionStallTest, OneDeadReplicaIsNoStall) {
  world_.CrashReplica(0, 1);
  world_.RunFor(seconds(10));
  EXPECT_TRUE(TryToWrite().ok());
  EXPECT_FALSE(Stall().has_value());
}

TEST_F(RegionStallTest, AnIdleRegionNoticesThatItHasNoQuorum) {
  world_.CrashReplica(0, 1);
  world_.CrashReplica(0, 2);
  world_.RunFor(seconds(6));
  const WriteStall stall = Stall().value_or(WriteStall{});
  EXPECT_EQ(stall.cause, WriteStall::Cause::kNoQuorum);
  EXPECT_EQ(stall.detail, "replicas 2, 3 do not respond to the region");
  const core::Status refused = TryToWrite();
  EXPECT_EQ(refused.code(), core::Code::kNoQuorum);
  EXPECT_NE(refused.message().find(stall.detail), std::string::npos) << refused;
  EXPECT_TRUE(Recovers());
}

TEST_F(RegionStallTest, AFullStoreIsNotBlamedOnTheReplicas) {
  world_.store(0).full = true;
  core::Status refused;
  // The write buffer hides the full disk for a while.
  while (refused.ok() && writes_ < 200) refused = TryToWrite();
  EXPECT_EQ(refused.code(), core::Code::kUnavailable);
  EXPECT_NE(refused.message().find("the row store refuses writes"), std::string::npos) << refused;
  EXPECT_EQ(Stall().value_or(WriteStall{}).cause, WriteStall::Cause::kStoreFailing);
  EXPECT_TRUE(Recovers());
}

}  // namespace
}  // namespace homeport::replicator
