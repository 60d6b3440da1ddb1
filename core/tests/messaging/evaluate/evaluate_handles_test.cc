#include "core/messaging/model/handles.h"

#include <map>
#include <set>

#include "core/messaging/failover/released_names.h"
#include "core/tests/messaging/evaluator_test.h"

namespace homeport::core {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

MessagingOptions Options() {
  MessagingOptions options;
  options.handles.born_in = 2;
  return options;
}

// Two regions with a user each, and a name whose partition is born in the first.
class EvaluateHandlesTest : public testing::Test {
 protected:
  EvaluateHandlesTest() : world_(2, kShards, Options()) {
    name_ = "harbour";
    while (HomeOfName() != 0) name_ += 'x';
    alice_ = world_.NewAccount(0, AccountKind::kUser, "alice");
    bob_ = world_.NewAccount(1, AccountKind::kUser, "bob");
    world_.Settle();
  }

  const HandleOptions& names() const { return options_.handles; }
  Uin Partition() const { return PartitionOfHandle(name_, names()); }
  int HomeOfName() const { return BirthIncarnation(Partition()).value() - 1; }
  CommandResult Reserve(int region, Uin owner) {
    return world_.Run(region, ReserveHandle{Partition(), owner, name_});
  }
  CommandResult Take(int region, Uin user, Claim claim) {
    return world_.Run(region, TakeHandle{user, name_, claim});
  }
  CommandResult Release(int region, Uin user, Uin heir = {}) {
    return world_.Run(region, ReleaseHandle{user, name_, heir});
  }
  Handle Known(int region) {
    return FindHandle(world_.store(region), kShards, names(), name_).value_or(Handle());
  }
  void Ask(int region) {
    for (uint16_t s = 0; s < kShards; ++s) {
      world_.Open(region, ShardId(s)).AskAboutClaims();
      world_.Finish(region, ShardId(s));
    }
    world_.Settle();
  }
  // News for who lives in region 0, as if they had come from elsewhere just now. REQUIRES: `to` is
  // known there.
  void Tell(Uin to, HandleNews news) {
    Intent intent;
    intent.kind = IntentKind::kHandle;
    intent.handle = std::move(news);
    Arrive(to, intent);
  }
  // What a dead region's tail says that its owner did with the name, with that stamp of the row.
  void ClaimedInTail(Uin owner, Claim claim, const Stamp& at) {
    OwnedHandles owned;
    owned.handles.push_back({name_, name_, claim, 1, {}, 0, at});
    TellOfTail(owner, {OwnedHandlesKey(ShardOf(owner, kShards), owner), at, false,
                       EncodeOwnedHandles(owned)});
  }
  void ReleasedInTail(Uin owner, Claim claim, const Stamp& at) {
    TellOfTail(owner, {ReleasedNamesKey(ShardOf(owner, kShards), owner), at, false,
                       WithReleased({}, name_, {claim, {}, at})});
  }
  void TellOfTail(Uin to, TailRow row) {
    Intent intent;
    intent.kind = IntentKind::kTail;
    intent.tail.takeover = 1;
    intent.tail.rows.push_back(std::move(row));
    Arrive(to, intent);
  }
  // As if so many takeovers had cost the user its home, the last one to region 0.
  void Inherited(Uin user, uint32_t takeovers) {
    PutAccount(world_, 0,
               {user, AccountKind::kUser, "user", Incarnation(1), {takeovers, 0}, world_.now_ms()},
               {{takeovers, 0}, Version(1)});
    world_.Crash(0, [](size_t all) { return all; });  // its evaluators look again
  }
  bool Has(Uin user) { return HandlesOf(world_.store(0), kShards, user).Has(name_); }
  void Arrive(Uin to, const Intent& intent) {
    const ShardId shard = ShardOf(to, kShards);
    const StreamId source(Incarnation(2), shard);
    WriteBatch batch;
    batch.Put(ParkedKey(shard, to, source, Seq(++told_), 0),
              EncodeRow({{}, Version(1)}, false,
                        EncodePendingIntent({Incarnation(1), shard, {}, {to}}, intent)));
    ASSERT_TRUE(world_.store(0).Write(batch).ok());
    world_.Open(0, shard).Unpark(to);
    Finish(world_, 0, shard);
  }
  HandleNews Says(HandleTelling telling, Uin owner, Claim claim) {
    return {telling, name_, claim, owner, name_};
  }
  Result<Handle> Row() {
    const ShardId shard = ShardOf(Partition(), kShards);
    const auto bytes = ReadLive(world_.store(0), HandleKey(shard, Partition(), name_));
    if (!bytes.has_value()) return Status::BadRequest("none");
    return *DecodeHandle(*bytes);
  }

