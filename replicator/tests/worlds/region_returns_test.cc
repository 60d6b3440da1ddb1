// What a dead region acknowledged beyond the cut, and gives out when its disks are back: each
// message comes once, each row is taken or in conflict (docs/internals/return.md).
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/records.h"
#include "core/planted.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"

namespace homeport::replicator {
namespace {

using core::ClientMessageId;

TakeoverOptions Quickly() {
  return {milliseconds(150), seconds(2), milliseconds(300)};
}

core::HandleOptions Names() {
  core::HandleOptions names;
  names.born_in = 3;
  names.claim_lease = seconds(30);
  return names;
}

// Region 0 is cut off and works on; region 1 goes on for it; region 2 looks on.
class Return {
 public:
  explicit Return(std::string_view bug = "")
      : planted_(bug), world_(Options()), failovers_(&world_) {
    alice_ = world_.MustCreate(0, AccountKind::kUser, "alice");
    bob_ = world_.MustCreate(2, AccountKind::kUser, "bob");
  }

  World& world() { return world_; }
  Uin alice() const { return alice_; }
  Uin bob() const { return bob_; }
  void Rest() { ASSERT_TRUE(world_.RunToRest(seconds(60))) << "comes to rest"; }

  // From here on only its own disks have what region 0 does.
  void CutOff() {
    Rest();
    for (const size_t other : {1, 2}) world_.SetCut(0, other, true);
    failovers_.SetCut(0, true);
  }
  void TakeOver(std::vector<size_t> dead = {0}, size_t heir = 1) {
    const uint32_t before = failovers_.state().committed.count();
    for (const size_t region : dead) failovers_.SetCut(region, true);
    ASSERT_TRUE(failovers_.Begin(std::move(dead), heir));
    ASSERT_TRUE(world_.RunUntil([&] { return failovers_.state().committed.count() > before; },
                                seconds(60)));
    ASSERT_TRUE(world_.RunUntil(
        [&] { return world_.region(heir).Status().takeover.known == before + 1; }, seconds(60)));
    world_.RunFor(seconds(1));
  }
  void ComeBack() {
    world_.Kill(0);
    for (const size_t other : {1, 2}) world_.SetCut(0, other, false);
    world_.GiveOutTail(0);
    Rest();
    EXPECT_EQ(DigestDifference(world_), "");
    EXPECT_TRUE(world_.violations().empty()) << world_.violations()[0];
  }

  core::CommandResult Do(size_t region, core::Command command) {
    core::CommandResult result = world_.Must(region, std::move(command));
    EXPECT_TRUE(result.status.ok()) << result.status;
    return result;
  }
  core::MessageId Send(size_t region, Uin from, uint64_t number, Uin to) {
    return Do(region, core::SendMessage{from, ClientMessageId(number), to, false, "hello"}).message;
  }
  core::Stamp Put(size_t region, const std::string& value, uint64_t once = 0) {
    return Do(region, core::PutRecord{alice_, "notes", "one", value, ClientMessageId(once)})
        .version;
  }
  std::string Record() {
    const auto read = core::ReadRecord(world_.rows(2), world_.shards(), alice_, "notes", "one");
    EXPECT_TRUE(read.ok()) << read.status();
    return read.ok() && read->record.has_value() ? read->record->value : "(none)";
  }
  std::vector<core::ListedConflict> Conflicts(size_t region = 2) {
    std::optional<core::ConflictPlace> next;
    auto all = core::ListConflicts(world_.rows(region), world_.shards(), {}, &next);
    EXPECT_FALSE(next.has_value());
    return all;
  }
  std::vector<core::MessageId> InboxOf(Uin user) {
    std::vector<core::MessageId> ids;
    for (const auto& message : Inbox(world_, 2, user)) ids.push_back(message.id);
    return ids;
  }

 private:
  static WorldOptions Options() {
    WorldOptions options;
    options.region.takeover = Quickly();
    options.region.messaging.handles = Names();
    return options;
  }

