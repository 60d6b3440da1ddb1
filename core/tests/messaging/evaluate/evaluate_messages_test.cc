#include "core/tests/messaging/evaluator_test.h"

namespace homeport::core {
namespace {

TEST(MessagesTest, DeliversBodiesOfAnyBytes) {
  World world(2, kShards);
  const Uin alice = world.NewAccount(0, AccountKind::kUser, "alice");
  const Uin bob = world.NewAccount(1, AccountKind::kUser, "bob");
  world.Settle();
  std::string all_bytes;
  for (int i = 0; i < 256; ++i) all_bytes.push_back(static_cast<char>(i));
  const std::vector<std::string> bodies = {"", std::string(1, '\0'), all_bytes,
                                           std::string(kBodyBytesMax, 'z')};
  uint64_t id = 0;
  for (const std::string& body : bodies) {
    EXPECT_TRUE(world.Run(0, Send(alice, ++id, bob, body)).changed);
  }
  world.Settle();
  EXPECT_EQ(world.Bodies(0, bob), bodies);
  EXPECT_EQ(world.Bodies(1, bob), bodies);
  EXPECT_EQ(world.Differences(), Lines({}));
}

TEST(MessagesTest, RefusesABodyOverTheLimit) {
  World world(1, kShards);
  const Uin alice = world.NewAccount(0, AccountKind::kUser, "alice");
  const CommandResult result =
      world.Run(0, Send(alice, 1, alice, std::string(kBodyBytesMax + 1, 'x')));
  EXPECT_EQ(result.status.code(), Code::kTooLarge);
  EXPECT_EQ(result.status.detail(), kBodyBytesMax);
  // Nothing is remembered of it.
  EXPECT_TRUE(world.Run(0, Send(alice, 1, alice, "x")).changed);
}

TEST(MessagesTest, AnswersARetryWithTheFirstMessage) {
  World world(1, 1);
  const Uin alice = world.NewAccount(0, AccountKind::kUser, "alice");
  const ShardId shard(0);
  // In the same entry, in an entry in flight, and when applied.
  const CommandResult first = world.Open(0, shard).Execute(Send(alice, 7, alice, "one"));
  EXPECT_TRUE(first.changed);
  const CommandResult same_entry = world.Open(0, shard).Execute(Send(alice, 7, alice, "one"));
  world.Finish(0, shard);
  const CommandResult in_flight = world.Open(0, shard).Execute(Send(alice, 7, alice, "one"));
  EXPECT_TRUE(world.Open(0, shard).draft_empty());
  world.Settle();
  const CommandResult applied = world.Run(0, Send(alice, 7, alice, "one"));
  for (const CommandResult& retry : {same_entry, in_flight, applied}) {
    EXPECT_TRUE(retry.status.ok());
    EXPECT_FALSE(retry.changed);
    EXPECT_EQ(retry.message, first.message);
  }
  world.Settle();
  EXPECT_EQ(world.Bodies(0, alice), Lines({"one"}));
}

TEST(MessagesTest, DeliversAMessageToOneself) {
  World world(1, kShards);
  const Uin alice = world.NewAccount(0, AccountKind::kUser, "alice");
  EXPECT_TRUE(world.Run(0, Send(alice, 1, alice, "note")).changed);
  world.Settle();
  EXPECT_EQ(world.Bodies(0, alice), Lines({"note"}));
}

TEST(MessagesTest, RefusesAnUnknownSenderAndTellsWhereAnotherIsHomed) {
  World world(2, kShards);
  const Uin alice = world.NewAccount(0, AccountKind::kUser, "alice");
  const Uin nobody = world.NewUinAt(0);
  const Uin group = world.NewAccount(0, AccountKind::kGroup, "g");
  EXPECT_EQ(world.Run(0, Send(nobody, 1, alice, "x")).status.code(), Code::kBadRequest);
  EXPECT_EQ(world.Run(0, Send(group, 1, alice, "x")).status.code(), Code::kBadRequest);
  EXPECT_EQ(world.Run(0, Send(Uin(0), 1, alice, "x")).status.code(), Code::kBadRequest);
  EXPECT_EQ(world.Run(0, Send(alice, 1, Uin(0), "x")).status.code(), Code::kBadRequest);
  // Before and after region 1 has replayed the account.
  for (int i = 0; i < 2; ++i) {
    const CommandResult moved = world.Run(1, Send(alice, 1, alice, "x"));
    EXPECT_EQ(moved.status.code(), Code::kMoved);
    EXPECT_EQ(moved.status.home(), world.IncarnationOf(0));
    world.Settle();
  }
}

TEST(MessagesTest, TellsTheEpochOfAMovedSender) {
  World world(1, kShards);
  const Uin alice = world.NewAccount(0, AccountKind::kUser, "alice");
  world.Crash(0, [](size_t n) { return n - 1; });  // forgets what the evaluator cached
  PutAccount(world, 0, {alice, AccountKind::kUser, "alice", Incarnation(9), {2, 5}, 1},
             {{2, 5}, Version(9)});
  const CommandResult moved = world.Run(0, Send(alice, 1, alice, "x"));
  EXPECT_EQ(moved.status.code(), Code::kMoved);
  EXPECT_EQ(moved.status.home(), Incarnation(9));
  EXPECT_EQ(moved.status.epoch(), (MastershipEpoch{2, 5}));
}

TEST(MessagesTest, RefusesTheWrongKindOfReceiverWhenItIsKnown) {
  World world(1, kShards);
  const Uin alice = world.NewAccount(0, AccountKind::kUser, "alice");
  const Uin group = world.NewAccount(0, AccountKind::kGroup, "g");
  EXPECT_EQ(world.Run(0, Send(alice, 1, group, "x")).status.code(), Code::kBadRequest);
  EXPECT_EQ(world.Run(0, Post(alice, 1, alice, "x")).status.code(), Code::kBadRequest);
}

// alice, in region 0, has two devices; bob, in region 1, has one.
struct TwoDevices {
  TwoDevices() : world(2, kShards) {
    alice = world.NewAccount(0, AccountKind::kUser, "alice");
    bob = world.NewAccount(1, AccountKind::kUser, "bob");
    world.Run(0, RegisterDevice{alice, 1, "phone"});
    world.Run(0, RegisterDevice{alice, 2, "laptop"});
    world.Run(1, RegisterDevice{bob, 3, "phone"});
    world.Settle();
  }
  CommandResult Recall(uint64_t id) {
    const CommandResult result = world.Run(0, RecallMessage{alice, ClientMessageId(id)});
    world.Settle();
    return result;
  }
  World world;
  Uin alice;
  Uin bob;
};

TEST(SentMessagesTest, ReachTheSendersOtherDevicesWithTheSend) {
  TwoDevices two;
  const MessageId id = two.world.Run(0, Send(two.alice, 7, two.bob, "hello")).message;
  const auto sent = two.world.Inbox(0, two.alice);  // without a word from bob's home
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].id, id);
  EXPECT_EQ(sent[0].sender, two.alice);
  EXPECT_EQ(sent[0].to, two.bob);
  EXPECT_EQ(sent[0].with(), two.bob);
  EXPECT_EQ(sent[0].client_message, ClientMessageId(7));
  EXPECT_EQ(sent[0].body, "hello");
  two.world.Run(0, Send(two.alice, 7, two.bob, "hello"));
  two.world.Settle();
  EXPECT_EQ(two.world.Inbox(0, two.alice).size(), 1u) << "a retry sends nothing";
  const auto received = two.world.Inbox(1, two.bob);
  ASSERT_EQ(received.size(), 1u);
  EXPECT_EQ(received[0].id, id);
  EXPECT_EQ(received[0].to, Uin());
  EXPECT_EQ(received[0].with(), two.alice);
  EXPECT_EQ(two.world.Differences(), Lines({}));
}

