// Regions that are cut off for longer than the retention time, and then taken over: nothing that
// they acknowledged is dropped (docs/internals/return.md, "A tail that was trimmed").
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/records.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"

namespace homeport::replicator {
namespace {

constexpr size_t kHeir = 2;

WorldOptions Trimming(uint64_t seed, uint16_t regions = 3) {
  WorldOptions options;
  options.regions = regions;
  options.seed = seed;
  options.region.flush_every = milliseconds(500);
  options.region.retention_time = seconds(5);
  options.region.takeover = {milliseconds(150), seconds(2), milliseconds(300)};
  options.region.messaging.handles.born_in = 3;
  options.region.messaging.group_members_max = 3;
  return options;
}

// The `dead` see one another, and nobody else.
class LongCut {
 public:
  explicit LongCut(std::vector<size_t> dead, uint64_t seed = 1, uint16_t regions = 3)
      : world(Trimming(seed, regions)), dead_(std::move(dead)), failovers_(&world) {}

  void CutOff() {
    ASSERT_TRUE(world.RunToRest(seconds(60)));
    for (size_t region = 0; region < world.regions(); ++region) world.GiveUp(region);
    SetCut(true);
  }
  void TakeOverMuchLater() {
    WorkOn();
    TakeOver();
  }
  void WorkOn() {
    for (int second = 0; second < 20; ++second) {  // an idle region gives nobody up
      Put(0, "time", std::to_string(second));
      world.RunFor(seconds(1));
    }
  }
  void TakeOver() {
    for (const size_t region : dead_) world.Kill(region);
    ASSERT_TRUE(failovers_.Begin(dead_, kHeir));
    const auto is_known = [&] { return world.region(kHeir).Status().takeover.known == 1; };
    ASSERT_TRUE(world.RunUntil(is_known, seconds(60)));
  }
  void HeirDies() {
    world.Kill(kHeir);
    heir_ = kHeir + 1;
    ASSERT_TRUE(failovers_.Begin({kHeir}, heir_));
    const auto is_known = [&] { return world.region(heir_).Status().takeover.known == 2; };
    ASSERT_TRUE(world.RunUntil(is_known, seconds(60)));
  }
  void ComeBack(core::Duration apart = {}) {
    SetCut(false);
    for (const size_t region : dead_) {
      world.GiveOutTail(region);
      world.RunFor(apart);
    }
    ASSERT_TRUE(world.RunToRest(seconds(120)));
    EXPECT_EQ(world.notes().contains("tail_trimmed"), dead_.size() > 1);
  }

  core::CommandResult Do(size_t region, core::Command command) {
    core::CommandResult result = world.Must(region, std::move(command));
    EXPECT_TRUE(result.status.ok()) << result.status;
    return result;
  }
  void Put(size_t region, const std::string& key, const std::string& value) {
    Do(region, core::PutRecord{alice, "notes", key, value});
  }
  Uin GroupOfAlice(const std::vector<Uin>& others) {
    const Uin group = Do(0, core::NewUin{}).uin;
    Do(0, core::CreateGroup{group, "crew", alice, "Crew"});
    for (const Uin user : others) Do(0, core::JoinGroup{group, user});
    return group;
  }
  // In region 0, and in the group's shard or in another one.
  Uin NewMember(Uin group, bool in_its_shard) {
    for (int n = 0;; ++n) {
      const Uin user = world.MustCreate(0, AccountKind::kUser, "user" + std::to_string(n));
      const auto shard = [&](Uin uin) { return core::ShardOf(uin, world.shards()); };
      if ((shard(user) == shard(group)) != in_its_shard) continue;
      Do(0, core::JoinGroup{group, user});
      return user;
    }
  }
  void EndGap() {
    WorkOn();
    world.SetCut(0, 1, true);
    world.RunFor(seconds(2));
  }
  void Post(Uin from, Uin group, const std::string& body) {
    Do(0, core::SendMessage{from, core::ClientMessageId(++posted_), group, true, body});
    world.RunFor(seconds(2));
  }
  bool IsMember(Uin group, Uin user) const {
    const ShardId shard = core::ShardOf(group, world.shards());
    return core::ReadLive(rows(), core::MemberKey(shard, group, user)).has_value();
  }
  size_t Received(Uin user, const std::string& body) {
    size_t copies = 0;
    for (const auto& message : Inbox(world, heir_, user)) copies += message.body == body ? 1u : 0u;
    return copies;
  }
  std::string Record(const std::string& key) {
    const auto read = core::ReadRecord(rows(), world.shards(), alice, "notes", key);
    return read.ok() && read->record.has_value() ? read->record->value : "(none)";
  }
  std::vector<core::ListedConflict> Conflicts() {
    std::optional<core::ConflictPlace> next;
    return core::ListConflicts(rows(), world.shards(), {}, &next);
  }
  const core::StoreView& rows() const { return world.rows(heir_); }
  void SetCut(bool cut) {
    for (const size_t region : dead_) {
      for (size_t other = dead_.size(); other < world.regions(); ++other) {
        world.SetCut(region, other, cut);
      }
    }
  }