  core::ScopedPlantedBug planted_;
  World world_;
  Failovers failovers_;
  Uin alice_;
  Uin bob_;
};

TEST(RegionReturnsTest, AMessageComesOnceAndUnderItsId) {
  Return scene;
  scene.CutOff();
  const core::MessageId first = scene.Send(0, scene.alice(), 1, scene.bob());
  const core::MessageId second = scene.Send(0, scene.alice(), 2, scene.bob());
  const core::MessageId to_herself = scene.Send(0, scene.alice(), 3, scene.alice());
  scene.TakeOver();
  const core::MessageId later = scene.Send(1, scene.alice(), 4, scene.bob());
  scene.Rest();
  EXPECT_EQ(scene.InboxOf(scene.bob()), std::vector{later});
  scene.ComeBack();
  EXPECT_EQ(scene.InboxOf(scene.bob()), (std::vector{later, first, second}));
  // What was sent first tells so, though it comes last.
  std::map<std::pair<core::MastershipEpoch, core::MessageId>, core::MessageId> sent;
  for (const auto& message : Inbox(scene.world(), 2, scene.bob())) {
    sent[{message.sender_epoch, message.id}] = message.id;
  }
  std::vector<core::MessageId> in_order;
  for (const auto& [place, id] : sent) in_order.push_back(id);
  EXPECT_EQ(in_order, (std::vector{first, second, later}));
  EXPECT_EQ(scene.InboxOf(scene.alice()), std::vector{to_herself});
  // Her client never got the answer.
  EXPECT_EQ(scene.Send(1, scene.alice(), 1, scene.bob()), first);
}

TEST(RegionReturnsTest, AMessageComesToItsSendersOtherDevicesToo) {
  Return scene;
  for (const uint64_t install : {11, 22}) {
    scene.Do(0, core::RegisterDevice{scene.alice(), install, "device"});
  }
  scene.CutOff();
  const core::MessageId first = scene.Send(0, scene.alice(), 1, scene.bob());
  scene.TakeOver();
  const core::MessageId later = scene.Send(1, scene.alice(), 2, scene.bob());
  scene.ComeBack();
  EXPECT_EQ(scene.InboxOf(scene.bob()), (std::vector{later, first}));
  EXPECT_EQ(scene.InboxOf(scene.alice()), (std::vector{later, first}));
}

// An operator is told of conflicts once all is read; others may write without end meanwhile.
TEST(RegionReturnsTest, ATailIsReadWhenItIsCarriedOut) {
  Return scene;
  World& world = scene.world();
  scene.CutOff();
  scene.Put(0, "old");
  const core::ShardId shard = core::ShardOf(scene.alice(), world.shards());
  const core::StreamId stream(world.incarnation(0), shard);
  const core::Seq old = core::AppliedSeq(world.rows(0), stream);
  scene.TakeOver();
  scene.Put(1, "new");
  uint64_t sent = 0;
  std::function<void()> talk = [&] {
    world.Do(1,
             core::SendMessage{scene.alice(), ClientMessageId(++sent), scene.alice(), false, "x"},
             [&](const core::CommandResult&) { talk(); });
  };
  for (int i = 0; i < 20; ++i) talk();
  world.Kill(0);
  for (const size_t other : {1, 2}) world.SetCut(0, other, false);
  world.GiveOutTail(0);
  // Behind the old value comes the entry with which the stream was opened to be read.
  const auto is_read = [&] {
    const auto tails = world.region(1).Status().takeover.tails;
    return std::any_of(tails.begin(), tails.end(), [&](const TailStatus& tail) {
      return tail.stream == stream && tail.committed > old && tail.reconciled >= tail.committed;
    });
  };
  EXPECT_FALSE(is_read());
  ASSERT_TRUE(world.RunUntil(is_read, seconds(60)));
  EXPECT_EQ(scene.Conflicts(1).size(), 1u);
}

TEST(RegionReturnsTest, WhatItsClientSentAgainCounts) {
  Return scene;
  scene.CutOff();
  scene.Send(0, scene.alice(), 1, scene.bob());
  scene.TakeOver();
  // She moves on, so that her old home's word and her new one's go different ways.
  const core::MessageId again = scene.Send(1, scene.alice(), 1, scene.bob());
  scene.Do(1, core::MoveHome{scene.alice(), scene.world().incarnation(2)});
  scene.ComeBack();
  EXPECT_EQ(scene.InboxOf(scene.bob()), std::vector{again});
  EXPECT_EQ(scene.Send(2, scene.alice(), 1, scene.bob()), again) << "what was acknowledged last";
}

TEST(RegionReturnsTest, AMessageIsTakenBack) {
  Return scene;
  const core::MessageId sent = scene.Send(0, scene.alice(), 1, scene.bob());
  scene.CutOff();
  scene.Do(0, core::RecallMessage{scene.alice(), ClientMessageId(1)});
  scene.Send(0, scene.alice(), 2, scene.bob());
  scene.Do(0, core::RecallMessage{scene.alice(), ClientMessageId(2)});
  scene.TakeOver();
  EXPECT_EQ(scene.InboxOf(scene.bob()), std::vector{sent});
  scene.ComeBack();
  for (const auto& message : Inbox(scene.world(), 2, scene.bob())) {
    EXPECT_EQ(message.body, "");
    EXPECT_EQ(message.sender_epoch, core::MastershipEpoch()) << "as it was sent";
  }
}

TEST(RegionReturnsTest, ARowThatNobodyChangedIsTaken) {
  Return scene;
  scene.Put(0, "before");
  scene.CutOff();
  scene.Put(0, "first");
  scene.Put(0, "second", 7);
  scene.TakeOver();
  EXPECT_EQ(scene.Record(), "before");
  scene.ComeBack();
  EXPECT_EQ(scene.Record(), "second");
  EXPECT_TRUE(scene.Conflicts().empty());
  scene.Put(1, "third");
  scene.Put(1, "second", 7);  // a retry that comes late
  scene.Rest();
  EXPECT_EQ(scene.Record(), "third");
}

TEST(RegionReturnsTest, WhatBothSidesChangedIsAConflict) {
  Return scene;
  scene.Put(0, "before");
  scene.CutOff();
  scene.Put(0, "old");
  scene.TakeOver();
  scene.Put(1, "new");
  scene.ComeBack();
  EXPECT_EQ(scene.Record(), "new");
  auto conflicts = scene.Conflicts();
  ASSERT_EQ(conflicts.size(), 1u);
  const core::ListedConflict& conflict = conflicts[0];
  EXPECT_EQ(conflict.owner, scene.alice());
  EXPECT_EQ(conflict.old.takeover, 1u);
  EXPECT_GT(conflict.old.written_at_ms, 0);
  EXPECT_EQ(core::DecodeRecord(conflict.old.value)->value, "old");
  ASSERT_TRUE(conflict.now.has_value());
  EXPECT_EQ(core::DecodeRecord(conflict.now->value)->value, "new");

  const core::ResolveConflict keep_old{scene.alice(), conflict.row, 1, conflict.old.stamp, true};
  core::ResolveConflict stale = keep_old;
  stale.stamp = {};
  EXPECT_EQ(scene.world().Must(1, stale).status.code(), Code::kRefused);
  EXPECT_TRUE(scene.Do(1, keep_old).changed);
  EXPECT_FALSE(scene.Do(1, keep_old).changed) << "it is resolved";
  scene.Rest();
  EXPECT_EQ(scene.Record(), "old");
  EXPECT_TRUE(scene.Conflicts().empty());
}

TEST(RegionReturnsTest, AConflictEndsWithTheNewValue) {
  Return scene;
  scene.CutOff();
  scene.Put(0, "old");
  scene.TakeOver();
  scene.Put(1, "new");
  scene.ComeBack();
  ASSERT_EQ(scene.Conflicts().size(), 1u);
  const core::ListedConflict conflict = scene.Conflicts()[0];
  scene.Do(1, core::ResolveConflict{scene.alice(), conflict.row, 1, conflict.old.stamp, false});
  scene.Rest();
  EXPECT_EQ(scene.Record(), "new");
  EXPECT_TRUE(scene.Conflicts().empty());
}

TEST(RegionReturnsTest, ADeletedRowIsDeletedOrInConflict) {
  Return scene;
  scene.Put(0, "before");
  scene.CutOff();
  scene.Do(0, core::DeleteRecord{scene.alice(), "notes", "one"});
  scene.TakeOver();
  scene.ComeBack();
  EXPECT_EQ(scene.Record(), "(none)");

  Return other;
  other.Put(0, "before");
  other.CutOff();
  other.Do(0, core::DeleteRecord{other.alice(), "notes", "one"});
  other.TakeOver();
  other.Put(1, "new");
  other.ComeBack();
  EXPECT_EQ(other.Record(), "new");
  ASSERT_EQ(other.Conflicts().size(), 1u);
  EXPECT_TRUE(other.Conflicts()[0].old.deleted);
}

// She had moved on, to a region that died first; her heir served her without what she had written
// before, which the next one to die gives out.
TEST(RegionReturnsTest, WhatWasWrittenBeforeAMoveDoesNotOverwriteWhatCameAfterIt) {
  Return scene;
  World& world = scene.world();
  scene.Rest();
  world.SetCut(0, 2, true);
  scene.Put(0, "old");
  scene.Do(0, core::MoveHome{scene.alice(), world.incarnation(1)});
  ASSERT_TRUE(world.RunUntil(
      [&] {
        return world.ServingRegions(scene.alice()) == std::vector<size_t>{1} &&
               core::FindHome(world.rows(2), world.shards(), scene.alice()).home ==
                   world.incarnation(1);
      },
      seconds(60)));
  scene.TakeOver({1}, 2);
  EXPECT_EQ(scene.Record(), "(none)");
  scene.TakeOver({0}, 2);
  scene.Put(2, "new");
  world.Kill(1);
  scene.ComeBack();
  EXPECT_EQ(scene.Record(), "new");
  ASSERT_EQ(scene.Conflicts().size(), 1u);
  EXPECT_EQ(core::DecodeRecord(scene.Conflicts()[0].old.value)->value, "old");
}

// Both wrote the same: whoever asked again is no conflict.
TEST(RegionReturnsTest, EqualValuesAreNoConflict) {
  Return scene;
  scene.CutOff();
  scene.Put(0, "same", 1);
  scene.TakeOver();
  scene.Put(1, "same", 1);
  scene.ComeBack();
  EXPECT_EQ(scene.Record(), "same");
  EXPECT_TRUE(scene.Conflicts().empty());
}

TEST(RegionReturnsTest, ProfilesGoByWhatChangedNotByWhereTheyLive) {
  Return scene;
  scene.Do(0, core::SetProfile{scene.alice(), {{"city", "Shanghai"}}});
  scene.CutOff();
  scene.Do(0, core::SetProfile{scene.alice(), {{"city", "Suzhou"}}});
  scene.TakeOver();
  // Her account is written there, and her profile is not changed.
  scene.Send(1, scene.alice(), 1, scene.bob());
  scene.Do(1, core::MoveHome{scene.alice(), scene.world().incarnation(2)});
  scene.ComeBack();
  EXPECT_TRUE(scene.Conflicts().empty());
  const auto account =
      core::FindAccount(scene.world().rows(1), scene.world().shards(), scene.alice());
  ASSERT_TRUE(account.has_value());
  EXPECT_EQ(account->fields, (std::vector<core::ProfileField>{{"city", "Suzhou"}}));
  EXPECT_EQ(account->home, scene.world().incarnation(2));
}

TEST(RegionReturnsTest, WhoWasCreatedThereIsCreated) {
  Return scene;
  scene.CutOff();
  const Uin carol = scene.world().MustCreate(0, AccountKind::kUser, "carol");
  const core::MessageId message = scene.Send(0, carol, 1, scene.bob());
  scene.TakeOver();
  scene.ComeBack();
  EXPECT_EQ(scene.InboxOf(scene.bob()), std::vector{message});
  EXPECT_EQ(scene.world().ServingRegions(carol), std::vector<size_t>{1});
  scene.Send(1, carol, 2, scene.alice());
}

TEST(RegionReturnsTest, GroupsGetTheirMembersAndMessages) {
  Return scene;
  const Uin group = scene.Do(0, core::NewUin{}).uin;
  scene.Do(0, core::CreateGroup{group, "book club", scene.alice(), "Books"});
  scene.CutOff();
  scene.Do(0, core::AddMember{group, scene.alice(), scene.bob()});
  scene.Do(0, core::RenameGroup{group, scene.alice(), "Old books"});
  const core::MessageId message =
      scene.Do(0, core::SendMessage{scene.alice(), ClientMessageId(1), group, true, "read this"})
          .message;
  scene.TakeOver();
  scene.ComeBack();
  EXPECT_TRUE(scene.Conflicts().empty());
  std::vector<core::MessageId> got;
  for (const auto& one : Inbox(scene.world(), 2, scene.bob())) {
    if (one.body == "read this") got.push_back(one.id);
  }
  EXPECT_EQ(got, std::vector{message});
  const auto account = core::FindAccount(scene.world().rows(1), scene.world().shards(), group);
  ASSERT_TRUE(account.has_value());
  EXPECT_EQ(account->title, "Old books");
}

TEST(RegionReturnsTest, ContactsAndBlocksComeBack) {
  Return scene;
  scene.Do(2, core::AskContact{scene.bob(), scene.alice(), "hello"});
  scene.CutOff();
  scene.Do(0, core::AskContact{scene.alice(), scene.bob(), "yes"});
  scene.Do(0, core::RemarkContact{scene.alice(), scene.bob(), "Bob of hk"});
  scene.TakeOver();
  scene.ComeBack();
  EXPECT_TRUE(scene.Conflicts().empty());
  for (const auto& [user, peer] :
       {std::pair(scene.alice(), scene.bob()), std::pair(scene.bob(), scene.alice())}) {
    const auto shard = core::ShardOf(user, scene.world().shards());
    const auto row = core::ReadLive(scene.world().rows(2), core::ContactKey(shard, user, peer));
    const auto contact = row.has_value() ? core::DecodeContact(*row) : std::nullopt;
    ASSERT_TRUE(contact.has_value());
    EXPECT_EQ(contact->relation(), core::Relation::kFriends);
    EXPECT_EQ(contact->remark, user == scene.alice() ? "Bob of hk" : "");
  }
}

// Whoever was a member then has said it, though the group knows of neither yet, or not any more.
TEST(RegionReturnsTest, MembersMessagesCountWhateverChangedSince) {
  Return scene;
  const Uin group = scene.Do(0, core::NewUin{}).uin;
  const Uin anna = scene.world().MustCreate(0, AccountKind::kUser, "anna");
  const Uin adam = scene.world().MustCreate(0, AccountKind::kUser, "adam");
  scene.Do(0, core::CreateGroup{group, "book club", scene.alice(), "Books"});
  scene.Do(0, core::AddMember{group, scene.alice(), scene.bob()});
  scene.Do(0, core::AddMember{group, scene.alice(), adam});
  scene.CutOff();
  scene.Do(0, core::AddMember{group, scene.alice(), anna});
  std::vector<core::MessageId> sent;
  for (const Uin member : {anna, adam}) {
    sent.push_back(
        scene.Do(0, core::SendMessage{member, ClientMessageId(1), group, true, "hello"}).message);
  }
  scene.TakeOver();
  scene.Do(1, core::RemoveMember{group, scene.alice(), adam});
  scene.ComeBack();
  std::vector<core::MessageId> got;
  for (const auto& one : Inbox(scene.world(), 2, scene.bob())) {
    if (one.body == "hello") got.push_back(one.id);
  }
  std::sort(got.begin(), got.end());
  std::sort(sent.begin(), sent.end());
  EXPECT_EQ(got, sent);
}

TEST(RegionReturnsTest, WhatWasCreatedAndChangedThereIsNoConflict) {
  Return scene;
  scene.CutOff();
  const Uin carol = scene.world().MustCreate(0, AccountKind::kUser, "carol");
  scene.Do(0, core::SetProfile{carol, {{"city", "Suzhou"}}});
  const Uin group = scene.Do(0, core::NewUin{}).uin;
  scene.Do(0, core::CreateGroup{group, "book club", carol, "Books"});
  scene.Do(0, core::AddMember{group, carol, scene.bob()});
  scene.Do(0, core::RenameGroup{group, carol, "Old books"});
  scene.Do(0, core::TransferGroup{group, carol, scene.bob()});
  scene.Do(0, core::LeaveGroup{group, carol});
  scene.TakeOver();
  scene.ComeBack();
  EXPECT_TRUE(scene.Conflicts().empty());
  const auto account = core::FindAccount(scene.world().rows(2), scene.world().shards(), group);
  ASSERT_TRUE(account.has_value());
  EXPECT_EQ(account->title, "Old books");
  EXPECT_EQ(account->owner, scene.bob());
  Uin next;
  EXPECT_EQ(core::ListMembers(scene.world().rows(2), scene.world().shards(), group, {}, 10, &next),
            std::vector{scene.bob()});
}

TEST(RegionReturnsTest, ARemovedDeviceIsRemovedAndANewOneKeepsItsNumber) {
  Return scene;
  const auto lost = scene.Do(0, core::RegisterDevice{scene.alice(), 11, "lost phone"}).device;
  scene.CutOff();
  scene.Do(0, core::RemoveDevice{scene.alice(), lost});
  const auto bought = scene.Do(0, core::RegisterDevice{scene.alice(), 22, "new phone"}).device;
  scene.TakeOver();
  const auto tablet = scene.Do(1, core::RegisterDevice{scene.alice(), 33, "tablet"}).device;
  EXPECT_NE(tablet, bought);
  scene.ComeBack();
  const auto shard = core::ShardOf(scene.alice(), scene.world().shards());
  const auto counters = core::ReadCounters(scene.world().rows(2), shard, scene.alice()).counters;
  EXPECT_EQ(counters.Find(lost), nullptr);
  EXPECT_NE(counters.Find(bought), nullptr);
  EXPECT_NE(counters.Find(tablet), nullptr);
  EXPECT_EQ(scene.Do(1, core::RegisterDevice{scene.alice(), 22, "new phone"}).device, bought);
}

TEST(RegionReturnsTest, ADeviceThatWasRegisteredAndRemovedIsGone) {
  Return scene;
  scene.CutOff();
  const auto device = scene.Do(0, core::RegisterDevice{scene.alice(), 21, "phone"}).device;
  scene.Do(0, core::RemoveDevice{scene.alice(), device});
  scene.TakeOver();
  scene.ComeBack();
  const ShardId shard = core::ShardOf(scene.alice(), scene.world().shards());
  const auto counters = core::ReadCounters(scene.world().rows(2), shard, scene.alice()).counters;
  EXPECT_EQ(counters.Find(device), nullptr);
}

// Regions 0 and 1, one after the other.
void BothComeBack(Return* scene, bool first_comes_first) {
  World& world = scene->world();
  for (const size_t dead : {0, 1}) world.Kill(dead);
  for (const size_t other : {0, 1}) world.SetCut(other, 2, false);
  world.SetCut(0, 1, false);
  for (const size_t region :
       first_comes_first ? std::vector<size_t>{0, 1} : std::vector<size_t>{1, 0}) {
    world.GiveOutTail(region);
    scene->Rest();
  }
}

// A name that region 0 takes beyond the cut, though its partition's home, region 2, has asked the
// heir in the meantime, which knew nothing of the claim.
class NameOfATail {
 public:
  explicit NameOfATail(bool taken_before = false) {
    while (core::BirthIncarnation(Partition()) != scene_.world().incarnation(2)) name_ += 'x';
    claim_ = Reserve();
    if (taken_before) Take(0);
    scene_.CutOff();
    if (!taken_before) Take(0);
  }

