// A reconciled tail must give the result of the order in which users issued their commands.
#include "core/messaging/failover/conflicts.h"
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
  EXPECT_EQ(core::ListMembers(world.rows(1), world.shards(), team, {}, 9).size(), 2U);
  EXPECT_TRUE(SyncOf(alice).account->devices.empty());
  EXPECT_EQ(SyncOf(dave).contacts.at(0).contact.relation(), core::Relation::kNone);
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

}  // namespace
}  // namespace homeport::replicator
