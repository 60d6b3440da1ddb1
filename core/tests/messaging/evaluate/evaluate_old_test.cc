// What goes with time and stands in no inbox: client message ids, and what was sent to nobody.
#include <algorithm>
#include <chrono>

#include "core/tests/messaging/evaluator_test.h"

namespace homeport::core {
namespace {

using std::chrono::hours;

constexpr hours kDay{24};

class OldRowsTest : public testing::Test {
 protected:
  OldRowsTest() : world_(3, kShards) {
    alice_ = world_.NewAccount(0, AccountKind::kUser, "alice");
    bob_ = world_.NewAccount(1, AccountKind::kUser, "bob");
    world_.Settle();
  }
  void Sweep() {
    for (int region = 0; region < world_.regions(); ++region) world_.TrimInboxes(region);
    world_.Settle();
  }
  // Tombstones included.
  size_t Rows(int region, Table table) {
    size_t rows = 0;
    for (uint16_t s = 0; s < kShards; ++s) {
      const std::string prefix = TablePrefix(ShardId(s), table);
      world_.store(region).Scan(prefix, PrefixEnd(prefix), [&](auto, auto) { return ++rows > 0; });
    }
    return rows;
  }

  World world_;
  Uin alice_;
  Uin bob_;
};

TEST_F(OldRowsTest, AClientMessageIdIsRememberedForAMonth) {
  const MessageId first = world_.Run(0, Send(alice_, 1, bob_, "hello")).message;
  world_.Settle();
  world_.Pass(29 * kDay);
  Sweep();
  const CommandResult retry = world_.Run(0, Send(alice_, 1, bob_, "hello"));
  EXPECT_FALSE(retry.changed);
  EXPECT_EQ(retry.message, first);
  world_.Pass(32 * kDay);
  Sweep();
  for (const int region : {0, 1, 2}) EXPECT_EQ(Rows(region, Table::kRemembered), 0u);
  EXPECT_TRUE(world_.Run(0, Send(alice_, 1, bob_, "hello")).changed) << "a new message";
  world_.Settle();
  EXPECT_EQ(world_.Differences(), Lines({}));
}

// Else it would accept as new what the receiver's home still drops as known.
TEST_F(OldRowsTest, TheSendersHomeForgetsLast) {
  world_.Run(0, Send(alice_, 1, bob_, "hello"));
  world_.Settle();
  world_.Pass(31 * kDay);
  world_.TrimInboxes(0);
  EXPECT_FALSE(world_.Run(0, Send(alice_, 1, bob_, "hello")).changed);
  Sweep();
  world_.Pass(30 * kDay);
  world_.TrimInboxes(0);
  EXPECT_TRUE(world_.Run(0, Send(alice_, 1, bob_, "again")).changed);
  world_.Settle();
  const auto received = world_.Bodies(1, bob_);
  EXPECT_EQ(std::count(received.begin(), received.end(), "again"), 1);
}

TEST_F(OldRowsTest, AnEntryForgetsSoManyAtMost) {
  for (uint64_t n = 1; n <= 1500; ++n)
    world_.Open(0, ShardOf(alice_, kShards)).Execute(Send(alice_, n, alice_, ""));
  world_.Settle();
  world_.Pass(61 * kDay);
  const ShardId shard = ShardOf(alice_, kShards);
  EXPECT_TRUE(world_.Open(0, shard).TrimInboxes({}).more);
  Finish(world_, 0, shard);
  EXPECT_EQ(Rows(0, Table::kRemembered), 3000u - 1024u);
  Sweep();
  EXPECT_EQ(Rows(0, Table::kRemembered), 0u);
}

TEST_F(OldRowsTest, WhatAnEarlierHomeRememberedDoesNotComeBack) {
  const ShardId shard = ShardOf(alice_, kShards);
  const auto apply_all = [&](int region, int stream) {
    while (world_.Apply(region, world_.StreamOf(stream, shard))) {
    }
  };
  world_.Run(0, Send(alice_, 1, bob_, "one"));
  world_.Run(0, Send(alice_, 2, bob_, "two"));
  world_.Run(0, MoveHome{alice_, world_.IncarnationOf(1)});
  apply_all(1, 0);
  world_.AdoptArriving(1, shard);
  Finish(world_, 1, shard);
  world_.Pass(61 * kDay);
  world_.TrimInboxes(1);
  EXPECT_TRUE(world_.Run(1, Send(alice_, 2, bob_, "two again")).changed);
  apply_all(2, 1);  // before all that her first home wrote
  world_.Settle();
  EXPECT_EQ(world_.Differences(), Lines({}));
}

TEST_F(OldRowsTest, AfterATakeoverAllIsRemembered) {
  world_.Run(0, Send(alice_, 1, bob_, "hello"));
  world_.Settle();
  Takeovers known;
  ASSERT_TRUE(known.Learn({1, {world_.IncarnationOf(2)}, world_.IncarnationOf(0), {}}).ok());
  WriteBatch batch;
  batch.Put(TakeoversKey(), EncodeTakeovers(known));
  for (uint16_t s = 0; s < kShards; ++s) batch.Put(ActsByKey(ShardId(s)), EncodeNumber(1));
  ASSERT_TRUE(world_.store(0).Write(batch).ok());
  world_.Flush(0);
  world_.Crash(0, [](size_t) { return size_t{0}; });  // evaluators act by it from their start on
  world_.Pass(61 * kDay);
  world_.TrimInboxes(0);
  EXPECT_FALSE(world_.Run(0, Send(alice_, 1, bob_, "hello")).changed);

  // In format 6, the ids of messages from well after the failover expire again.
  world_.Run(0, EnableFormat{kChatFormat});
  world_.TrimInboxes(0);
  world_.Pass(31 * kDay);
  world_.Run(0, Send(alice_, 2, bob_, "later"));
  world_.Pass(61 * kDay);
  world_.TrimInboxes(0);
  EXPECT_TRUE(world_.Run(0, Send(alice_, 2, bob_, "later")).changed);
  EXPECT_FALSE(world_.Run(0, Send(alice_, 1, bob_, "hello")).changed);
}

TEST_F(OldRowsTest, WhatWasSentToNobodyIsDroppedAfterAMonth) {
  const Uin late = world_.NewUinAt(1);
  world_.Run(0, Send(alice_, 1, late, "old"));
  world_.Run(0, AskContact{alice_, late, "who are you?"});
  world_.Settle();
  world_.Pass(20 * kDay);
  world_.Run(0, Send(alice_, 2, late, "young"));
  world_.Settle();
  world_.Pass(11 * kDay);
  Sweep();
  EXPECT_TRUE(world_.Run(1, CreateAccount{late, AccountKind::kUser, "late"}).changed);
  world_.Settle();
  EXPECT_EQ(world_.Bodies(1, late), Lines({"young"}));
  EXPECT_EQ(world_.Differences(), Lines({}));
}

}  // namespace
}  // namespace homeport::core