  void Release(size_t region, Uin heir = {}) {
    scene_.Do(region, core::ReleaseHandle{scene_.alice(), name_, heir});
  }
  void Take(size_t region) { scene_.Do(region, core::TakeHandle{scene_.alice(), name_, claim_}); }
  void TakeAnew(size_t region) {
    claim_ = Reserve();
    Take(region);
  }
  // Nobody but that region knows of it.
  void TakeAnewUnheard(size_t region) {
    claim_ = Reserve();
    scene_.world().SetCut(region, 2, true);
    Take(region);
  }
  void TakeOverAndAsk() {
    scene_.TakeOver();
    scene_.world().RunFor(seconds(100));
    ASSERT_TRUE(Known().has_value());
    EXPECT_EQ(Known()->state, core::HandleState::kFree);
  }
  void BobClaims() {
    const uint64_t claim =
        scene_.Do(2, core::ReserveHandle{Partition(), scene_.bob(), name_}).number;
    scene_.Do(2, core::TakeHandle{scene_.bob(), name_, claim});
  }
  void ComeBack() { scene_.ComeBack(); }
  core::OwnedHandles HandlesOf(Uin user) {
    return core::HandlesOf(scene_.world().rows(2), scene_.world().shards(), user);
  }
  Return& scene() { return scene_; }
  const std::string& name() const { return name_; }
  std::optional<core::Handle> Known() {
    return core::FindHandle(scene_.world().rows(2), scene_.world().shards(), Names(), name_);
  }
  // By her own row, and that of the partition.
  bool IsAlices() {
    const auto known = Known();
    const core::OwnedHandles owned = HandlesOf(scene_.alice());
    const bool is_owned = known.has_value() && known->state == core::HandleState::kOwned;
    EXPECT_EQ(owned.Find(name_) != nullptr, is_owned);
    return is_owned && known->owner == scene_.alice() && owned.Owns(name_, known->claim);
  }