  const MessagingOptions options_ = Options();
  World world_;
  std::string name_;
  Uin alice_;
  Uin bob_;
  uint64_t told_ = 0;
};

TEST_F(EvaluateHandlesTest, ANameIsReservedThenTakenThenConfirmed) {
  const CommandResult reserved = Reserve(0, bob_);
  ASSERT_TRUE(reserved.status.ok()) << reserved.status;
  EXPECT_TRUE(reserved.changed);
  EXPECT_EQ(Row()->state, HandleState::kReserved);
  const CommandResult taken = Take(1, bob_, reserved.number);
  ASSERT_TRUE(taken.status.ok()) << taken.status;
  EXPECT_TRUE(taken.changed);
  world_.Settle();
  EXPECT_EQ(Row()->state, HandleState::kOwned);
  for (int region = 0; region < 2; ++region) {
    EXPECT_EQ(Known(region).owner, bob_);
    EXPECT_TRUE(HandlesOf(world_.store(region), kShards, bob_).Owns(name_, reserved.number));
  }
  EXPECT_EQ(world_.Differences(), Lines({}));
}

TEST_F(EvaluateHandlesTest, WhoTookItOwnsItBeforeThePartitionHears) {
  const Claim claim = Reserve(0, alice_).number;
  ASSERT_TRUE(Take(0, alice_, claim).status.ok());
  EXPECT_EQ(Row()->state, HandleState::kReserved);
  EXPECT_EQ(Known(0).state, HandleState::kOwned);
}

TEST_F(EvaluateHandlesTest, TheLoserIsToldWhoHasIt) {
  const CommandResult reserved = Reserve(0, alice_);
  EXPECT_EQ(Reserve(0, bob_).status.code(), Code::kUnavailable) << "alice may still give up";
  ASSERT_TRUE(Take(0, alice_, reserved.number).status.ok());
  world_.Settle();
  const Status taken = Reserve(0, bob_).status;
  EXPECT_EQ(taken.code(), Code::kTaken);
  EXPECT_EQ(taken.detail(), alice_.value());
}

TEST_F(EvaluateHandlesTest, ClaimingAgainChangesNothing) {
  const CommandResult first = Reserve(0, alice_);
  const CommandResult second = Reserve(0, alice_);
  EXPECT_EQ(second.number, first.number);
  EXPECT_FALSE(second.changed);
  EXPECT_TRUE(Take(0, alice_, first.number).changed);
  EXPECT_FALSE(Take(0, alice_, first.number).changed);
  world_.Settle();
  EXPECT_EQ(Reserve(0, alice_).number, first.number);
}

// Released and claimed anew where this home has not heard of it yet: what comes of that release
// must not take the name away.
TEST_F(EvaluateHandlesTest, WhoClaimsAnewWhatItHasHasItByTheNewClaim) {
  const Claim claim = Reserve(0, alice_).number;
  Take(0, alice_, claim);
  world_.Settle();
  const Claim anew = claim + 5;
  EXPECT_FALSE(Take(0, alice_, anew).changed);
  EXPECT_TRUE(HandlesOf(world_.store(0), kShards, alice_).Owns(name_, anew));
  world_.Settle();
  EXPECT_EQ(Row()->claim, anew);
}

TEST_F(EvaluateHandlesTest, AReservationOutlivesItsLeaseUntilItsOwnerIsAsked) {
  const Claim claim = Reserve(0, bob_).number;
  ASSERT_TRUE(Take(1, bob_, claim).status.ok());
  world_.Pass(names().claim_lease * 10);
  EXPECT_EQ(Reserve(0, alice_).status.code(), Code::kUnavailable);
  Ask(0);
  EXPECT_EQ(Row()->state, HandleState::kOwned);
  EXPECT_EQ(Row()->owner, bob_);
}

TEST_F(EvaluateHandlesTest, AClaimThatWasGivenUpIsRuledOutAndFreed) {
  const Claim claim = Reserve(0, bob_).number;
  Ask(0);
  EXPECT_EQ(Row()->state, HandleState::kReserved) << "its lease is not over";
  world_.Pass(names().claim_lease + seconds(1));
  Ask(0);
  EXPECT_EQ(Row()->state, HandleState::kFree);
  EXPECT_EQ(Take(1, bob_, claim).status.code(), Code::kRefused);
  const CommandResult next = Reserve(0, alice_);
  EXPECT_TRUE(next.changed);
  EXPECT_GT(next.number, claim);
}

// Both are of region 0, whose clock was an hour ahead when the first name was claimed.
TEST_F(EvaluateHandlesTest, ANameIsClaimedThoughAnotherOneWasBeforeAClockWasSetBack) {
  world_.Pass(hours(1));
  ASSERT_TRUE(Take(1, bob_, Reserve(0, bob_).number).status.ok());
  ASSERT_TRUE(Release(1, bob_).status.ok());
  world_.Settle();
  world_.Pass(-hours(1));
  do {
    name_ += 'y';
  } while (HomeOfName() != 0);
  const Claim low = Reserve(0, bob_).number;
  ASSERT_EQ(Take(1, bob_, low).status.code(), Code::kRefused) << "it may be an old one";
  world_.Settle();
  const Claim next = Reserve(0, bob_).number;
  EXPECT_GT(next, low);
  EXPECT_TRUE(Take(1, bob_, next).status.ok());
}

TEST_F(EvaluateHandlesTest, AReservationIsAskedAboutThoughTheClockWasSetBack) {
  world_.Pass(hours(1));
  ASSERT_TRUE(Reserve(0, bob_).status.ok());
  world_.Pass(seconds(1) - hours(1));
  Ask(0);
  EXPECT_EQ(Row()->state, HandleState::kFree);
}

TEST_F(EvaluateHandlesTest, AReleasedNameIsHeldBackForWhoHadIt) {
  const Claim claim = Reserve(0, bob_).number;
  Take(1, bob_, claim);
  world_.Settle();
  EXPECT_TRUE(Release(1, bob_).changed);
  EXPECT_FALSE(Release(1, bob_).changed);
  EXPECT_EQ(Take(1, bob_, claim).status.code(), Code::kRefused) << "a late copy of the command";
  world_.Settle();
  EXPECT_EQ(Row()->state, HandleState::kHeld);
  EXPECT_EQ(Reserve(0, alice_).status.code(), Code::kTaken);
  EXPECT_TRUE(Reserve(0, bob_).changed);
  world_.Pass(names().claim_lease);
  Ask(0);
  EXPECT_EQ(Row()->state, HandleState::kHeld) << "he gave up, and it is still held back";
  EXPECT_EQ(Reserve(0, alice_).status.code(), Code::kTaken);
  const CommandResult back = Reserve(0, bob_);
  EXPECT_TRUE(back.changed);
  ASSERT_TRUE(Take(1, bob_, back.number).changed);
  Release(1, bob_);
  world_.Settle();
  world_.Pass(names().held_back);
  EXPECT_TRUE(Reserve(0, alice_).changed);
}

TEST_F(EvaluateHandlesTest, ATransferredNameIsHeldBackForItsHeir) {
  Take(1, bob_, Reserve(0, bob_).number);
  world_.Settle();
  EXPECT_TRUE(Release(1, bob_, alice_).changed);
  world_.Settle();
  EXPECT_EQ(Reserve(0, bob_).status.code(), Code::kTaken);
  EXPECT_TRUE(Reserve(0, alice_).changed);
}

// As when the partition has moved: the release comes before the Confirm of what was released. The
// heir's turn passed to the giver, who could take the name again (takeover worlds, seed 495).
TEST_F(EvaluateHandlesTest, ALateConfirmTakesNoGiftBack) {
  const Claim claim = Reserve(0, alice_).number;
  HandleNews release = Says(HandleTelling::kFree, alice_, claim);
  release.released = true;
  release.heir = bob_;
  Tell(Partition(), release);
  const Claim bobs = Reserve(0, bob_).number;
  Tell(Partition(), Says(HandleTelling::kConfirm, alice_, claim));
  Tell(Partition(), Says(HandleTelling::kFree, bob_, bobs));  // asked before he took it
  ASSERT_EQ(Row()->owner, alice_);
  EXPECT_EQ(Reserve(0, alice_).status.code(), Code::kUnavailable) << "she is only asked";
  world_.Settle();
  const Status taken = Reserve(0, alice_).status;
  EXPECT_EQ(taken.code(), Code::kTaken);
  EXPECT_EQ(Uin(taken.detail()), bob_) << "not who was asked last (seed 5592)";
  EXPECT_TRUE(Reserve(0, bob_).status.ok());
}

TEST_F(EvaluateHandlesTest, ANameMovesWithItsPartition) {
  Take(0, alice_, Reserve(0, alice_).number);
  world_.Settle();
  ASSERT_TRUE(world_.Run(0, MoveHome{Partition(), Incarnation(2)}).status.ok());
  const Status moved = Reserve(0, bob_).status;
  EXPECT_EQ(moved.code(), Code::kMoved);
  EXPECT_EQ(moved.home(), Incarnation(2));
  world_.Settle();
  EXPECT_EQ(Reserve(1, bob_).status.code(), Code::kTaken);
  Release(0, alice_, bob_);
  world_.Settle();
  EXPECT_TRUE(Reserve(1, bob_).changed);
}

TEST_F(EvaluateHandlesTest, APartitionMovesBeforeAnyNameWasClaimed) {
  EXPECT_TRUE(world_.Run(0, MoveHome{Partition(), Incarnation(2)}).changed);
  world_.Settle();
  EXPECT_TRUE(Reserve(1, alice_).changed);
}

// As if the name came back from a dead region's tail, when its owner had just reserved it again.
TEST_F(EvaluateHandlesTest, BothHomesAgreeOnTheClaimInTheEnd) {
  const Claim reserved = Reserve(0, alice_).number;
  ASSERT_TRUE(Take(0, alice_, reserved - 5).changed);
  world_.Settle();
  EXPECT_EQ(Row()->state, HandleState::kOwned);
  EXPECT_TRUE(HandlesOf(world_.store(0), kShards, alice_).Owns(name_, Row()->claim));
  EXPECT_TRUE(Release(0, alice_).changed);
  world_.Settle();
  EXPECT_EQ(Row()->state, HandleState::kHeld);
}

TEST_F(EvaluateHandlesTest, WhoSaysToHaveANameHasItWhenItsOwnerTurnsOutToBeNone) {
  const Claim reserved = Reserve(0, bob_).number;
  ASSERT_TRUE(Take(0, alice_, reserved + 1).changed) << "as if from before a takeover";
  world_.Settle();
  EXPECT_EQ(Row()->state, HandleState::kOwned) << "bob never took it";
  EXPECT_EQ(Row()->owner, alice_);
  EXPECT_EQ(Take(1, bob_, reserved).status.code(), Code::kRefused);
}

// What only a takeover brings about: the partition forgot whose reservation was first.
TEST_F(EvaluateHandlesTest, WhoConfirmsSecondLosesAndIsTold) {
  std::map<Uin, std::string> before;
  for (const auto& [region, user] : {std::pair(0, alice_), std::pair(1, bob_)}) {
    const SyncContext context{kShards, SnapshotKey::FromSecret("a cluster's secret")};
    before[user] = ReadSync(world_.store(region), context, user, {}, "", {})->snapshot;
  }
  const Claim first = Reserve(0, bob_).number;
  ASSERT_TRUE(Take(1, bob_, first).status.ok());
  ASSERT_TRUE(Take(0, alice_, first + 1).status.ok()) << "as if reserved where bob's was forgotten";
  world_.Settle();
  EXPECT_EQ(Row()->state, HandleState::kOwned);
  const Uin owner = Row()->owner;
  const Uin loser = owner == alice_ ? bob_ : alice_;
  const OwnedHandles lost = HandlesOf(world_.store(0), kShards, loser);
  ASSERT_NE(lost.Find(name_), nullptr) << "nobody loses a name silently";
  EXPECT_EQ(lost.Find(name_)->lost_to, owner);
  const int home = loser == alice_ ? 0 : 1;
  const SyncContext context{kShards, SnapshotKey::FromSecret("a cluster's secret")};
  const auto told = ReadSync(world_.store(home), context, loser, {}, before.at(loser), {});
  ASSERT_TRUE(told.ok()) << told.status();
  ASSERT_TRUE(told->account.has_value()) << "its devices hear of it by themselves";
  ASSERT_EQ(told->account->lost.size(), 1u);
  EXPECT_EQ(told->account->lost[0].lost_to, owner);
  EXPECT_TRUE(Release(home, loser).changed) << "the user has seen it";
  const auto later = ReadSync(world_.store(home), context, loser, {}, told->snapshot, {});
  ASSERT_TRUE(later.ok() && later->account.has_value());
  EXPECT_TRUE(later->account->lost.empty()) << "so that a device can stop to say it";
  world_.Settle();
  EXPECT_EQ(Row()->owner, owner);
  EXPECT_EQ(Row()->state, HandleState::kOwned);
}

TEST_F(EvaluateHandlesTest, WhoLostANameKnowsItWhateverItDidWithTheNameBefore) {
  Inherited(alice_, 1);
  const Claim claim = Reserve(0, alice_).number;
  ASSERT_TRUE(Take(0, alice_, claim).status.ok());
  const Claim taken = HandlesOf(world_.store(0), kShards, alice_).Find(name_)->claim;
  Tell(alice_, Says(HandleTelling::kLost, bob_, taken));
  ClaimedInTail(alice_, claim - 1, {{0, 0}, Version(8)});
  ReleasedInTail(alice_, claim - 1, {{0, 0}, Version(9)});
  const OwnedHandles owned = HandlesOf(world_.store(0), kShards, alice_);
  ASSERT_NE(owned.Find(name_), nullptr);
  EXPECT_EQ(owned.Find(name_)->lost_to, bob_);
}

// The clock of the name's partition had been an hour ahead when she released it, and she claimed it
// after that, in a region that is dead.
TEST_F(EvaluateHandlesTest, WhatWasClaimedLastCountsWhateverTheClocksSaid) {
  const Claim ahead = Reserve(0, alice_).number + 3'600'000;
  ASSERT_TRUE(Take(0, alice_, ahead).changed);
  ASSERT_TRUE(Release(0, alice_).changed);
  Inherited(alice_, 1);
  ClaimedInTail(alice_, ahead - 1'000'000, {{0, 0}, Version(9)});
  EXPECT_TRUE(Has(alice_));
  world_.Settle();
  EXPECT_EQ(Row()->state, HandleState::kOwned);
  EXPECT_EQ(Row()->owner, alice_);
}

// The first of two dead regions claimed it once more when the second one served her, which released
// it; she lives at the second one's heir.
TEST_F(EvaluateHandlesTest, WhatALaterHomeReleasedStaysSoWhicheverTailIsReadFirst) {
  const auto claim = static_cast<Claim>(world_.now_ms());
  for (const bool first_comes_first : {true, false}) {
    const Uin user(MakeId(Incarnation(1), first_comes_first ? 1000 : 1001));
    Inherited(user, 2);
    if (first_comes_first) ClaimedInTail(user, claim + 10, {{0, 0}, Version(9)});
    ReleasedInTail(user, claim, {{1, 0}, Version(5)});
    if (!first_comes_first) ClaimedInTail(user, claim + 10, {{0, 0}, Version(9)});
    EXPECT_FALSE(Has(user)) << first_comes_first;
  }
}

// She has released so many names since that the oldest of them are forgotten, not this one.
TEST_F(EvaluateHandlesTest, ManyReleasedNamesDoNotHideWhatATailSaysOfOne) {
  std::optional<std::string> row;
  for (size_t i = 0; i < kReleasedNamesMax; ++i) {
    row = WithReleased(row, "other" + std::to_string(i), {1, {}, {{0, 0}, Version(i + 1)}});
  }
  const std::string tail = WithReleased({}, name_, {1, {}, {{0, 0}, Version(100)}});
  EXPECT_TRUE(FindReleased(WithOlder(row, tail), name_).has_value());
}

// The Confirm and the release of one claim may come by two ways, when somebody moves.
TEST_F(EvaluateHandlesTest, AClaimThatIsOverIsNotConfirmedAfterwards) {
  Take(0, alice_, Reserve(0, alice_).number);
  world_.Settle();
  Release(0, alice_);
  world_.Settle();
  ASSERT_EQ(Row()->state, HandleState::kHeld);
  const Claim later = Row()->claim + 3;
  Tell(Partition(), Says(HandleTelling::kFree, alice_, later));
  Tell(Partition(), Says(HandleTelling::kConfirm, alice_, later));
  EXPECT_EQ(Row()->state, HandleState::kHeld);
}

// An answer that comes late, behind the release of what it says.
TEST_F(EvaluateHandlesTest, WhoSaysToHaveAFreeNameIsAskedFirst) {
  Take(0, alice_, Reserve(0, alice_).number);
  world_.Settle();
  Release(0, alice_);
  world_.Settle();
  HandleNews late = Says(HandleTelling::kConfirm, bob_, Row()->claim - 1);
  late.asked = true;
  Tell(Partition(), late);
  EXPECT_EQ(Row()->state, HandleState::kReserved);
  world_.Settle();
  EXPECT_EQ(Row()->state, HandleState::kHeld) << "as before";
  EXPECT_EQ(Reserve(0, bob_).status.code(), Code::kTaken);
  EXPECT_TRUE(Reserve(0, alice_).changed);
}

TEST_F(EvaluateHandlesTest, OfWhoWaitsForANameTheLastClaimCounts) {
  const Claim reserved = Reserve(0, bob_).number;
  Tell(Partition(), Says(HandleTelling::kConfirm, alice_, reserved + 10));
  Tell(Partition(), Says(HandleTelling::kConfirm, alice_, reserved + 5));
  ASSERT_EQ(Row()->others.size(), 1u);
  EXPECT_EQ(Row()->others[0].claim, reserved + 10) << "else she is never told that she lost it";
  Tell(Partition(), Says(HandleTelling::kFree, alice_, reserved + 10));
  EXPECT_TRUE(Row()->others.empty()) << "she gave it up while bob was asked";
  EXPECT_EQ(Row()->owner, bob_);
}

// Its home does not know what it had done beyond the cut, so the release of bob's may still come.
TEST_F(EvaluateHandlesTest, APartitionThatLostItsHomeAsksBeforeSomebodyLosesAName) {
  const AccountInfo partition{Partition(), AccountKind::kPartition, "names/x", Incarnation(1),
                              {1, 0},      world_.now_ms()};
  PutAccount(world_, 0, partition, {{1, 0}, Version(1)});
  const Claim claim = Reserve(0, bob_).number;
  Take(1, bob_, claim);
  world_.Settle();
  ASSERT_EQ(Row()->state, HandleState::kOwned);
  Tell(Partition(), Says(HandleTelling::kConfirm, alice_, claim + 1));
  EXPECT_EQ(Row()->state, HandleState::kReserved);
  EXPECT_EQ(Row()->others, (std::vector<HandleClaim>{{alice_, claim + 1}}));
}

// What one of them released is not what the next one takes, though the partition gave both the
// same.
TEST_F(EvaluateHandlesTest, EachHeirTakesANameUnderAClaimOfItsOwn) {
  std::set<Claim> claims;
  for (const uint32_t takeover : {0, 1, 2}) {
    const Uin user(MakeId(Incarnation(1), 1000 + takeover));
    Inherited(user, takeover);
    ASSERT_TRUE(Take(0, user, 1000).changed);
    claims.insert(HandlesOf(world_.store(0), kShards, user).handles.at(0).claim);
  }
  EXPECT_EQ(claims.size(), 3u);
}

// A takeover forgot that anybody had ever claimed a name there.
TEST_F(EvaluateHandlesTest, WhatIsSaidToAPartitionBearsIt) {
  ASSERT_TRUE(Take(0, alice_, 1000).changed);
  world_.Settle();
  ASSERT_TRUE(Row().ok());
  EXPECT_EQ(Row()->state, HandleState::kOwned);
  EXPECT_EQ(Row()->owner, alice_);
}

TEST_F(EvaluateHandlesTest, WhoseAccountWasForgottenHasNoName) {
  Reserve(0, alice_);
  const Uin forgotten(MakeId(Incarnation(1), 999));
  Tell(Partition(), Says(HandleTelling::kConfirm, forgotten, Row()->claim + 1));
  world_.Settle();
  EXPECT_EQ(HandlesOf(world_.store(0), kShards, forgotten).ended_through, Row()->claim)
      << "its question was answered";
}

TEST_F(EvaluateHandlesTest, OnlyWhoExistsClaims) {
  const Uin nobody(MakeId(Incarnation(2), 999));
  EXPECT_EQ(Take(1, nobody, Reserve(0, nobody).number).status.code(), Code::kBadRequest);
  EXPECT_EQ(Reserve(0, Partition()).status.code(), Code::kBadRequest);
  EXPECT_EQ(Reserve(0, Uin()).status.code(), Code::kBadRequest);
}

TEST_F(EvaluateHandlesTest, ANameIsReservedForWhoIsNotBornYet) {
  const Uin carol = world_.NewUinAt(1);
  const CommandResult reserved = Reserve(0, carol);
  ASSERT_TRUE(reserved.status.ok()) << reserved.status;
  EXPECT_EQ(Reserve(0, alice_).status.code(), Code::kUnavailable);
  ASSERT_TRUE(world_.Run(1, CreateAccount{carol, AccountKind::kUser, "carol"}).changed);
  ASSERT_TRUE(Take(1, carol, reserved.number).changed);
  world_.Settle();
  EXPECT_EQ(Row()->state, HandleState::kOwned);
  EXPECT_EQ(Row()->owner, carol);
}

TEST_F(EvaluateHandlesTest, AReservationOfWhoIsNeverBornEnds) {
  const Uin carol = world_.NewUinAt(1);
  const Claim claim = Reserve(0, carol).number;
  world_.Pass(names().claim_lease + seconds(1));
  Ask(0);
  EXPECT_EQ(Row()->state, HandleState::kFree);
  ASSERT_TRUE(world_.Run(1, CreateAccount{carol, AccountKind::kUser, "carol"}).changed);
  EXPECT_EQ(Take(1, carol, claim).status.code(), Code::kRefused) << "born too late";
  EXPECT_TRUE(Reserve(0, alice_).changed);
}

TEST_F(EvaluateHandlesTest, APartitionIsNobody) {
  EXPECT_EQ(world_.Run(0, CreateAccount{Partition(), AccountKind::kUser, "x"}).status.code(),
            Code::kBadRequest);
  EXPECT_EQ(world_.Run(0, Send(alice_, 1, Partition(), "hello")).status.code(), Code::kBadRequest);
  Reserve(0, alice_);
  EXPECT_EQ(ListAccounts(world_.store(0), ShardOf(Partition(), kShards), AccountKind::kPartition,
                         Uin(), 10)
                .size(),
            1u);
}

TEST_F(EvaluateHandlesTest, NobodyHasMoreNamesThanAreAllowed) {
  for (size_t i = 0; i <= kHandlesMax; ++i) {
    name_ = "lantern" + std::to_string(i);
    const CommandResult taken = Take(0, alice_, Reserve(HomeOfName(), alice_).number);
    EXPECT_EQ(taken.status.code(), i < kHandlesMax ? Code::kOk : Code::kTooLarge) << i;
  }
}

TEST_F(EvaluateHandlesTest, BlocksOfIdsDoNotOverlap) {
  std::set<uint64_t> ids;
  size_t given = 0;
  for (uint32_t i = 0; i < 20; ++i) {
    const ShardId shard(static_cast<uint16_t>(i % kShards));
    const CommandResult block = world_.Run(0, AllocateIds{i + 1, shard});
    ASSERT_TRUE(block.status.ok()) << block.status;
    for (uint32_t n = 0; n <= i; ++n) ids.insert(block.uin.value() + uint64_t{n} * kShards);
    given += i + 1;
    ids.insert(world_.NewUinAt(0).value());
    ++given;
    if (i % 5 == 0) world_.Crash(0, [](size_t) { return 0; });
  }
  EXPECT_EQ(ids.size(), given);
  EXPECT_EQ(world_.Run(0, AllocateIds{0, ShardId(0)}).status.code(), Code::kBadRequest);
  EXPECT_EQ(world_.Run(0, AllocateIds{kIdsMax + 1, ShardId(0)}).status.code(), Code::kTooLarge);
}

TEST_F(EvaluateHandlesTest, BlocksLeaveIdsForMessages) {
  const ShardId shard(0);
  const uint64_t half = (kIdCountersEnd / 2) / kShards;
  WriteBatch batch;
  batch.Put(IdsThroughKey(StreamId(Incarnation(1), shard)), EncodeNumber(half - 10));
  ASSERT_TRUE(world_.store(0).Write(batch).ok());
  world_.Crash(0, [](size_t n) { return n; });
  EXPECT_TRUE(world_.Run(0, AllocateIds{5, shard}).status.ok());
  EXPECT_EQ(world_.Run(0, AllocateIds{kIdsMax, shard}).status.code(), Code::kRefused);
  for (int i = 0; i < 2 * kShards; ++i) world_.NewUinAt(0);  // whoever needs one has it
}

TEST_F(EvaluateHandlesTest, IdsComeFromWhatIsReserved) {
  const ShardId shard(0);  // of NewUin, too
  world_.Open(0, shard).UseIds({1000, 1009});
  EXPECT_EQ(world_.Run(0, AllocateIds{8, shard}).uin.value(),
            MakeId(Incarnation(1), 1000 * kShards));
  EXPECT_EQ(world_.Run(0, AllocateIds{3, shard}).status.code(), Code::kUnavailable);
  for (uint64_t n = 1008; n <= 1011; ++n) {  // whoever needs one has it
    EXPECT_EQ(world_.NewUinAt(0).value(), MakeId(Incarnation(1), n * kShards));
  }
  world_.Open(0, shard).UseIds({1, 2000});
  EXPECT_EQ(world_.Run(0, AllocateIds{1, shard}).uin.value(),
            MakeId(Incarnation(1), 1012 * kShards));
}

TEST(HandlesTest, RowsComeBackAsTheyWere) {
  const Handle handle{HandleState::kHeld, Uin(7), 8, "Harbour", 9, 10, Uin(11), 12, 13, 14,
                      {{Uin(15), 16}}};
  EXPECT_EQ(DecodeHandle(EncodeHandle(handle)), handle);
  OwnedHandles owned;
  owned.handles = {{"harbour", "Harbour", 3, 4, Uin(5)}, {"lantern", "Lantern", 6, 7}};
  owned.ended_through = 99;
  const auto again = DecodeOwnedHandles(EncodeOwnedHandles(owned));
  ASSERT_TRUE(again.has_value());
  EXPECT_EQ(again->handles, owned.handles);
  EXPECT_EQ(again->ended_through, 99u);
  EXPECT_EQ(DecodeHandle("no row"), std::nullopt);
  EXPECT_EQ(DecodeOwnedHandles(""), std::nullopt);
}

TEST(HandlesTest, PartitionsAreSpreadOverTheRegionsTheyAreBornIn) {
  HandleOptions options;
  options.born_in = 3;
  std::set<Uin> partitions;
  std::set<Incarnation> births;
  for (uint16_t number = 0; number < options.partitions; ++number) {
    const Uin partition = HandlePartition(number, options);
    EXPECT_TRUE(IsHandlePartition(partition));
    EXPECT_EQ(NumberOfPartition(partition), number);
    partitions.insert(partition);
    births.insert(BirthIncarnation(partition));
  }
  EXPECT_EQ(partitions.size(), options.partitions);
  EXPECT_EQ(births, (std::set{Incarnation(1), Incarnation(2), Incarnation(3)}));
  EXPECT_FALSE(IsHandlePartition(Uin(MakeId(Incarnation(1), kIdCountersEnd - 1))));
}

TEST_F(EvaluateHandlesTest, AClaimIsAboveOneThatThePartitionForgotAndItsOwnerReleased) {
  constexpr Claim kFromAFastClock = Claim{1} << 45;
  WriteBatch batch;
  const std::string released = WithReleased(std::nullopt, name_, {kFromAFastClock, bob_, {}});
  batch.Put(ReleasedNamesKey(ShardOf(alice_, kShards), alice_),
            EncodeRow({{}, Version(1)}, false, released));
  ASSERT_TRUE(world_.store(0).Write(batch).ok());
  EXPECT_GT(Reserve(0, alice_).number, kFromAFastClock);
}

}  // namespace
}  // namespace homeport::core
