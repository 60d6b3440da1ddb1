// Conversation lists and histories, and the index behind them.
#include <random>
#include "core/tests/messaging/counting_view.h"
#include "core/tests/messaging/views/chat_world.h"

namespace homeport::core {
namespace {

class ConversationsTest : public ChatWorld {
 protected:
  bool Index(int region, Uin user) {
    WriteBatch batch;
    return ConversationIndex(&world.store(region), kShards, user).AddBlock(&batch) &&
           world.store(region).Write(batch).ok();
  }
};

TEST_F(ConversationsTest, AgreeWithTheInboxWhateverIsIndexedOrExpired) {
  std::mt19937 random(1);
  Do(alice, RegisterDevice{alice, 1, "phone"});
  const Uin team = NewGroup(alice);
  Do(team, JoinGroup{team, bob});
  std::vector<Uin> peers = {bob, carol};
  for (const char* name : {"d", "e", "f"})
    peers.push_back(world.NewAccount(1, AccountKind::kUser, name));
  std::map<Uin, uint64_t> read;
  for (uint64_t id = 1; id <= 400; ++id) {
    const Uin peer = peers[random() % peers.size()];
    const std::string body = std::to_string(id);
    const std::array sends = {Send(peer, id, alice, body), Send(alice, id, peer, body),
                              Post(bob, id, team, body), Post(alice, id, team, body)};
    const SendMessage& send = sends.at(random() % sends.size());
    Do(send.from, send);
    if (random() % 9 == 0) Do(send.from, EditMessage{send.from, send.client_message, "edited"});
    if (random() % 9 == 0) Do(send.from, RecallMessage{send.from, send.client_message});
    if (random() % 30 == 0)
      Do(alice, MoveHome{alice, world.IncarnationOf(static_cast<int>(random() % 3))});
    if (random() % 12 == 0) Index(0, alice);
    if (random() % 40 == 0) {
      world.Pass(std::chrono::hours(11 * 24));
      world.TrimInboxes(HomeOf(alice));
      world.Settle();
      RunJanitors();
    }
    std::vector<SyncMessage> inbox = world.Inbox(0, alice);
    std::erase_if(inbox, [](const auto& one) { return one.is_edit || one.is_recall; });
    if (const SyncMessage& seen = inbox[random() % inbox.size()]; random() % 5 == 0) {
      Do(alice, MarkRead{alice, seen.with(), {seen.epoch, Version(seen.version)}});
      read[seen.with()] = std::max(read[seen.with()], seen.version);
    }
    std::vector<Uin> order;
    std::map<Uin, std::vector<std::string>> bodies;
    std::map<Uin, uint64_t> unread;
    for (auto one = inbox.rbegin(); one != inbox.rend(); ++one) {
      if (!bodies.contains(one->with())) order.push_back(one->with());
      bodies[one->with()].push_back(one->body);
      unread[one->with()] +=
          one->sender != alice && one->event == GroupEvent() && one->version > read[one->with()];
    }
    const std::vector<ConversationSummary> list = List(alice);
    ASSERT_EQ(list.size(), order.size()) << id;
    for (size_t i = 0; i < list.size(); ++i) {
      ASSERT_EQ(list[i].with, order[i]) << id;
      ASSERT_EQ(list[i].unread, unread[order[i]]) << id;
      ASSERT_EQ(History(alice, order[i]), bodies[order[i]]) << id;
    }
  }
  EXPECT_LT(world.Inbox(0, alice).size(), 300u);
  EXPECT_GT(RowsIn(Table::kConversationIndex), 0);
  world.Pass(std::chrono::hours(40 * 24));
  world.TrimInboxes(HomeOf(alice));
  world.Settle();
  RunJanitors();
  EXPECT_EQ(RowsIn(Table::kConversationIndex), 0);
}

TEST_F(ConversationsTest, ShowWhatAUserSentWithoutADevice) {
  for (uint64_t id = 1; id <= 5; ++id) {
    const auto [from, to] = id % 2 == 1 ? std::pair(alice, bob) : std::pair(bob, alice);
    Do(from, Send(from, id, to, std::to_string(id)));
  }
  Do(alice, Send(alice, 6, carol, "6"));
  EXPECT_EQ(History(alice, bob), Lines({"5", "4", "3", "2", "1"}));
  EXPECT_EQ(History(bob, alice), History(alice, bob));
  const std::vector<ConversationSummary> list = List(alice);
  ASSERT_EQ(list.size(), 2u);
  EXPECT_EQ(list[0].last_message.body, "6");
  EXPECT_EQ(list[1].last_message.body, "5");
  EXPECT_EQ(list[1].unread, 2u);
}

TEST_F(ConversationsTest, ALongInboxIsIndexedInTheBackgroundAndThenCostsFewReads) {
  Do(carol, Send(carol, 1, alice, "early"));
  for (uint64_t id = 1; id <= 5000; ++id) world.Run(1, Send(bob, id, alice, "x"));
  world.Settle();
  EXPECT_FALSE(ConversationIndex(&world.store(0), kShards, alice).is_complete());
  RunJanitors();
  const CountingView counted(&world.store(0));
  const ConversationIndex index(&counted, kShards, alice);
  ASSERT_TRUE(index.is_complete());
  EXPECT_EQ(ListConversations(counted, context, index, "", {})->items.at(0).unread, 5000u);
  EXPECT_EQ(ReadHistory(counted, context, index, carol, "", {})->items.at(0).body, "early");
  EXPECT_LT(counted.reads, 25);
}

TEST_F(ConversationsTest, TheIndexWaitsForAnEarlierHomesItems) {
  world.Settle();
  world.Run(1, Send(bob, 1, alice, "first"));
  SettleWithoutThird();
  world.Run(0, MoveHome{alice, world.IncarnationOf(1)});
  world.Run(1, Send(bob, 2, alice, "second"));
  SettleWithoutThird();
  Replay(1, 2);
  EXPECT_EQ(world.Bodies(2, alice), Lines({"second"}));
  EXPECT_FALSE(Index(2, alice));
  Replay(0, 2);
  EXPECT_TRUE(Index(2, alice));
}

TEST_F(ConversationsTest, RefuseAStrangerAndAForeignCursor) {
  const Uin team = NewGroup(bob);
  for (uint64_t id = 1; id <= 2; ++id) Do(bob, Send(bob, id, alice, "x"));
  const StoreView& store = world.store(0);
  const ConversationIndex index(&store, kShards, alice);
  EXPECT_EQ(ReadHistory(store, context, index, team, "", {}).status().code(), Code::kRefused);
  const std::string next = ReadHistory(store, context, index, bob, "", {1})->next;
  for (const std::string& cursor : {next, next.substr(1), std::string("!")}) {
    EXPECT_EQ(ReadHistory(store, context, index, carol, cursor, {}).status().code(),
              Code::kBadRequest);
  }
}

TEST_F(ConversationsTest, TheJanitorIndexesOldMembersAndDropsOldTombstones) {
  const Uin team = NewGroup(alice);
  Do(team, JoinGroup{team, bob});
  Do(team, LeaveGroup{team, bob});
  const Uin late = world.NewUinAt(0);
  Do(bob, Send(bob, 1, late, "parked"));
  Do(late, CreateAccount{late, AccountKind::kUser, "late"});
  WriteBatch as_old_version;
  as_old_version.Delete(MembershipKeyOf(MemberKey({}, team, alice), kShards));
  ASSERT_TRUE(world.store(0).Write(as_old_version).ok());
  EXPECT_EQ(ListGroupsOf(world.store(0), kShards, alice, {}, 9).status().code(),
            Code::kUnavailable);
  EXPECT_EQ(RowsIn(Table::kParked), 1);

  RunJanitors();
  EXPECT_EQ(ListGroupsOf(world.store(0), kShards, alice, {}, 9)->size(), 1u);
  EXPECT_EQ(RowsIn(Table::kParked), 0);
  EXPECT_EQ(RowsIn(Table::kMember), 2);
  world.Pass(std::chrono::hours(151 * 24));
  RunJanitors();
  EXPECT_EQ(RowsIn(Table::kMember), 1);
}

TEST(KeepHistoryTest, NothingExpires) {
  MessagingOptions options;
  options.keeps_history = true;
  World world(1, kShards, options);
  const Uin user = world.NewAccount(0, AccountKind::kUser, "alice");
  world.Run(0, Send(user, 1, user, "note"));
  world.Settle();
  world.Pass(std::chrono::hours(9000 * 24));
  world.TrimInboxes(0);
  EXPECT_EQ(world.Bodies(0, user), Lines({"note"}));
}

}  // namespace

}  // namespace homeport::core