 private:
  Uin Partition() const { return core::PartitionOfHandle(name_, Names()); }
  uint64_t Reserve() {
    return scene_.Do(2, core::ReserveHandle{Partition(), scene_.alice(), name_}).number;
  }

  Return scene_;
  std::string name_ = "harbour";
  uint64_t claim_ = 0;
};

TEST(RegionReturnsTest, ANameThatWasTakenHasOneOwner) {
  NameOfATail name;
  name.TakeOverAndAsk();
  name.ComeBack();
  EXPECT_TRUE(name.IsAlices());
}

TEST(RegionReturnsTest, ANameThatWasTakenAndReleasedIsFree) {
  NameOfATail name;
  name.Release(0);
  name.TakeOverAndAsk();
  name.ComeBack();
  EXPECT_FALSE(name.IsAlices());
  EXPECT_NE(name.Known()->state, core::HandleState::kReserved);
}

TEST(RegionReturnsTest, ANameThatWasClaimedSinceIsNotReleased) {
  NameOfATail name;
  name.Release(0);
  name.TakeOverAndAsk();
  name.TakeAnew(1);
  name.ComeBack();
  EXPECT_TRUE(name.IsAlices());
}

// Its partition heard of neither, so she got the very same claim again. Her heir dies, too, before
// the release is read.
TEST(RegionReturnsTest, ANameThatWasClaimedSinceIsNotReleasedByTheHeirsHeir) {
  NameOfATail name;
  name.Release(0);
  name.scene().TakeOver();
  name.TakeAnew(1);
  name.scene().Rest();
  name.scene().TakeOver({1}, 2);
  name.ComeBack();
  EXPECT_TRUE(name.IsAlices());
}

// The first region had released it, the second one was told that it is wanted all the same.
TEST(RegionReturnsTest, ANameThatWasWantedSinceIsKeptWhicheverTailIsReadFirst) {
  for (const bool first_comes_first : {true, false}) {
    NameOfATail name(true);
    name.Release(0);
    name.scene().TakeOver();
    name.scene().Rest();
    name.TakeAnewUnheard(1);
    name.scene().TakeOver({1}, 2);
    BothComeBack(&name.scene(), first_comes_first);
    EXPECT_TRUE(name.IsAlices());
  }
}

TEST(RegionReturnsTest, ANameThatWasReleasedSinceStaysReleased) {
  NameOfATail name;
  name.scene().TakeOver();
  name.TakeAnew(1);
  name.Release(1);
  name.ComeBack();
  EXPECT_FALSE(name.IsAlices());
}

TEST(RegionReturnsTest, WhoGaveANameAwaySinceHasNotLostIt) {
  NameOfATail name;
  name.TakeOverAndAsk();
  name.TakeAnew(1);
  name.Release(1, name.scene().bob());
  name.scene().Rest();
  name.BobClaims();
  name.ComeBack();
  EXPECT_EQ(name.HandlesOf(name.scene().alice()).Find(name.name()), nullptr);
  EXPECT_EQ(name.Known()->owner, name.scene().bob());
}

// Its heir's tail has the release, and the first one's an older claim.
TEST(RegionReturnsTest, ANameThatWasReleasedLastIsFreeWhicheverTailIsReadFirst) {
  for (const bool first_comes_first : {true, false}) {
    NameOfATail name;
    name.scene().TakeOver();
    name.TakeAnew(1);
    name.scene().Rest();
    name.scene().world().SetCut(1, 2, true);
    name.Release(1);
    name.scene().TakeOver({1}, 2);
    BothComeBack(&name.scene(), first_comes_first);
    EXPECT_FALSE(name.IsAlices()) << first_comes_first;
  }
}

// The first one took it once more when it was dead already, under a higher claim.
TEST(RegionReturnsTest, ANameThatWasReleasedAtTheHeirIsFreeWhateverTheDeadClaimed) {
  for (const bool first_comes_first : {true, false}) {
    NameOfATail name(true);
    name.Release(0);
    name.scene().TakeOver();
    name.scene().Rest();
    const core::Claim later = name.Known()->claim + 1;
    name.scene().Do(0, core::TakeHandle{name.scene().alice(), name.name(), later});
    name.scene().world().SetCut(1, 2, true);
    name.Release(1);
    name.scene().TakeOver({1}, 2);
    BothComeBack(&name.scene(), first_comes_first);
    EXPECT_FALSE(name.IsAlices()) << first_comes_first;
  }
}

TEST(RegionReturnsTest, OfTwoWithOneNameTheOtherIsToldWhoHasIt) {
  NameOfATail name;
  name.TakeOverAndAsk();
  name.BobClaims();
  name.ComeBack();
  const Uin alice = name.scene().alice();
  const Uin bob = name.scene().bob();
  EXPECT_EQ(name.Known()->owner, bob);
  EXPECT_TRUE(name.HandlesOf(bob).Owns(name.name(), name.Known()->claim));
  const core::OwnedHandles hers = name.HandlesOf(alice);
  ASSERT_NE(hers.Find(name.name()), nullptr) << "nobody loses a name silently";
  EXPECT_EQ(hers.Find(name.name())->lost_to, bob);
  // She has read it.
  name.Release(1);
  name.scene().Rest();
  EXPECT_EQ(name.HandlesOf(alice).Find(name.name()), nullptr);
  EXPECT_EQ(name.Known()->owner, bob);
}

// Her heir dies, too, and only its tail says that she has read it.
TEST(RegionReturnsTest, ALostNameThatWasReleasedIsNotListedAgain) {
  NameOfATail name;
  name.TakeOverAndAsk();
  name.BobClaims();
  name.ComeBack();
  const Uin alice = name.scene().alice();
  World& world = name.scene().world();
  world.SetCut(1, 2, true);
  name.Release(1);
  name.scene().TakeOver({1}, 2);
  ASSERT_NE(name.HandlesOf(alice).Find(name.name()), nullptr) << "beyond the cut";
  world.Kill(1);
  world.SetCut(1, 2, false);
  world.GiveOutTail(1);
  name.scene().Rest();
  EXPECT_EQ(name.HandlesOf(alice).Find(name.name()), nullptr);
  EXPECT_EQ(name.Known()->owner, name.scene().bob());
}

// The disks of the second one are back first, or last: what was written later is never overwritten.
void TwoDie(bool first_comes_first) {
  Return scene;
  scene.Put(0, "before");
  scene.CutOff();
  scene.Put(0, "of the first");
  scene.TakeOver();
  scene.Put(1, "taken along");
  scene.Rest();
  scene.world().SetCut(1, 2, true);
  scene.Put(1, "of the second");
  scene.TakeOver({1}, 2);
  EXPECT_EQ(scene.Record(), "taken along");
  BothComeBack(&scene, first_comes_first);
  std::set<std::string> values = {scene.Record()};
  for (const auto& conflict : scene.Conflicts()) {
    values.insert(core::DecodeRecord(conflict.old.value)->value);
  }
  EXPECT_TRUE(values.contains("of the second"));
  EXPECT_TRUE(values.contains("of the first")) << "both sides had changed it";
  EXPECT_NE(scene.Record(), "of the first");
}

TEST(RegionReturnsTest, OfTwoDeadTheLaterWordStands) {
  TwoDie(true);
  TwoDie(false);
}

// The heir dies while it reads; its own heir goes on, and reads what the first one had, too.
TEST(RegionReturnsTest, AnHeirsHeirReadsOn) {
  Return scene;
  scene.CutOff();
  std::vector<core::MessageId> sent;
  for (uint64_t n = 1; n <= 30; ++n) sent.push_back(scene.Send(0, scene.alice(), n, scene.bob()));
  scene.TakeOver();
  scene.world().RestartRegion(1);
  scene.ComeBack();
  scene.world().RestartRegion(1);
  scene.Rest();
  EXPECT_EQ(scene.InboxOf(scene.bob()), sent);
}

// ---- each rule left out is noticed

TEST(RegionReturnsTest, PlantedBugsAreSeen) {
  {
    Return scene("tail-overwrites");
    scene.CutOff();
    scene.Put(0, "old");
    scene.TakeOver();
    scene.Put(1, "new");
    scene.ComeBack();
    EXPECT_EQ(scene.Record(), "old") << "see WhatBothSidesChangedIsAConflict";
  }
  {
    Return scene("conflict-dropped");
    scene.CutOff();
    scene.Put(0, "old");
    scene.TakeOver();
    scene.Put(1, "new");
    scene.ComeBack();
    EXPECT_TRUE(scene.Conflicts().empty()) << "see WhatBothSidesChangedIsAConflict";
  }
  {
    Return scene("taken-forgotten");
    scene.CutOff();
    scene.Put(0, "first");
    scene.world().RunFor(seconds(1));
    scene.Put(0, "second");
    scene.TakeOver();
    scene.ComeBack();
    EXPECT_EQ(scene.Record(), "first") << "see ARowThatNobodyChangedIsTaken";
  }
  {
    Return scene("tail-forgotten");
    scene.CutOff();
    scene.Put(0, "old");
    scene.TakeOver();
    scene.world().Kill(0);
    for (const size_t other : {1, 2}) scene.world().SetCut(0, other, false);
    scene.world().GiveOutTail(0);
    EXPECT_FALSE(scene.world().RunToRest(seconds(60))) << "it reads the same again and again";
  }
}

}  // namespace
}  // namespace homeport::replicator
