// A group gives a blocked user no way to reach or trap the user who blocks them.
#include <gtest/gtest.h>

#include "core/tests/messaging/evaluator_test.h"

namespace homeport::core {
namespace {

class BlocksInGroupsTest : public testing::Test {
 protected:
  BlocksInGroupsTest() {
    world_.Settle();
    EXPECT_TRUE(Do(1, CreateGroup{group_, "club", mallory_, "Club"}).changed);
    EXPECT_TRUE(Do(0, BlockContact{alice_, mallory_}).changed);
  }
  CommandResult Do(int region, const Command& command) {
    CommandResult result = world_.Run(region, command);
    world_.Settle();
    return result;
  }

  World world_{2, kShards};
  const Uin alice_ = world_.NewAccount(0, AccountKind::kUser, "alice");
  const Uin mallory_ = world_.NewAccount(1, AccountKind::kUser, "mallory");
  const Uin group_ = world_.NewUinAt(1);
};

TEST_F(BlocksInGroupsTest, ABlockedOwnerCannotAddTheBlocker) {
  EXPECT_EQ(Do(1, AddMember{group_, mallory_, alice_}).status.code(), Code::kRefused);
  Do(0, BlockContact{alice_, mallory_, false});
  EXPECT_TRUE(Do(1, AddMember{group_, mallory_, alice_}).changed);
}

TEST_F(BlocksInGroupsTest, ABlockedOwnerCannotHandTheGroupToTheBlocker) {
  EXPECT_TRUE(Do(1, JoinGroup{group_, alice_}).changed);
  EXPECT_EQ(Do(1, TransferGroup{group_, mallory_, alice_}).status.code(), Code::kRefused);
}

TEST_F(BlocksInGroupsTest, ABlockedUserCannotJoinTheBlockersGroup) {
  const Uin family = world_.NewUinAt(1);
  EXPECT_TRUE(Do(1, CreateGroup{family, "family", alice_, "Family"}).changed);
  EXPECT_EQ(Do(1, JoinGroup{family, mallory_}).status.code(), Code::kRefused);
}

TEST_F(BlocksInGroupsTest, AnOwnerMayLeaveOnceNobodyElseIsLeft) {
  Do(1, JoinGroup{group_, alice_});
  EXPECT_EQ(Do(1, LeaveGroup{group_, mallory_}).status.code(), Code::kRefused);
  Do(1, LeaveGroup{group_, alice_});
  EXPECT_TRUE(Do(1, LeaveGroup{group_, mallory_}).changed);
}

}  // namespace
}  // namespace homeport::core