TEST(SentMessagesTest, ReachWhoeverHasADevice) {
  TwoDevices two;
  const Uin carol = two.world.NewAccount(1, AccountKind::kUser, "carol");  // has none
  const Uin group = two.world.NewAccount(0, AccountKind::kGroup, "g");
  for (const Uin user : {two.bob, carol}) two.world.Run(0, JoinGroup{group, user});
  two.world.Settle();
  for (const Uin user : {two.bob, carol}) {
    two.world.Run(1, Send(user, 1, two.alice, "one to one"));
    two.world.Run(1, Post(user, 2, group, user == carol ? "carol's" : "bob's"));
    two.world.Settle();
  }
  EXPECT_EQ(two.world.Bodies(1, two.bob), Lines({"one to one", "bob's", "carol's"}));
  EXPECT_EQ(two.world.Bodies(1, carol), Lines({"bob's"}));
  // A device that comes later finds it there.
  two.world.Run(1, RegisterDevice{two.bob, 4, "laptop"});
  two.world.Settle();
  const auto page = ReadSync(two.world.store(1), {kShards, {}}, two.bob, DeviceNumber(2), "", {});
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_EQ(page->messages.size(), 3u);
}

TEST(SentMessagesTest, ToOneselfComeOnce) {
  TwoDevices two;
  two.world.Run(0, Send(two.alice, 1, two.alice, "note"));
  two.world.Settle();
  EXPECT_EQ(two.world.Bodies(0, two.alice), Lines({"note"}));
}

