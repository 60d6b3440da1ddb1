// Edits and content types.
#include "core/tests/messaging/views/chat_world.h"

namespace homeport::core {
namespace {

using EditsTest = ChatWorld;
constexpr ClientMessageId kOne(1);

TEST_F(EditsTest, ReplaceEveryCopyAndARecallRemovesTheLast) {
  Do(alice, RegisterDevice{alice, 1, "phone"});
  const Uin team = NewGroup(alice);
  Do(team, JoinGroup{team, bob});
  for (const Uin to : {bob, team}) {
    const ClientMessageId id(to.value());
    Do(alice, SendMessage{alice, id, to, to == team, "first draft", "text/markdown"});
    Do(alice, EditMessage{alice, id, "second draft"});
    for (const Uin uin : {alice, to})
      Do(uin, MoveHome{uin, world.IncarnationOf((HomeOf(uin) + 1) % 3)});
    Do(alice, EditMessage{alice, id, "final text"});
    EXPECT_EQ(RowsWith("draft"), 0);
    EXPECT_EQ(History(alice, to).front(), "final text");
    const SyncMessage notice = world.Inbox(0, bob).back();
    EXPECT_TRUE(notice.is_edit);
    EXPECT_EQ(notice.body, "final text");
    EXPECT_EQ(notice.content_type, "text/markdown");
    Do(alice, RecallMessage{alice, id});
    EXPECT_EQ(RowsWith("final text"), 0);
    EXPECT_EQ(Outcome(alice, EditMessage{alice, id, "again"}), Code::kRefused);
  }
  EXPECT_EQ(world.Differences(), Lines({}));
}

TEST_F(EditsTest, SurviveTheOriginalArrivingLater) {
  world.Settle();
  world.Run(0, Send(alice, 1, carol, "draft"));
  world.Run(0, MoveHome{alice, world.IncarnationOf(1)});
  SettleWithoutThird();
  world.Run(1, EditMessage{alice, kOne, "final"});
  Replay(1, 2);
  world.Settle();
  EXPECT_EQ(world.Bodies(2, carol), Lines({"final"}));
}

TEST_F(EditsTest, DoNotReachALaterMember) {
  const Uin team = NewGroup(alice);
  Do(alice, Post(alice, 1, team, "before"));
  Do(team, JoinGroup{team, bob});
  Do(alice, EditMessage{alice, kOne, "private"});
  EXPECT_EQ(world.Bodies(1, bob), Lines({""}));
}

TEST_F(EditsTest, AreRefusedForOthersAndWhenLate) {
  Do(alice, Send(alice, 1, bob, "text"));
  EXPECT_EQ(Outcome(bob, EditMessage{bob, kOne, "forged"}), Code::kRefused);
  EXPECT_EQ(Outcome(alice, EditMessage{alice, kOne, "x", "a\r\nb"}), Code::kBadRequest);
  EXPECT_EQ(Outcome(alice, EditMessage{alice, kOne, std::string(kBodyBytesMax + 1, 'x')}),
            Code::kTooLarge);
  world.Pass(std::chrono::hours(8 * 24));
  EXPECT_EQ(Outcome(alice, EditMessage{alice, kOne, "late"}), Code::kRefused);
}

TEST(ChatFormatTest, IsWrittenOnlyOnceItIsEnabled) {
  World world(2, kShards);
  const Uin user = world.NewAccount(0, AccountKind::kUser, "alice");
  world.Run(0, Send(user, 1, user, "note"));
  const std::vector<Command> commands = {
      EditMessage{user, kOne, "x"}, SendMessage{user, kOne + 1, user, false, "x", "text/plain"},
      DeleteUser{user}};
  for (const Command& one : commands) EXPECT_EQ(world.Run(0, one).status.code(), Code::kRefused);
  EXPECT_TRUE(ReadFeed(world.store(0), {kShards, {}}, "", {})->items.empty());
  world.Run(1, EnableFormat{kChatFormat});
  world.Settle();
  for (const Command& one : commands) EXPECT_EQ(world.Run(0, one).status.code(), Code::kOk);
}

}  // namespace

}  // namespace homeport::core