  World world;
  const Uin alice = world.MustCreate(0, AccountKind::kUser, "alice");
  const Uin bob = world.MustCreate(kHeir, AccountKind::kUser, "bob");

 private:
  const std::vector<size_t> dead_;
  Failovers failovers_;
  size_t heir_ = kHeir;
  uint64_t posted_ = 0;
};

TEST(TrimmedTailTest, ARegionThatIsCutOffAloneTrimsNothingOfIt) {
  LongCut scene({0});
  scene.CutOff();
  scene.Put(0, "one", "old");
  scene.TakeOverMuchLater();
  scene.ComeBack();
  EXPECT_EQ(scene.Record("one"), "old");
}

TEST(TrimmedTailTest, WhatIsTakenBackAtTheHeirKeepsItsPlaceInReadingOrder) {
  for (const bool to_group : {false, true}) {
    LongCut scene({0});
    const Uin to = to_group ? scene.GroupOfAlice({scene.bob}) : scene.bob;
    scene.CutOff();
    const core::ClientMessageId first(1), second(2);
    for (const auto id : {first, second}) {
      scene.Do(0, core::SendMessage{scene.alice, id, to, to_group, "hello"});
    }
    scene.TakeOver();
    scene.ComeBack();
    scene.Do(kHeir, core::RecallMessage{scene.alice, first});
    ASSERT_TRUE(scene.world.RunToRest(seconds(60)));
    auto messages = Inbox(scene.world, kHeir, scene.bob);
    std::erase_if(messages, [](const auto& one) { return !one.recalled && one.body.empty(); });
    ASSERT_EQ(messages.size(), 2u);
    ExpectReadAsSent(messages);
  }
}

TEST(TrimmedTailTest, RecordsAreTakenOrInConflict) {
  LongCut scene({0, 1});
  for (const char* key : {"same", "changed", "deleted", "both"}) scene.Put(0, key, "before");
  scene.CutOff();
  for (const char* key : {"changed", "added", "both"}) scene.Put(0, key, "old");
  scene.Do(0, core::DeleteRecord{scene.alice, "notes", "deleted"});
  scene.TakeOverMuchLater();
  scene.Put(kHeir, "both", "new");
  scene.ComeBack();
  EXPECT_EQ(scene.Record("same"), "before");
  EXPECT_EQ(scene.Record("changed"), "old");
  EXPECT_EQ(scene.Record("added"), "old");
  EXPECT_EQ(scene.Record("deleted"), "(none)");
  EXPECT_EQ(scene.Record("both"), "new");
  ASSERT_EQ(scene.Conflicts().size(), 1u);
  EXPECT_EQ(core::DecodeRecord(scene.Conflicts()[0].old.value)->value, "old");
}

TEST(TrimmedTailTest, AConflictTellsWhenItsRowWasDeleted) {
  LongCut scene({0, 1});
  scene.Put(0, "both", "before");
  scene.CutOff();
  scene.Do(0, core::DeleteRecord{scene.alice, "notes", "both"});
  scene.Put(0, "clock", "");
  const auto soon_after =
      core::ReadRecord(scene.world.rows(0), scene.world.shards(), scene.alice, "notes", "clock");
  scene.TakeOverMuchLater();
  scene.Put(kHeir, "both", "new");
  scene.ComeBack();
  ASSERT_EQ(scene.Conflicts().size(), 1u);
  EXPECT_LT(std::abs(scene.Conflicts()[0].old.written_at_ms - soon_after->record->changed_at_ms),
            1000);
}

TEST(TrimmedTailTest, AccountsProfilesContactsAndNamesComeBack) {
  LongCut scene({0, 1});
  const uint16_t shards = scene.world.shards();
  const Uin partition = core::PartitionOfHandle("harbour", Trimming(1).region.messaging.handles);
  const uint64_t claim = scene.Do(0, core::ReserveHandle{partition, scene.alice, "harbour"}).number;
  scene.Do(kHeir, core::AskContact{scene.bob, scene.alice, "hello"});
  scene.CutOff();
  const Uin carol = scene.world.MustCreate(0, AccountKind::kUser, "carol");
  scene.Do(0, core::TakeHandle{scene.alice, "harbour", claim});
  scene.Do(0, core::SetProfile{scene.alice, {{"city", "Suzhou"}}});
  scene.Do(0, core::RemarkContact{scene.alice, scene.bob, "Bob of ca"});
  scene.Do(0, core::AskContact{scene.alice, scene.bob, "yes"});
  scene.Do(0, core::MoveHome{scene.alice, scene.world.incarnation(1)});
  scene.TakeOverMuchLater();
  scene.ComeBack();
  EXPECT_TRUE(scene.Conflicts().empty());
  EXPECT_EQ(scene.world.ServingRegions(carol), std::vector{kHeir});
  EXPECT_TRUE(core::HandlesOf(scene.rows(), shards, scene.alice).Has("harbour"));
  EXPECT_EQ(core::FindAccount(scene.rows(), shards, scene.alice)->fields,
            (std::vector<core::ProfileField>{{"city", "Suzhou"}}));
  const auto contact = [&](Uin user, Uin peer) {
    const std::string key = core::ContactKey(core::ShardOf(user, shards), user, peer);
    return core::DecodeContact(core::ReadLive(scene.rows(), key).value()).value();
  };
  EXPECT_EQ(contact(scene.alice, scene.bob).remark, "Bob of ca");
  EXPECT_EQ(contact(scene.bob, scene.alice).relation(), core::Relation::kFriends);
}

TEST(TrimmedTailTest, WhatWasRemovedOrTakenBackDoesNotRise) {
  LongCut scene({0, 1});
  const auto phone = scene.Do(0, core::RegisterDevice{scene.alice, 11, "phone"}).device;
  const core::ClientMessageId first(1), second(2);
  scene.Do(0, core::SendMessage{scene.alice, first, scene.bob, false, "oops"});
  scene.CutOff();
  scene.Do(0, core::SendMessage{scene.alice, second, scene.bob, false, "oops"});
  for (const auto id : {first, second}) scene.Do(0, core::RecallMessage{scene.alice, id});
  scene.TakeOverMuchLater();
  scene.Do(kHeir, core::RemoveDevice{scene.alice, phone});
  scene.ComeBack();
  const ShardId shard = core::ShardOf(scene.alice, scene.world.shards());
  EXPECT_EQ(core::ReadCounters(scene.rows(), shard, scene.alice).counters.Find(phone), nullptr);
  for (const auto& message : Inbox(scene.world, kHeir, scene.bob)) EXPECT_EQ(message.body, "");
}

TEST(TrimmedTailTest, AnOlderCopyAtTheOtherDeadRegionBringsNoDeviceBack) {
  LongCut scene({0, 1});
  scene.CutOff();
  scene.Do(0, core::MoveHome{scene.alice, scene.world.incarnation(1)});
  scene.world.RunFor(seconds(1));
  const auto phone = scene.Do(1, core::RegisterDevice{scene.alice, 11, "phone"}).device;
  scene.Do(1, core::MoveHome{scene.alice, scene.world.incarnation(0)});
  scene.world.RunFor(seconds(1));
  scene.WorkOn();
  scene.world.SetCut(0, 1, true);
  scene.Do(0, core::RemoveDevice{scene.alice, phone});
  scene.world.RunFor(seconds(2));
  scene.TakeOver();
  scene.ComeBack(seconds(20));
  const ShardId shard = core::ShardOf(scene.alice, scene.world.shards());
  EXPECT_EQ(core::ReadCounters(scene.rows(), shard, scene.alice).counters.Find(phone), nullptr);
}

TEST(TrimmedTailTest, AnOlderCopyAtTheOtherDeadRegionUndoesNothing) {
  LongCut scene({0, 1});
  scene.CutOff();
  // So that both have written in her shard.
  scene.Do(0, core::MoveHome{scene.alice, scene.world.incarnation(1)});
  scene.world.RunFor(seconds(1));
  scene.Put(1, "gone", "old");
  scene.Do(1, core::MoveHome{scene.alice, scene.world.incarnation(0)});
  scene.world.RunFor(seconds(1));
  scene.WorkOn();
  scene.world.SetCut(0, 1, true);
  scene.Do(0, core::DeleteRecord{scene.alice, "notes", "gone"});
  scene.world.RunFor(seconds(2));
  scene.TakeOver();
  scene.ComeBack(seconds(20));
  EXPECT_EQ(scene.Record("gone"), "(none)");
}

TEST(TrimmedTailTest, AGroupThatWasHandedToANewMemberIsNoConflict) {
  LongCut scene({0, 1});
  const Uin group = scene.GroupOfAlice({});
  scene.CutOff();
  scene.Do(0, core::JoinGroup{group, scene.bob});
  scene.Do(0, core::TransferGroup{group, scene.alice, scene.bob});
  scene.Do(0, core::LeaveGroup{group, scene.alice});
  scene.TakeOverMuchLater();
  scene.ComeBack();
  EXPECT_TRUE(scene.Conflicts().empty());
  EXPECT_EQ(core::FindAccount(scene.rows(), scene.world.shards(), group)->owner, scene.bob);
}

TEST(TrimmedTailTest, AGroupIsHandedOnBehindTheGapToWhoJoinedInIt) {
  LongCut scene({0, 1});
  const Uin group = scene.GroupOfAlice({});
  scene.CutOff();
  scene.Do(0, core::JoinGroup{group, scene.bob});
  scene.WorkOn();
  scene.world.SetCut(0, 1, true);  // no more is trimmed
  scene.Do(0, core::RenameGroup{group, scene.alice, "Bob's"});
  scene.Do(0, core::SendMessage{scene.alice, core::ClientMessageId(1), group, true, "yours"});
  scene.Do(0, core::TransferGroup{group, scene.alice, scene.bob});
  scene.Do(0, core::LeaveGroup{group, scene.alice});
  scene.world.RunFor(seconds(2));
  scene.TakeOver();
  scene.ComeBack(seconds(20));
  EXPECT_TRUE(scene.Conflicts().empty());
  EXPECT_EQ(core::FindAccount(scene.rows(), scene.world.shards(), group)->owner, scene.bob);
  EXPECT_FALSE(scene.IsMember(group, scene.alice));
  EXPECT_EQ(scene.Received(scene.bob, "yours"), 1u);
}

TEST(TrimmedTailTest, WhoLeftAFullGroupMakesRoomForWhoJoined) {
  LongCut scene({0, 1});
  const Uin stays = scene.world.MustCreate(0, AccountKind::kUser, "stays");
  const Uin leaves = scene.world.MustCreate(0, AccountKind::kUser, "leaves");
  const Uin joins = scene.world.MustCreate(0, AccountKind::kUser, "joins");
  const Uin group = scene.GroupOfAlice({stays, leaves});
  scene.CutOff();
  scene.Do(0, core::LeaveGroup{group, leaves});
  scene.Do(0, core::JoinGroup{group, scene.bob});
  scene.Do(0, core::TransferGroup{group, scene.alice, scene.bob});
  scene.Do(0, core::LeaveGroup{group, scene.alice});
  scene.Do(0, core::JoinGroup{group, joins});
  scene.Do(0, core::SendMessage{stays, core::ClientMessageId(1), group, true, "welcome"});
  scene.TakeOverMuchLater();
  scene.ComeBack();
  EXPECT_TRUE(scene.Conflicts().empty());
  for (const Uin user : {scene.bob, joins}) EXPECT_EQ(scene.Received(user, "welcome"), 1u);
}

// Bob is removed in the gap; behind it another member sends "behind". Then region 0 is dead.
void RemoveBobThenPost(LongCut* scene, bool from_its_shard) {
  const Uin group = scene->GroupOfAlice({scene->bob});
  const Uin sender = scene->NewMember(group, from_its_shard);
  scene->CutOff();
  scene->Do(0, core::RemoveMember{group, scene->alice, scene->bob});
  scene->EndGap();
  scene->Post(sender, group, "behind");
  scene->TakeOver();
}

void ExpectOnlyAliceHasIt(LongCut* scene) {
  EXPECT_EQ(scene->Received(scene->alice, "behind"), 1u);
  EXPECT_EQ(scene->Received(scene->bob, "behind"), 0u);
  EXPECT_TRUE(scene->Conflicts().empty());
}

void StartOnlyReplicas(LongCut* scene) {
  scene->SetCut(false);
  for (size_t n = 0; n < scene->world.replicas(); ++n) scene->world.StartReplica(0, n);
}

TEST(TrimmedTailTest, WhoWasRemovedInTheGapGetsNothingThatWasSentBehindIt) {
  for (const bool from_its_shard : {true, false}) {
    LongCut scene({0, 1});
    RemoveBobThenPost(&scene, from_its_shard);
    StartOnlyReplicas(&scene);
    scene.world.RunFor(seconds(20));
    scene.ComeBack();
    ExpectOnlyAliceHasIt(&scene);
  }
}

TEST(TrimmedTailTest, MembersComeFirstThoughTheHeirCrashesOrDies) {
  RunSeeds(8, [](uint64_t seed) {
    LongCut scene({0, 1}, seed, 4);
    RemoveBobThenPost(&scene, seed % 4 < 2);
    World& world = scene.world;
    scene.SetCut(false);
    world.GiveOutTail(0);
    ASSERT_TRUE(
        world.RunUntil([&] { return world.notes().contains("tail_trimmed"); }, seconds(60)));
    world.RunFor(milliseconds(world.Random(seed % 3 == 0 ? 300 : 2500)));
    if (seed % 2 == 0) {
      world.RestartRegion(kHeir);
    } else {
      scene.HeirDies();
    }
    scene.ComeBack();
    ExpectOnlyAliceHasIt(&scene);
  });
}

TEST(TrimmedTailTest, WhatIsBehindTheGapIsReadThoughNothingIsEverRestated) {
  LongCut scene({0, 1});
  RemoveBobThenPost(&scene, false);
  StartOnlyReplicas(&scene);
  scene.world.RunFor(std::chrono::minutes(11));
  EXPECT_TRUE(scene.world.notes().contains("tail_not_restated"));
  EXPECT_EQ(scene.Received(scene.alice, "behind"), 1u);
}

TEST(TrimmedTailTest, AnOwnerWhoLeftInTheGapGetsNothingThatWasSentBehindIt) {
  LongCut scene({0, 1});
  const Uin group = scene.GroupOfAlice({});
  const Uin sender = scene.NewMember(group, true);
  scene.CutOff();
  scene.Do(0, core::JoinGroup{group, scene.bob});
  scene.Do(0, core::TransferGroup{group, scene.alice, scene.bob});
  scene.Do(0, core::LeaveGroup{group, scene.alice});
  scene.EndGap();
  scene.Post(sender, group, "behind");
  scene.TakeOver();
  StartOnlyReplicas(&scene);
  scene.world.RunFor(seconds(20));
  scene.ComeBack();
  EXPECT_EQ(scene.Received(scene.alice, "behind"), 0u);
  EXPECT_EQ(scene.Received(scene.bob, "behind"), 1u);
  EXPECT_TRUE(scene.Conflicts().empty());
}

TEST(TrimmedTailTest, EachMessageComesOnce) {
  RunSeeds(4, [](uint64_t seed) {
    LongCut scene({0, 1}, seed);
    Chat chat(&scene.world);
    chat.AllowMoves();
    chat.CreatePeople(2);
    chat.CreateGroups();
    const auto talk = [&] {
      chat.StartSending(10);
      ASSERT_TRUE(scene.world.RunUntil([&] { return chat.Done(); }, seconds(60)));
    };
    talk();
    scene.CutOff();
    talk();
    scene.world.At(seconds(19), [&] { chat.StartSending(3); });  // too late to be trimmed
    scene.TakeOverMuchLater();
    talk();
    scene.ComeBack();
    chat.Check(kHeir);
    EXPECT_TRUE(scene.Conflicts().empty());
  });
}

}  // namespace
}  // namespace homeport::replicator