TEST(SentMessagesTest, OfAGroupComeAtTheirPlaceInIt) {
  TwoDevices two;
  const Uin group = two.world.NewAccount(1, AccountKind::kGroup, "g");
  for (const Uin user : {two.alice, two.bob}) two.world.Run(1, JoinGroup{group, user});
  two.world.Settle();
  two.world.Run(0, Post(two.alice, 1, group, "late"));  // accepted before, placed after bob's
  two.world.Run(1, Post(two.bob, 1, group, "first"));
  two.world.Settle();
  const auto inbox = two.world.Inbox(0, two.alice);
  ASSERT_EQ(inbox.size(), 2u);
  EXPECT_EQ(inbox[0].body, "first");
  EXPECT_EQ(inbox[1].body, "late");
  EXPECT_EQ(inbox[1].group_seq, 2u);
  EXPECT_EQ(inbox[1].client_message, ClientMessageId(1));
  EXPECT_TRUE(two.Recall(1).changed);
  const auto after = two.world.Inbox(0, two.alice);
  ASSERT_EQ(after.size(), 3u);
  EXPECT_TRUE(after[1].recalled);
  EXPECT_TRUE(after[2].is_recall);
  EXPECT_EQ(two.world.Differences(), Lines({}));
}

// alice's home does not know yet that this is a user.
TEST(SentMessagesTest, AsToAGroupComeBackWhenItIsAUser) {
  TwoDevices two;
  const Uin carol = two.world.NewAccount(1, AccountKind::kUser, "carol");
  const CommandResult sent = two.world.Run(0, Post(two.alice, 1, carol, "oops"));
  ASSERT_TRUE(sent.changed) << sent.status;
  two.world.Settle();
  const auto inbox = two.world.Inbox(0, two.alice);
  ASSERT_EQ(inbox.size(), 1u);
  EXPECT_EQ(inbox[0].id, sent.message);
  EXPECT_EQ(inbox[0].with(), carol);
  EXPECT_EQ(two.world.Bodies(1, carol), Lines({"oops"}));
  EXPECT_TRUE(two.Recall(1).changed);
  for (const Uin user : {two.alice, carol}) {
    const auto after = two.world.Inbox(0, user);
    ASSERT_EQ(after.size(), 2u);
    EXPECT_TRUE(after[0].recalled);
    EXPECT_TRUE(after[1].is_recall);
    EXPECT_EQ(after[1].with(), user == carol ? two.alice : carol);
  }
  EXPECT_EQ(two.world.Differences(), Lines({}));
}

TEST(SentMessagesTest, AreRecalledOnAllDevices) {
  TwoDevices two;
  const MessageId id = two.world.Run(0, Send(two.alice, 1, two.bob, "oops")).message;
  two.world.Run(0, Send(two.alice, 2, two.bob, "stays"));
  EXPECT_TRUE(two.Recall(1).changed);
  const auto inbox = two.world.Inbox(1, two.alice);
  ASSERT_EQ(inbox.size(), 3u);
  EXPECT_TRUE(inbox[0].recalled);
  EXPECT_EQ(inbox[0].body, "");
  EXPECT_EQ(inbox[1].body, "stays");
  EXPECT_TRUE(inbox[2].is_recall);
  EXPECT_EQ(inbox[2].id, id);
  EXPECT_EQ(inbox[2].with(), two.bob);
  EXPECT_EQ(two.world.Differences(), Lines({}));
}

TEST(MessagesTest, LetsTheReceiverDecideWhatItIsWhenTheSenderCannotKnow) {
  World world(2, kShards);
  const Uin alice = world.NewAccount(0, AccountKind::kUser, "alice");
  const Uin bob = world.NewAccount(1, AccountKind::kUser, "bob");
  const Uin group = world.NewAccount(1, AccountKind::kGroup, "g");
  world.Run(1, JoinGroup{group, bob});
  EXPECT_TRUE(world.Run(0, Post(alice, 1, bob, "to bob")).changed);
  EXPECT_TRUE(world.Run(0, Send(alice, 2, group, "to the group")).changed);
  world.Settle();
  const std::vector<SyncMessage> inbox = world.Inbox(1, bob);
  ASSERT_EQ(inbox.size(), 2u);
  for (const SyncMessage& message : inbox) {
    EXPECT_EQ(message.group, message.body == "to bob" ? Uin(0) : group);
  }
}

}  // namespace
}  // namespace homeport::core
