// The cases of "Who sees what" that the reference model's worlds do not reach.
#include "core/messaging/query/visibility.h"
#include "core/messaging/entries/intents.h"
#include "core/messaging/query/member_history.h"
#include "core/tests/messaging/views/chat_world.h"

namespace homeport::core {
namespace {

class VisibilityTest : public ChatWorld {
 protected:
  using Texts = std::vector<std::string>;

  VisibilityTest() { Do(team, JoinGroup{team, alice}); }
  Texts TextsOf(Uin user) {
    Texts texts = world.Bodies(0, user);
    std::erase(texts, "");
    return texts;
  }
  // Runs the command with its region's clock off by so much, and replicates nothing.
  void DoSkewed(Uin at, const Command& command, std::chrono::milliseconds skew) {
    world.Pass(skew);
    EXPECT_EQ(Outcome(at, command), Code::kOk);
    world.Pass(std::chrono::milliseconds(1) - skew);
  }
  std::vector<Undelivered> UndeliveredOf(Uin user) {
    return ReadSync(world.store(0), {kShards, {}}, user, {}, "", {})->undelivered;
  }

  const Uin team = NewGroup(carol);
};

TEST_F(VisibilityTest, ASlowClockCannotMoveAPostBeforeAKnownChange) {
  Do(team, JoinGroup{team, bob});
  DoSkewed(alice, Post(alice, 1, team, "with bob"), -std::chrono::minutes(5));
  world.Settle();
  Do(team, LeaveGroup{team, bob});
  DoSkewed(alice, Post(alice, 2, team, "without bob"), -std::chrono::milliseconds(1));
  world.Settle();
  EXPECT_EQ(TextsOf(bob), Texts{"with bob"});
}

TEST_F(VisibilityTest, AFarewellSurvivesASlightlyFastClock) {
  DoSkewed(alice, Post(alice, 1, team, "goodbye"), std::chrono::milliseconds(300));
  Do(team, LeaveGroup{team, alice});
  EXPECT_EQ(TextsOf(carol), Texts{"goodbye"});
}

TEST_F(VisibilityTest, ARemovedMemberLearnsWhyItsPostIsMissing) {
  DoSkewed(team, RemoveMember{team, carol, alice}, {});
  Do(alice, Post(alice, 1, team, "too late"));
  EXPECT_EQ(TextsOf(carol), Texts());
  ASSERT_EQ(UndeliveredOf(alice).size(), 1U);
  EXPECT_EQ(UndeliveredOf(alice)[0].reason, Undelivered::Reason::kNotMember);
  EXPECT_EQ(UndeliveredOf(alice)[0].client_message, ClientMessageId(1));
}

TEST_F(VisibilityTest, ASenderLearnsThatItsRecipientWasDeleted) {
  DoSkewed(bob, DeleteUser{bob}, {});
  Do(alice, Send(alice, 1, bob, "hello"));
  EXPECT_EQ(UndeliveredOf(alice).at(0).reason, Undelivered::Reason::kNoAccount);
}

TEST_F(VisibilityTest, ARecalledMessageStaysListedAfterItsRecipientMoved) {
  Do(alice, Send(alice, 1, bob, "hello"));
  Do(bob, MoveHome{bob, world.IncarnationOf(2)});
  Do(alice, RecallMessage{alice, ClientMessageId(1)});
  EXPECT_EQ(History(alice, bob), Texts{""});
}

TEST_F(VisibilityTest, AnEditOfAnUndeliveredMessageIsReportedToo) {
  DoSkewed(bob, BlockContact{bob, alice}, {});
  Do(alice, Send(alice, 1, bob, "hello"));
  Do(bob, BlockContact{bob, alice, false});
  Do(alice, EditMessage{alice, ClientMessageId(1), "hello again"});
  EXPECT_NE(UndeliveredOf(alice).at(1).revision, Stamp());
}

TEST_F(VisibilityTest, AnOutsiderCannotMakeAGroupForgetItsIdempotencyKeys) {
  const AddMember add{team, carol, bob, ClientMessageId(1)};
  Do(team, add);
  Do(team, RemoveMember{team, carol, bob});
  for (uint64_t key = 1; key < 200; ++key) Do(team, LeaveGroup{team, bob, ClientMessageId(key)});
  Do(team, add);
  EXPECT_FALSE(Visibility(&world.store(0), kShards).IsMember(team, bob));
  Do(team, JoinGroup{team, bob});
  Do(team, LeaveGroup{team, bob, ClientMessageId(200 - 128)});  // The oldest key that is promised.
  EXPECT_TRUE(Visibility(&world.store(0), kShards).IsMember(team, bob));
}

TEST_F(VisibilityTest, AContactRequestToADeletedUserIsReported) {
  DoSkewed(bob, DeleteUser{bob}, {});
  Do(alice, AskContact{alice, bob, "hello"});
  EXPECT_EQ(UndeliveredOf(alice).at(0).reason, Undelivered::Reason::kNoAccount);
}

TEST_F(VisibilityTest, AnEditIsJudgedWithoutTheStreamOfTheGroupsFormerHome) {
  const Uin dave = world.NewAccount(2, AccountKind::kUser, "dave");
  for (const Uin user : {bob, dave}) Do(team, JoinGroup{team, user});
  Do(team, MoveHome{team, world.IncarnationOf(0)});
  Do(bob, Post(bob, 1, team, "old"));
  DoSkewed(team, LeaveGroup{team, dave}, {});
  DoSkewed(team, MoveHome{team, world.IncarnationOf(1)}, {});
  SettleWithoutThird();
  DoSkewed(bob, EditMessage{bob, ClientMessageId(1), "new"}, {});
  SettleWithoutThird();
  Replay(1, 2);
  ASSERT_FALSE(Visibility(&world.store(2), kShards).HasAllOf(team));
  EXPECT_EQ(world.Bodies(2, carol).back(), "new");
  EXPECT_TRUE(world.Inbox(2, dave).back().recalled);
}

TEST_F(VisibilityTest, ARebuiltTailRepeatsNoOldMessageOfADeletedSender) {
  const ShardId shard = ShardOf(alice, kShards);
  Intent rebuilt;
  rebuilt.kind = IntentKind::kTail;
  for (const uint64_t id : {1, 2}) {
    world.Pass(Options().RetryWindow());
    rebuilt.tail.messages.push_back(
        {MessageId(id), alice, ClientMessageId(id), world.now_ms(), std::to_string(id)});
    Remembered sent;
    sent.to = bob;
    rebuilt.tail.rows.push_back({RememberedKey(shard, alice, Uin(), ClientMessageId(id)),
                                 {},
                                 false,
                                 EncodeRemembered(sent)});
  }
  Do(alice, DeleteUser{alice});
  rebuilt.tail.written_at = WallMs(world.now_ms());
  world.Open(0, shard).Consume(
      {Incarnation(9), shard}, Seq(1), 0,
      EncodePendingIntent({world.IncarnationOf(0), shard, {}, {alice}}, rebuilt, 0));
  world.Settle();
  EXPECT_EQ(TextsOf(bob), Texts{"2"});
}

// Release 7e245da keeps only the member row, which has the last join or leave.
class OldMemberRowTest : public VisibilityTest {
 protected:
  void DropHistoryOf(Uin user) {
    WriteBatch batch;
    batch.Delete(MemberHistoryKey(ShardOf(team, kShards), team, user));
    ASSERT_TRUE(world.store(HomeOf(team)).Write(batch).ok());
  }
};

TEST_F(OldMemberRowTest, AnEditRevealsNoPostToAReturningMember) {
  Do(alice, Post(alice, 1, team, "secret"));
  Do(team, JoinGroup{team, bob});
  Do(team, LeaveGroup{team, bob});
  DropHistoryOf(bob);
  Do(team, JoinGroup{team, bob});
  Do(alice, EditMessage{alice, ClientMessageId(1), "still secret"});
  EXPECT_EQ(TextsOf(bob), Texts());
}

TEST_F(OldMemberRowTest, ALatePostSkipsAFormerMember) {
  DoSkewed(alice, Post(alice, 1, team, "secret"), {});
  DoSkewed(team, JoinGroup{team, bob}, {});
  DoSkewed(team, LeaveGroup{team, bob}, {});
  DropHistoryOf(bob);
  world.Settle();
  EXPECT_EQ(TextsOf(bob), Texts());
}

TEST_F(OldMemberRowTest, ALatePostReachesAMemberWhoRejoined) {
  Do(team, JoinGroup{team, bob});
  DoSkewed(alice, Post(alice, 1, team, "hello"), {});
  DoSkewed(team, LeaveGroup{team, bob}, {});
  DoSkewed(team, JoinGroup{team, bob}, {});
  DropHistoryOf(bob);
  world.Settle();
  EXPECT_EQ(TextsOf(bob), Texts{"hello"});
}

TEST(MemberHistoryTest, AUserWhoLeftInOneTailMayHoldAPostOfTheNext) {
  const uint64_t after_both = uint64_t{2} << 32;
  MemberHistory history;
  history.Add({StartOfMs(10), true});
  history.Add({.at_us = StartOfMs(20), .after_seq = after_both, .is_late = true});
  history.awaited = {{}, false, 1, 40};
  history = MemberHistory::Of(Row{{}, true, history.Encode()}, {});
  EXPECT_TRUE(history.MayHold({EndOfMs(30), after_both + 1}));
  EXPECT_FALSE(history.MayHold({EndOfMs(50), after_both + 1}));
}

TEST(MemberHistoryTest, FollowsAMemberRowOfAnOlderVersion) {
  const Row joined{{{}, Version(1)}, false, EncodeMember(10)};
  const Row left{{{}, Version(2)}, true, EncodeNumber(20)};
  const Row stored{{}, false, MemberHistory::Of({}, joined).Encode()};
  const MemberHistory history = MemberHistory::Of(stored, left);
  EXPECT_FALSE(history.IsMemberAt(EndOfMs(9)));
  EXPECT_TRUE(history.IsMemberAt(EndOfMs(19)));
  EXPECT_FALSE(history.MayRead({EndOfMs(21), 5}));
  EXPECT_TRUE(MemberHistory::Of({}, left).MayRead({EndOfMs(19), 5}));
}

}  // namespace
}  // namespace homeport::core
