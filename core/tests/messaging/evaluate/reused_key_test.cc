// An idempotency key that is used for a second, different request.
#include <gtest/gtest.h>

#include "core/messaging/model/fingerprint.h"
#include "core/tests/messaging/evaluator_test.h"

namespace homeport::core {
namespace {

class ReusedKeyTest : public testing::Test {
 protected:
  World world_{1, kShards};
  const Uin alice_ = world_.NewAccount(0, AccountKind::kUser, "alice");
  const Uin bob_ = world_.NewAccount(0, AccountKind::kUser, "bob");
  const Uin carol_ = world_.NewAccount(0, AccountKind::kUser, "carol");
};

TEST_F(ReusedKeyTest, RefusesAMessageToSomeoneElseOrWithAnotherBody) {
  const CommandResult first = world_.Run(0, Send(alice_, 1, bob_, "hello"));
  EXPECT_EQ(world_.Run(0, Send(alice_, 1, carol_, "hello")).status.code(), Code::kRefused);
  EXPECT_EQ(world_.Run(0, Send(alice_, 1, bob_, "goodbye")).status.code(), Code::kRefused);
  const CommandResult retry = world_.Run(0, Send(alice_, 1, bob_, "hello"));
  EXPECT_TRUE(retry.status.ok());
  EXPECT_EQ(retry.message, first.message);
  world_.Settle();
  EXPECT_EQ(world_.Inbox(0, bob_).size(), 1u);
  EXPECT_TRUE(world_.Inbox(0, carol_).empty());
}

TEST_F(ReusedKeyTest, RefusesAnotherCommandAndOtherArguments) {
  const ClientMessageId key(1);
  const BlockContact block{alice_, bob_, true, key};
  EXPECT_TRUE(world_.Run(0, block).changed);
  for (const Command& other : {Command(BlockContact{alice_, carol_, true, key}),
                               Command(BlockContact{alice_, bob_, false, key}),
                               Command(PutRecord{alice_, "notes", "key", "value", key})}) {
    EXPECT_EQ(world_.Run(0, other).status.code(), Code::kRefused);
  }
  EXPECT_TRUE(world_.Run(0, block).changed);
}

TEST(FingerprintTest, AnythingIsARetryOfARequestThatWasStoredWithoutOne) {
  EXPECT_TRUE(IsRetryOf(0, FingerprintOfBody("hello")));
  EXPECT_FALSE(IsRetryOf(FingerprintOfBody("goodbye"), FingerprintOfBody("hello")));
}

TEST(FingerprintTest, IgnoresTheOrderOfProfileFields) {
  EXPECT_EQ(FingerprintOf(SetProfile{Uin(1), {{"a", "1"}, {"b", "2"}}}),
            FingerprintOf(SetProfile{Uin(1), {{"b", "2"}, {"a", "1"}}}));
  EXPECT_NE(FingerprintOf(SetProfile{Uin(1), {{"a", "1"}, {"b", "2"}}}),
            FingerprintOf(SetProfile{Uin(1), {{"a", "2"}, {"b", "1"}}}));
}

// Fingerprints are stored. If one of these changes, retries fail across an upgrade.
TEST(FingerprintTest, NeverChanges) {
  EXPECT_EQ(FingerprintOfBody("hello"), 1549982973u);
  EXPECT_EQ(FingerprintOf(BlockContact{Uin(1), Uin(2), true}), 979444546u);
}

}  // namespace
}  // namespace homeport::core
