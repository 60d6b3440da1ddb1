// A reconciled tail must give the result of the order in which users issued their commands.
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/query/member_history.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/sync.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"

namespace homeport::replicator {
namespace {

// Everybody lives in region 0, which is cut off, so its commands form the tail.
class TailOrderTest : public testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  TailOrderTest() {
    Do(core::CreateGroup{team, "team", alice, "Team"});
    Do(core::JoinGroup{team, bob});
    Do(core::ClaimName{{}, "bob", bob});
    Rest();
    world.SetCut(0, 1, true);
  }
  static WorldOptions TwoRegions() {
    WorldOptions options;
    options.regions = 2;
    options.shards = 3;
    options.region.messaging.format = core::kChatFormat;
    return options;
  }
  core::CommandResult Do(core::Command command) {
    world.RunFor(milliseconds(30));
    core::CommandResult result = world.Must(world.takeovers(), std::move(command));
    EXPECT_TRUE(result.status.ok()) << result.status;
    return result;
  }
  void Say(uint64_t key, Uin to, const std::string& text) {
    Do(core::SendMessage{alice, core::ClientMessageId(key), to, to == team, text});
  }
  Uin SignUp(const std::string& name) {
    const Uin uin = Do(core::NewUin{}).uin;
    EXPECT_EQ(Do(core::ClaimName{{}, name, uin}).uin, uin);
    Do(core::CreateAccount{uin, {}, name});
    return uin;
  }
  void Rest() { ASSERT_TRUE(world.RunToRest(seconds(60))); }
  // Keeps the commands up to now out of the tail.
  void ShareSoFar() {
    world.SetCut(0, 1, false);
    Rest();
    world.SetCut(0, 1, true);
  }
  void FailOver() {
    world.Kill(0);
    ASSERT_TRUE(failovers.Begin({0}, 1));
    ASSERT_TRUE(world.RunUntil([&] { return world.takeovers() == 1; }, seconds(60)));
    Rest();
  }
  void Reconcile() {
    world.SetCut(0, 1, false);
    world.GiveOutTail(0);
    Rest();
  }
  core::SyncPage SyncOf(Uin user) {
    return core::ReadSync(world.rows(1), {world.shards(), {}}, user, {}, "", {}).value();
  }
  Texts TextsOf(Uin user) {
    Texts texts;
    for (const core::SyncMessage& one : SyncOf(user).messages) {
      if (!one.body.empty()) texts.push_back(one.body);
    }
    return texts;
  }
  std::multiset<Uin> InConflict() {
    std::multiset<Uin> owners;
    std::optional<core::ConflictPlace> next;
    for (const auto& one : core::ListConflicts(world.rows(1), world.shards(), {}, &next)) {
      owners.insert(one.owner);
    }
    return owners;
  }

  core::AccountInfo AccountOf(Uin uin) {
    return core::FindAccount(world.rows(1), world.shards(), uin).value();
  }
  std::set<Uin> Members() {
    const std::vector<Uin> users = core::ListMembers(world.rows(1), world.shards(), team, {}, 9);
    return {users.begin(), users.end()};
  }

