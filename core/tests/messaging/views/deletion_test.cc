// The deletion of users and groups.
#include "core/tests/messaging/views/chat_world.h"

namespace homeport::core {
namespace {

class DeletionTest : public ChatWorld {
 protected:
  // Region 2 hears of the deletion before it hears what the user's first home wrote.
  int RowsAfterLateReplay() {
    world.Settle();
    world.Run(0, PutRecord{alice, "notes", "MARKER", "MARKER"});
    world.Run(0, MoveHome{alice, world.IncarnationOf(1)});
    SettleWithoutThird();
    EXPECT_TRUE(world.Run(1, DeleteUser{alice}).changed);
    SettleWithoutThird();
    Replay(1, 2);
    world.Settle();
    return RowsWith("MARKER");
  }
};

TEST_F(DeletionTest, RemovesAUserEverywhereAndFreesTheName) {
  const Uin user = world.NewUinAt(0);
  Do(carol, ClaimName{AccountKind::kUser, "MARKER", user});
  Do(user, CreateAccount{user, AccountKind::kUser, "MARKER"});
  Do(user, RegisterDevice{user, 1, "MARKER"});
  Do(user, SetProfile{user, {{"city", "MARKER"}}});
  Do(user, PutRecord{user, "notes", "MARKER", "MARKER"});
  Do(user, AskContact{user, bob, "MARKER"});
  Do(user, Send(user, 1, bob, "bob keeps this"));
  const Uin shared = NewGroup(user);
  const Uin lonely = NewGroup(user, "MARKER group");
  Do(shared, JoinGroup{shared, bob});
  for (uint64_t id = 1; id <= 1500; ++id) world.Run(1, Send(bob, id, user, "MARKER"));
  world.Settle();
  RunJanitors();

  world.Run(1, Send(bob, 2000, user, "MARKER in flight"));
  Do(user, DeleteUser{user});
  RunJanitors();
  EXPECT_EQ(RowsWith("MARKER"), 0);
  EXPECT_EQ(RowsIn(Table::kConversationIndex), 0);
  EXPECT_EQ(world.Bodies(1, bob).front(), "bob keeps this");
  EXPECT_EQ(FindAccount(world.store(0), kShards, shared)->owner, bob);
  EXPECT_FALSE(FindAccount(world.store(0), kShards, lonely));
  EXPECT_EQ(Outcome(bob, Send(bob, 2001, user, "x")), Code::kBadRequest);
  EXPECT_EQ(Outcome(user, CreateAccount{user, AccountKind::kUser, "MARKER"}), Code::kTaken);
  EXPECT_FALSE(world.Run(0, DeleteUser{user}).changed);

  const Uin next = world.NewUinAt(1);
  Do(carol, ClaimName{AccountKind::kUser, "MARKER", next});
  EXPECT_EQ(FindName(world.store(0), kShards, AccountKind::kUser, "MARKER"), next);
  EXPECT_EQ(world.Differences(), Lines({}));
}

TEST_F(DeletionTest, RefusesRowsThatComeLate) {
  EXPECT_EQ(RowsAfterLateReplay(), 0);
}

TEST_F(DeletionTest, TheSearchFindsRowsThatReturn) {
  const ScopedPlantedBug bug("deleted-rows-return");
  EXPECT_GT(RowsAfterLateReplay(), 0);
}

TEST_F(DeletionTest, FreesEveryNameThatWasBoundToTheAccount) {
  Do(carol, ClaimName{AccountKind::kUser, "creation key", alice});
  Do(alice, DeleteUser{alice});
  Do(carol, ClaimName{AccountKind::kUser, "creation key", bob});
  EXPECT_EQ(FindName(world.store(0), kShards, AccountKind::kUser, "creation key"), bob);
}

TEST_F(DeletionTest, TheNextMemberInheritsFromAnOwnerWhoHadLeft) {
  const Uin team = NewGroup(alice);
  Do(team, LeaveGroup{team, alice});
  Do(alice, DeleteUser{alice});
  Do(team, JoinGroup{team, bob});
  EXPECT_EQ(FindAccount(world.store(0), kShards, team)->owner, bob);
}

TEST_F(DeletionTest, UndoesAJoinThatCrossedIt) {
  const Uin room = world.NewAccount(2, AccountKind::kGroup, "room");
  const Uin team = NewGroup(carol);
  world.Run(0, DeleteUser{alice});
  SettleWithoutThird();
  for (const Uin group : {room, team}) EXPECT_TRUE(world.Run(2, JoinGroup{group, alice}).changed);
  world.Settle();
  EXPECT_EQ(ListMembers(world.store(2), kShards, room, {}, 9).size(), 0u);
  EXPECT_EQ(ListMembers(world.store(2), kShards, team, {}, 9), std::vector{carol});
}

TEST_F(DeletionTest, RemovesAGroupOnlyForItsOwnerAndTellsTheMembers) {
  const Uin team = NewGroup(alice, "MARKER");
  Do(team, JoinGroup{team, bob});
  Do(alice, Post(alice, 1, team, "MARKER"));
  EXPECT_EQ(Outcome(team, DeleteGroup{team, bob}), Code::kRefused);
  Do(team, DeleteGroup{team, alice});
  EXPECT_EQ(RowsWith("MARKER"), 0);
  EXPECT_EQ(RowsIn(Table::kMembership), 0);
  EXPECT_TRUE(List(bob).empty());
  const auto page = ReadSync(world.store(1), context, bob, {}, "", {});
  EXPECT_EQ(page->conversations.at(0).conversation.membership, (Membership{kLastStamp, false}));
}

}  // namespace

}  // namespace homeport::core