  World world{TwoRegions()};
  Failovers failovers{&world};
  const Uin alice = world.MustCreate(0, AccountKind::kUser, "alice");
  const Uin bob = world.MustCreate(0, AccountKind::kUser, "bob");
  const Uin dave = world.MustCreate(0, AccountKind::kUser, "dave");
  const Uin team = world.Must(0, core::NewUin{}).uin;
};

TEST_F(TailOrderTest, EachPostReachesTheMembersOfItsTime) {
  Say(1, team, "for bob");
  Do(core::RemoveMember{team, alice, bob});
  Do(core::JoinGroup{team, dave});
  Say(2, team, "for dave");
  Do(core::LeaveGroup{team, dave});
  FailOver();
  Do(core::RemoveMember{team, alice, bob});
  Say(3, team, "for nobody");
  Reconcile();
  EXPECT_EQ(TextsOf(bob), Texts{"for bob"});
  EXPECT_EQ(TextsOf(dave), Texts{"for dave"});
}

TEST_F(TailOrderTest, ANameThatWasTakenAfterTheFailoverStays) {
  Do(core::DeleteUser{SignUp("carol")});
  const Uin in_tail = SignUp("carol");
  FailOver();
  const Uin later = SignUp("carol");
  Reconcile();
  EXPECT_EQ(core::FindName(world.rows(1), world.shards(), {}, "carol"), later);
  EXPECT_EQ(InConflict(), std::multiset{in_tail});
}

TEST_F(TailOrderTest, ANameThatTheTailReleasedPassesOn) {
  Do(core::DeleteUser{bob});
  const Uin second = SignUp("bob");
  FailOver();
  Reconcile();
  EXPECT_EQ(core::FindName(world.rows(1), world.shards(), {}, "bob"), second);
  EXPECT_TRUE(InConflict().empty());
}

TEST_F(TailOrderTest, ALaterCommandWinsEvenIfItChangedNothing) {
  Do(core::JoinGroup{team, dave});
  Do(core::RenameGroup{team, alice, "Old"});
  Do(core::BlockContact{alice, bob});
  Do(core::AskContact{alice, dave, "hello"});
  Do(core::SetProfile{alice, {{"city", "Rome"}}});
  Do(core::PutRecord{alice, "notes", "pin", "1234"});
  const core::DeviceNumber stolen = Do(core::RegisterDevice{alice, 7, "phone"}).device;
  FailOver();
  for (const core::Command& undo : std::vector<core::Command>{
           core::RemoveMember{team, alice, dave}, core::RenameGroup{team, alice, "Team"},
           core::BlockContact{alice, bob, false}, core::DeleteContact{alice, dave},
           core::SetProfile{alice, {{"city", ""}}}, core::DeleteRecord{alice, "notes", "pin"},
           core::RemoveDevice{alice, stolen}}) {
    EXPECT_FALSE(Do(undo).changed);
  }
  Reconcile();
  EXPECT_EQ(InConflict(), (std::multiset{team, team, alice, alice, alice}));
  EXPECT_EQ(Members(), (std::set{alice, bob}));
  EXPECT_TRUE(SyncOf(alice).account->devices.empty());
  EXPECT_EQ(SyncOf(dave).contacts.at(0).contact.relation(), core::Relation::kNone);
}

TEST_F(TailOrderTest, ACommandThatChangedNothingProtectsOnlyItsOwnField) {
  Do(core::CloseGroup{team, alice, true});
  Do(core::BlockContact{alice, bob});
  Do(core::SetProfile{alice, {{"city", "Rome"}}});
  FailOver();
  Do(core::RenameGroup{team, alice, "Team"});
  Do(core::RemarkContact{alice, bob, ""});
  Do(core::SetProfile{alice, {{"job", ""}}});
  Reconcile();
  EXPECT_TRUE(InConflict().empty());
  EXPECT_TRUE(AccountOf(team).closed);
  EXPECT_EQ(AccountOf(alice).fields.size(), 1U);
  EXPECT_TRUE(SyncOf(alice).contacts.at(0).contact.blocked);
}

TEST_F(TailOrderTest, CommandsThatChangedNothingAreInvisibleAndUseNoQuota) {
  Do(core::PutRecord{alice, "t199", "pin", "1234"});
  Do(core::PutRecord{alice, "notes", "pin", "1234"});
  FailOver();
  for (int i = 0; i < 200; ++i) Do(core::DeleteRecord{alice, "t" + std::to_string(i), "pin"});
  Do(core::PutRecord{alice, "drafts", "one", "hello"});
  Do(core::DeleteContact{alice, dave});
  Reconcile();
  EXPECT_TRUE(SyncOf(dave).contacts.empty());
  EXPECT_EQ(InConflict(), std::multiset{alice});
}

TEST_F(TailOrderTest, JoiningAClosedGroupDoesNotUndoARemoval) {
  Do(core::RemoveMember{team, alice, bob});
  FailOver();
  Do(core::CloseGroup{team, alice, true});
  Do(core::JoinGroup{team, bob});
  Reconcile();
  EXPECT_EQ(Members(), std::set{alice});
}

TEST_F(TailOrderTest, ARepeatedJoinDoesNotUndoABan) {
  Do(core::RemoveMember{team, alice, bob});
  Do(core::CloseGroup{team, alice, true});
  FailOver();
  Do(core::JoinGroup{team, bob});
  Reconcile();
  Say(1, team, "secret");
  Rest();
  EXPECT_EQ(Members(), std::set{alice});
  EXPECT_EQ(TextsOf(bob), Texts());
}

TEST_F(TailOrderTest, DeletingAMemberEndsItsConflict) {
  Do(core::LeaveGroup{team, bob});
  FailOver();
  Do(core::JoinGroup{team, bob});
  Reconcile();
  ASSERT_EQ(InConflict(), std::multiset{team});
  Do(core::DeleteUser{bob});
  Rest();
  EXPECT_TRUE(InConflict().empty());
}

TEST_F(TailOrderTest, ARemovedMemberInheritsNothing) {
  Do(core::LeaveGroup{team, bob});
  ShareSoFar();
  Do(core::JoinGroup{team, bob});
  Do(core::JoinGroup{team, dave});
  Do(core::RemoveMember{team, alice, bob});
  FailOver();
  Do(core::DeleteUser{alice});
  Rest();
  Reconcile();
  EXPECT_EQ(AccountOf(team).owner, dave);
}

TEST_F(TailOrderTest, AGroupThatTheTailFoundAbandonedStaysForItsNewMembers) {
  Do(core::ClaimName{AccountKind::kGroup, "team", team});
  Do(core::LeaveGroup{team, bob});
  ShareSoFar();
  Do(core::DeleteUser{alice});
  world.RunFor(seconds(1));
  FailOver();
  Do(core::JoinGroup{team, dave});
  Say(1, team, "welcome");
  Reconcile();
  EXPECT_EQ(AccountOf(team).owner, dave);
  EXPECT_EQ(TextsOf(dave), Texts{"welcome"});
  EXPECT_EQ(core::FindName(world.rows(1), world.shards(), AccountKind::kGroup, "team"), team);
}

TEST_F(TailOrderTest, ContactCommandsMayBeRetriedAtTheSuccessor) {
  Do(core::AskContact{alice, dave, "hello"});
  ShareSoFar();
  Do(core::DeleteContact{dave, alice});
  Do(core::AskContact{alice, bob, "hello"});
  Do(core::AskContact{alice, dave, "please"});
  Do(core::DeleteContact{bob, alice});
  FailOver();
  Do(core::AskContact{alice, dave, "please"});
  Do(core::DeleteContact{bob, alice});
  Reconcile();
  EXPECT_EQ(SyncOf(dave).contacts.at(0).contact.relation(), core::Relation::kAsking);
  EXPECT_EQ(SyncOf(bob).contacts.at(0).contact.relation(), core::Relation::kNone);
}

TEST_F(TailOrderTest, ARemovedInstallDoesNotReturnUnderItsOldNumber) {
  Do(core::RegisterDevice{alice, 7, "phone"});
  FailOver();
  Do(core::RemoveDevice{alice, Do(core::RegisterDevice{alice, 7, "phone"}).device});
  Reconcile();
  EXPECT_TRUE(SyncOf(alice).account->devices.empty());
}

// The clock stands in for a region that still serves after it has been failed over.
TEST_F(TailOrderTest, AJoinThatLosesItsConflictGetsNoPosts) {
  world.SetClock(0, seconds(40));
  Do(core::LeaveGroup{team, bob});
  Do(core::JoinGroup{team, bob});
  FailOver();
  Do(core::RemoveMember{team, alice, bob});
  world.RunFor(seconds(45));
  Say(1, team, "secret");
  Reconcile();
  EXPECT_EQ(InConflict(), std::multiset{team});
  EXPECT_EQ(TextsOf(bob), Texts());
}

TEST_F(TailOrderTest, MembersAgreeWithRecipientsIfTheSecondPassNeverComes) {
  Do(core::JoinGroup{team, dave});
  Do(core::LeaveGroup{team, bob});
  FailOver();
  world.SetCut(0, 1, false);
  world.GiveOutTail(0);
  const auto is_pending = [&] {
    return core::ReadMemberHistory(world.rows(1), core::ShardOf(team, world.shards()), team, bob)
        .has_pending();
  };
  ASSERT_TRUE(world.RunUntil(is_pending, seconds(60)));
  world.SetCut(0, 1, true);
  world.RunFor(seconds(5));
  ASSERT_TRUE(is_pending());
  world.SetClock(1, std::chrono::minutes(11));
  Say(1, team, "hello");
  world.RunFor(seconds(1));
  EXPECT_EQ(Members(), (std::set{alice, dave}));
  world.SetCut(0, 1, false);
  Rest();
  EXPECT_EQ(TextsOf(dave), Texts{"hello"});
  EXPECT_EQ(TextsOf(bob), Texts());
  EXPECT_TRUE(InConflict().empty());
}

TEST_F(TailOrderTest, AMemberFromTheTailInheritsADeletedOwnersGroup) {
  Do(core::JoinGroup{team, dave});
  FailOver();
  Do(core::LeaveGroup{team, bob});
  Do(core::DeleteUser{alice});
  Rest();
  Reconcile();
  EXPECT_EQ(AccountOf(team).owner, dave);
}

TEST_F(TailOrderTest, DevicesAreRenamedAndRemoved) {
  const core::DeviceNumber stolen = Do(core::RegisterDevice{alice, 7, "phone"}).device;
  Do(core::RegisterDevice{alice, 8, "laptop"});
  ShareSoFar();
  Do(core::RemoveDevice{alice, stolen});
  Do(core::RegisterDevice{alice, 8, "work laptop"});
  FailOver();
  Do(core::RegisterDevice{alice, 7, "mine now"});
  Reconcile();
  ASSERT_EQ(SyncOf(alice).account->devices.size(), 1U);
  EXPECT_EQ(SyncOf(alice).account->devices[0].device.name, "work laptop");
}

TEST_F(TailOrderTest, ARecallAppliesToTheResentMessage) {
  Say(1, bob, "oops");
  Do(core::RecallMessage{alice, core::ClientMessageId(1)});
  FailOver();
  Say(1, bob, "oops");
  Reconcile();
  EXPECT_EQ(TextsOf(bob), Texts());
}

TEST_F(TailOrderTest, ASenderLearnsThatItsKeyWasReused) {
  Say(1, bob, "first");
  FailOver();
  Say(1, bob, "second");
  Reconcile();
  EXPECT_EQ(SyncOf(alice).undelivered.at(0).reason, core::Undelivered::Reason::kKeyReused);
}

TEST_F(TailOrderTest, AMessageOutlivesItsSender) {
  Say(1, bob, "farewell");
  FailOver();
  Do(core::DeleteUser{alice});
  Reconcile();
  EXPECT_EQ(TextsOf(bob), Texts{"farewell"});
}

TEST(TwoTailsTest, AnEarlierTailDoesNotOverwriteALaterOne) {
  WorldOptions options;
  options.regions = 3;
  World world(options);
  Failovers failovers(&world);
  const Uin bob = world.MustCreate(0, AccountKind::kUser, "bob");
  const Uin room = world.MustCreate(0, AccountKind::kGroup, "room");
  world.Must(0, core::JoinGroup{room, bob});
  for (const size_t region : {0, 1}) {
    ASSERT_TRUE(world.RunToRest(seconds(60)));
    for (size_t other = region + 1; other < 3; ++other) world.SetCut(region, other, true);
    world.Must(region, region == 0 ? core::Command(core::LeaveGroup{room, bob})
                                   : core::JoinGroup{room, bob});
    world.Kill(region);
    ASSERT_TRUE(failovers.Begin({region}, region + 1));
    ASSERT_TRUE(world.RunUntil([&] { return world.takeovers() == region + 1; }, seconds(60)));
  }
  for (const size_t region : {1, 0}) {
    world.SetCut(region, 2, false);
    world.GiveOutTail(region);
    ASSERT_TRUE(world.RunToRest(seconds(60)));
  }
  EXPECT_EQ(core::ListMembers(world.rows(2), world.shards(), room, {}, 9), std::vector{bob});
}

}  // namespace
}  // namespace homeport::replicator
