// Regions that die, and others that go on for them, under random faults: nobody is served by two,
// and what was acknowledged and is not beyond a cut comes once (docs/internals/failover.md). Each
// rule that is left out is noticed, for the reason that it is there.
#include <gtest/gtest-spi.h>

#include <functional>
#include <memory>
#include <regex>

#include "core/messaging/entries/entry.h"
#include "core/messaging/query/queries.h"
#include "core/planted.h"
#include "replicator/tests/chat.h"
#include "replicator/tests/devices.h"
#include "replicator/tests/failovers.h"
#include "replicator/tests/joining.h"
#include "replicator/tests/namers.h"
#include "replicator/tests/operators.h"
#include "replicator/tests/record_writers.h"
#include "replicator/tests/region_orders.h"
#include "replicator/tests/returns.h"

namespace homeport::replicator {
namespace {

TakeoverOptions Quickly() {
  return {milliseconds(150), seconds(2), milliseconds(300)};
}

// ---- one thing at a time

class RegionTakeoversTest : public testing::Test {
 protected:
  static WorldOptions Options() {
    WorldOptions options;
    options.region.takeover = Quickly();
    return options;
  }
  void TakeOver(std::vector<size_t> dead, size_t heir) {
    const uint32_t before = failovers_.state().committed.count();
    ASSERT_TRUE(failovers_.Begin(std::move(dead), heir));
    ASSERT_TRUE(
        world_.RunUntil([&] { return failovers_.state().committed.count() > before; }, seconds(60)))
        << world_.region(heir).Status().takeover.waits_for;
  }
  size_t InboxOf(size_t region, Uin user) { return Inbox(world_, region, user).size(); }
  core::CommandResult Send(size_t region, Uin from, uint64_t number, Uin to) {
    return world_.Must(region,
                       core::SendMessage{from, core::ClientMessageId(number), to, false, "hello"});
  }

  World world_{Options()};
  Failovers failovers_{&world_};
};

TEST_F(RegionTakeoversTest, TheHeirServesWhoTheDeadServed) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  const Uin bob = world_.MustCreate(2, AccountKind::kUser, "bob");
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  world_.Kill(0);
  TakeOver({0}, 1);
  EXPECT_TRUE(Send(2, bob, 1, alice).status.ok());
  EXPECT_TRUE(Send(1, alice, 1, bob).status.ok());
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  EXPECT_EQ(world_.ServingRegions(alice), std::vector<size_t>{1});
  for (const size_t region : {1, 2}) {
    EXPECT_EQ(InboxOf(region, alice), 1u);
    EXPECT_EQ(InboxOf(region, bob), 1u);
    const core::HomeOf home = core::FindHome(world_.rows(region), world_.shards(), alice);
    EXPECT_EQ(home.home, world_.incarnation(1));
    EXPECT_EQ(home.epoch, (core::MastershipEpoch{1, 0}));
  }
  EXPECT_EQ(DigestDifference(world_), "");
  const TakeoverStatus status = world_.region(1).Status().takeover;
  ASSERT_EQ(status.roles.size(), 1u);
  EXPECT_TRUE(status.roles[0].ready);
}

TEST_F(RegionTakeoversTest, TheHeirDeliversWhatTheDeadHadNotConsumed) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  const Uin bob = world_.MustCreate(2, AccountKind::kUser, "bob");
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  world_.Kill(0);
  for (uint64_t n = 1; n <= 5; ++n) EXPECT_TRUE(Send(2, bob, n, alice).status.ok());
  world_.RunFor(seconds(5));
  EXPECT_EQ(InboxOf(1, alice), 0u);
  TakeOver({0}, 1);
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  EXPECT_EQ(InboxOf(1, alice), 5u);
  EXPECT_EQ(InboxOf(2, alice), 5u);
}

TEST_F(RegionTakeoversTest, WhoIsNotBornYetIsBornAtTheHeir) {
  const Uin alice = world_.Must(0, core::NewUin{}).uin;
  const Uin bob = world_.MustCreate(2, AccountKind::kUser, "bob");
  EXPECT_TRUE(Send(2, bob, 1, alice).status.ok());
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  world_.Kill(0);
  TakeOver({0}, 1);
  world_.RunFor(seconds(1));
  const auto created = world_.Must(1, core::CreateAccount{alice, AccountKind::kUser, "alice"});
  EXPECT_TRUE(created.status.ok()) << created.status;
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  EXPECT_EQ(InboxOf(1, alice), 1u) << "it was parked at the dead region";
}

TEST_F(RegionTakeoversTest, ARegionThatWasDeclaredDeadStopsForGood) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  for (const size_t other : {1, 2}) world_.SetCut(0, other, true);
  failovers_.SetCut(0, true);
  TakeOver({0}, 1);
  EXPECT_TRUE(Send(0, alice, 1, alice).status.ok()) << "fenced by its operator only";
  ASSERT_TRUE(world_.Runs(0));
  // It learns it from the heir's stream.
  for (const size_t other : {1, 2}) world_.SetCut(0, other, false);
  ASSERT_TRUE(world_.RunUntil([&] { return !world_.Runs(0); }, seconds(30)));
  ASSERT_FALSE(world_.stops().empty());
  EXPECT_NE(world_.stops().back().find("declared dead by failover 1"), std::string::npos);
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  EXPECT_EQ(InboxOf(1, alice), 0u) << "beyond the cut";
}

// It went on by the home that it remembered, over the later home's rows: its versions went back,
// and what it acknowledged was passed over in its tail, without a conflict (seed 6722).
TEST_F(RegionTakeoversTest, TheDeadServesNobodyWhoseLaterHomeItHasReplayed) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  ASSERT_TRUE(Send(0, alice, 1, alice).status.ok());
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  for (const size_t other : {1, 2}) world_.SetCut(0, other, true);
  failovers_.SetCut(0, true);
  TakeOver({0}, 1);
  world_.RunFor(seconds(2));
  ASSERT_TRUE(world_.Must(1, core::MoveHome{alice, world_.incarnation(2)}).status.ok());
  const auto home = [&] { return core::FindHome(world_.rows(0), world_.shards(), alice).home; };
  ASSERT_EQ(home(), world_.incarnation(0)) << "the heir moved her";
  world_.SetCut(0, 2, false);  // the heir's stream would tell it that it is dead
  ASSERT_TRUE(world_.RunUntil([&] { return home() == world_.incarnation(2); }, seconds(30)));
  std::optional<core::Code> answer;
  world_.Try(0, core::PutRecord{alice, "notes", "one", "1"},
             [&](const core::CommandResult& result) { answer = result.status.code(); });
  ASSERT_TRUE(world_.RunUntil([&] { return answer.has_value(); }, seconds(30)));
  EXPECT_EQ(answer, core::Code::kMoved);
}

TEST_F(RegionTakeoversTest, AnAbortLetsEverybodyFollowAgain) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  failovers_.SetCut(2, true);
  ASSERT_TRUE(failovers_.Begin({0}, 1));
  world_.RunFor(seconds(5));
  EXPECT_EQ(world_.region(1).Status().takeover.dead, std::vector{world_.incarnation(0)});
  failovers_.Abort();
  failovers_.SetCut(2, false);
  EXPECT_TRUE(Send(0, alice, 1, alice).status.ok());
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  EXPECT_EQ(InboxOf(1, alice), 1u);
  EXPECT_TRUE(world_.region(1).Status().takeover.dead.empty());
}

// What a region has told stays true after it has lost all that was not on its disk, and frozen it
// stays.
TEST_F(RegionTakeoversTest, AFrozenRegionIsFrozenAfterARestart) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  failovers_.SetCut(2, true);
  ASSERT_TRUE(failovers_.Begin({0}, 1));
  world_.RunFor(seconds(5));
  failovers_.SetCut(1, true);
  world_.store(1).Crash(0);
  world_.RestartRegion(1);
  EXPECT_TRUE(Send(0, alice, 1, alice).status.ok());
  world_.RunFor(seconds(10));
  EXPECT_EQ(InboxOf(1, alice), 0u);
  EXPECT_EQ(InboxOf(2, alice), 1u);
}

// An heir that dies itself: its heir goes on for both.
TEST_F(RegionTakeoversTest, TheHeirOfAnHeirGoesOnForBoth) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  const Uin bob = world_.MustCreate(1, AccountKind::kUser, "bob");
  const Uin carol = world_.MustCreate(2, AccountKind::kUser, "carol");
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  world_.Kill(0);
  EXPECT_TRUE(Send(2, carol, 1, alice).status.ok());
  TakeOver({0}, 1);
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  world_.Kill(1);
  EXPECT_TRUE(Send(2, carol, 2, alice).status.ok());
  EXPECT_TRUE(Send(2, carol, 3, bob).status.ok());
  TakeOver({1}, 2);
  EXPECT_TRUE(Send(2, alice, 1, carol).status.ok());
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  EXPECT_EQ(InboxOf(2, alice), 2u);
  EXPECT_EQ(InboxOf(2, bob), 1u);
  EXPECT_EQ(InboxOf(2, carol), 1u);
  EXPECT_EQ(core::FindHome(world_.rows(2), world_.shards(), alice).epoch.takeover, 2u);
}

// What a region has from a snapshot is there as rows: nobody can get entries from it.
TEST_F(RegionTakeoversTest, ANewRegionAnswersForNoEntryThatOnlyTheDeadHave) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  for (const size_t other : {1, 2}) world_.SetCut(0, other, true);
  EXPECT_TRUE(Send(0, alice, 1, alice).status.ok());
  Joining joining(&world_, 0);
  world_.SetCut(0, joining.region(), true);
  ASSERT_TRUE(world_.RunUntil([&] { return world_.Runs(joining.region()); }, seconds(30)));
  EXPECT_EQ(InboxOf(joining.region(), alice), 1u);
  ASSERT_TRUE(failovers_.Begin({0}, 1));
  world_.RunFor(seconds(10));
  ASSERT_TRUE(failovers_.state().attempt.has_value());
  EXPECT_FALSE(failovers_.state().attempt->filling) << "the others could not be completed";
  world_.SetCut(0, joining.region(), false);
  ASSERT_TRUE(
      world_.RunUntil([&] { return failovers_.state().committed.count() == 1; }, seconds(30)));
  for (const size_t other : {1, 2}) world_.SetCut(0, other, false);
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  for (const size_t region : {size_t{1}, size_t{2}, joining.region()}) {
    EXPECT_EQ(InboxOf(region, alice), 1u);
  }
}

TEST_F(RegionTakeoversTest, ANewRegionHoldsNothingUpWhenTheSourceOfItsSnapshotLives) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  world_.SetCut(0, 1, true);
  EXPECT_TRUE(Send(0, alice, 1, alice).status.ok());
  ASSERT_TRUE(world_.RunUntil([&] { return InboxOf(2, alice) == 1; }, seconds(30)));
  Joining joining(&world_, 2);
  world_.SetCut(0, joining.region(), true);
  ASSERT_TRUE(world_.RunUntil([&] { return world_.Runs(joining.region()); }, seconds(30)));
  world_.Kill(0);
  TakeOver({0}, 1);
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  EXPECT_TRUE(joining.Serves());
  for (const size_t region : {size_t{1}, joining.region()}) EXPECT_EQ(InboxOf(region, alice), 1u);
}

TEST_F(RegionTakeoversTest, ANewRegionThatIsTheLastOneGoesOnAlone) {
  const Uin alice = world_.MustCreate(0, AccountKind::kUser, "alice");
  TakeOver({1, 2}, 0);
  ASSERT_TRUE(world_.RunToRest(seconds(30)));
  Joining joining(&world_, 0);
  world_.SetCut(0, joining.region(), true);
  ASSERT_TRUE(world_.RunUntil([&] { return world_.Runs(joining.region()); }, seconds(30)));
  world_.Kill(0);
  TakeOver({0}, joining.region());
  ASSERT_TRUE(world_.RunUntil([&] { return joining.Serves(); }, seconds(30)));
  EXPECT_TRUE(Send(joining.region(), alice, 1, alice).status.ok());
}

// ---- random worlds

struct Bugs {
  std::string_view region = {};  // The name of a HOMEPORT_PLANTED bug.
  PlantedClerkBug clerk = PlantedClerkBug::kNone;
  PlantedBug world = PlantedBug::kNone;
  bool operator==(const Bugs&) const = default;
};
struct Seen {
  uint64_t takeovers = 0;
  uint64_t aborted = 0;
  uint64_t names_claimed = 0;
  uint64_t names_lost = 0;
  uint64_t names_looked_up = 0;
  uint64_t names_linearized = 0;
  uint64_t records_written = 0;
  uint64_t record_conflicts = 0;
  uint64_t written_down = 0;
  uint64_t returned = 0;
  uint64_t drained = 0;
  uint64_t blocked = 0;
  uint64_t refused = 0;  // by what was ordered of regions
};

class RandomTakeovers {
 public:
  RandomTakeovers(uint64_t seed, Bugs bugs)
      : world_(OptionsOf(seed, bugs)),
        failovers_(&world_, bugs.clerk),
        chat_(&world_),
        namers_(&world_, NamesOf(seed)),
        writers_(&world_),
        operators_(&world_),
        orders_(&world_, &operators_, [this] { return Everybody(); }),
        devices_(&world_, &chat_),
        returns_(&world_, &failovers_),
        with_devices_(seed % 5 < 2),
        in_pairs_(seed % 4 == 3),
        comes_back_(seed % 2 == 0),
        has_orders_(seed % 2 == 0),
        lives_again_(seed % 4 == 2),
        patience_(PatienceWith(bugs)) {}

  void Run(Seen* seen) {
    chat_.AllowMoves();
    chat_.OnAccepted([this](Uin user) {
      const std::vector<size_t> serving = world_.ServingRegions(user);
      EXPECT_LE(serving.size(), 1u) << "two masters of " << user;
    });
    chat_.CreatePeople(2);
    if (with_devices_) {
      devices_.AllowTakeovers();
      devices_.Register(2);
    }
    chat_.CreateGroups();
    ASSERT_TRUE(world_.RunToRest(seconds(60)));
    chat_.StartSending(25);
    const auto chaos = seconds(lives_again_ ? 25 : 12);
    until_ = world_.now() + chaos;
    std::vector<Uin> users;
    for (const Chat::Person& person : chat_.people()) users.push_back(person.uin);
    namers_.Start(users, until_);
    writers_.Start(users, until_);
    Fail();
    Move();
    world_.At(milliseconds(500 + world_.Random(3000)), [this] { Begin(); });
    TakeIds();
    if (lives_again_) LiveAgain();
    world_.RunFor(chaos + seconds(1));
    world_.StopChaos();
    are_links_healed_ = true;
    for (size_t region = 0; region < world_.regions(); ++region) failovers_.SetCut(region, false);
    orders_.LiftAll();
    ASSERT_TRUE(world_.RunUntil([&] { return !failovers_.state().attempt; }, patience_))
        << "an attempt comes to its end";
    ASSERT_TRUE(world_.RunUntil([&] { return returns_.Done(); }, patience_))
        << "who comes back serves";
    ASSERT_TRUE(world_.RunUntil([&] { return chat_.Done() && namers_.Done() && writers_.Done(); },
                                3 * patience_))
        << "all are accepted";
    ASSERT_TRUE(world_.RunUntil([&] { return operators_.Done() && orders_.Done(); }, seconds(60)))
        << "all that was ordered came to an end";
    world_.RunFor(seconds(5));
    if (comes_back_) ComeBack();
    devices_.StopChaos();
    Check();
    seen->takeovers += failovers_.state().committed.count();
    seen->aborted += failovers_.aborted();
    seen->names_claimed += namers_.claimed();
    seen->names_lost += namers_.lost();
    seen->names_looked_up += namers_.looked();
    seen->names_linearized += namers_.linearized();
    seen->records_written += writers_.written();
    seen->record_conflicts += writers_.conflicts();
    seen->written_down += operators_.works();
    seen->returned += returns_.count();
    seen->drained += orders_.drained();
    seen->blocked += orders_.blocked();
    seen->refused += orders_.refused();
  }

 private:
  // Where a bug lets something never end there is another seed to try, which is cheaper; but for
  // the one that is found by just that.
  static core::Duration PatienceWith(const Bugs& bugs) {
    const bool is_short = bugs != Bugs() && bugs.region != "deps-uncapped";
    return seconds(is_short ? 15 : 120);
  }
  static uint16_t RegionsOf(uint64_t seed) { return static_cast<uint16_t>(3 + seed % 2); }
  static core::HandleOptions NamesOf(uint64_t seed) {
    return Namers::Options(RegionsOf(seed), seed % 3 == 0);
  }
  static WorldOptions OptionsOf(uint64_t seed, Bugs bugs) {
    WorldOptions options = RandomWorld(seed);
    options.regions = RegionsOf(seed);
    options.region.messaging.handles = NamesOf(seed);
    options.region.takeover = Quickly();
    options.plant = bugs.world;
    if (seed % 3 == 1) options.relay_load = milliseconds(100);
    if (seed % 4 < 2) options.buffered_bytes = 0;
    return options;
  }

  // No full disks: who is served is read from the stores, which then lag behind.
  void Fail() {
    if (world_.now() >= until_) return;
    const size_t region = world_.Random(world_.regions());
    const size_t other = (region + 1) % world_.regions();
    const uint64_t kind = world_.Random(100);
    const auto later = milliseconds(100 + world_.Random(3000));
    if (kind < 25) {
      const size_t replica = world_.Random(world_.replicas());
      world_.CrashReplica(region, replica);
      world_.At(later, [=, this] { world_.StartReplica(region, replica); });
    } else if (kind < 50) {
      world_.RestartRegion(region);
    } else if (kind < 70) {
      world_.SetCut(region, other, true);
      world_.At(later, [=, this] { world_.SetCut(region, other, false); });
    } else if (kind < 80) {
      failovers_.SetCut(region, true);
      world_.At(later, [=, this] { failovers_.SetCut(region, false); });
    } else if (kind < 88) {
      EXPECT_TRUE(world_.store(region).Flush().ok());
    } else if (kind < 94) {
      world_.Pause(region, later);
    } else {
      JumpClock(&world_, region);
    }
    world_.At(milliseconds(world_.Random(400)), [this] { Fail(); });
  }

  void Move() {
    if (world_.now() >= until_) return;
    const size_t to = world_.Random(world_.regions());
    if (world_.Chance(100)) {
      const size_t region = world_.Random(world_.regions());
      if (has_orders_) {
        orders_.Drain(region, to);
      } else {
        Migrate(region, to);
      }
    } else if (has_orders_ && world_.Chance(50)) {
      orders_.Block(to);
    } else if (world_.Chance(250)) {
      MoveTo(namers_.SomePartition(), to);
    } else {
      MoveTo(chat_.people()[world_.Random(chat_.people().size())].uin, to);
    }
    world_.At(milliseconds(world_.Random(600)), [this] { Move(); });
  }

  // The world's witness remembers them all.
  void TakeIds() {
    if (world_.now() >= until_) return;
    const auto count = static_cast<uint32_t>(1 + world_.Random(5));
    const ShardId shard(static_cast<uint16_t>(world_.Random(world_.shards())));
    world_.Do(world_.Random(world_.regions()), core::AllocateIds{count, shard},
              [](const core::CommandResult&) {});
    world_.At(milliseconds(world_.Random(300)), [this] { TakeIds(); });
  }

  bool IsAlive(size_t region) const { return world_.HasLived(region) && !world_.IsDead(region); }

  void MoveTo(Uin who, size_t to, const std::function<void(bool moved)>& on_done = {}) {
    if (!IsAlive(to)) return;
    world_.Do(world_.Random(world_.regions()), core::MoveHome{who, world_.incarnation(to)},
              [on_done](const core::CommandResult& result) {
                if (on_done) on_done(result.status.ok());
              });
  }
  std::vector<Uin> Everybody() {
    std::vector<Uin> everybody = namers_.Partitions();
    for (const Chat::Person& person : chat_.people()) everybody.push_back(person.uin);
    for (const Chat::Group& group : chat_.groups()) everybody.push_back(group.uin);
    return everybody;
  }
  // All who live there, at once.
  void Migrate(size_t region, size_t to) {
    if (!IsAlive(to)) return;
    std::vector<Uin> who;
    for (const Chat::Person& person : chat_.people()) {
      if (world_.ServingRegions(person.uin) == std::vector<size_t>{region}) {
        who.push_back(person.uin);
      }
    }
    MoveAll("migrate", who, to);
  }
  void MoveAll(const std::string& kind, const std::vector<Uin>& who, size_t to) {
    const uint64_t work = operators_.Begin(kind);
    if (who.empty()) return operators_.End(work, core::JournalState::kDone);
    const auto left = std::make_shared<size_t>(who.size());
    for (const Uin user : who) {
      MoveTo(user, to, [=, this](bool moved) {
        if (moved) operators_.Moved(work);
        if (--*left == 0) operators_.End(work, core::JournalState::kDone);
      });
    }
  }
  // Until the attempt that has just begun has come to its end.
  void WriteDownFailover(uint64_t work, uint32_t committed, uint64_t aborted) {
    if (failovers_.state().committed.count() > committed) {
      operators_.End(work, core::JournalState::kDone);
    } else if (failovers_.aborted() > aborted) {
      operators_.End(work, core::JournalState::kStopped);
    } else {
      world_.At(milliseconds(50), [=, this] { WriteDownFailover(work, committed, aborted); });
    }
  }

  // One or two are declared dead: each crashed, or is cut off, or nothing is wrong with it.
  // Sometimes the heir is the next.
  void Begin() {
    if (world_.now() >= until_) return;
    std::vector<size_t> alive;
    for (size_t region = 0; region < world_.regions(); ++region) {
      if (IsAlive(region)) alive.push_back(region);
    }
    if (alive.size() < 2) {
      if (lives_again_) world_.At(seconds(1), [this] { Begin(); });
      return;
    }
    std::vector<size_t> dead;
    const size_t count = in_pairs_ && alive.size() > 2 ? 2 : 1;
    while (dead.size() < count) {
      dead.push_back(alive[world_.Random(alive.size())]);
      std::erase(alive, dead.back());
    }
    // Of what the first and the second did with one another since, the others know one half.
    const bool cut_before = dead.size() == 2 && world_.Chance(500);
    for (const size_t other : alive) {
      if (cut_before) world_.SetCut(dead[0], other, true);
    }
    world_.At(milliseconds(cut_before ? 500 + world_.Random(1500) : 0),
              [=, this] { Declare(dead, alive); });
  }

  void Declare(const std::vector<size_t>& dead, const std::vector<size_t>& alive) {
    const size_t heir = alive[world_.Random(alive.size())];
    const uint32_t committed = failovers_.state().committed.count();
    if (failovers_.Begin(dead, heir)) {
      WriteDownFailover(operators_.Begin("failover"), committed, failovers_.aborted());
      for (const size_t region : dead) {
        const uint64_t how = world_.Random(3);
        if (how == 0) world_.Kill(region);
        if (how != 1) continue;
        // Nothing would heal this cut, and a client of the dead region would retry there for ever.
        if (are_links_healed_) continue;
        for (const size_t other : alive) world_.SetCut(region, other, true);
        failovers_.SetCut(region, true);
      }
    } else if (world_.Chance(200)) {
      failovers_.Abort();
    } else if (world_.Chance(300)) {
      world_.RestartRegion(failovers_.state().attempt->heir.value() - 1u);
    }
    world_.At(milliseconds(300 + world_.Random(2500)), [this] { Begin(); });
  }

  // Whoever died comes back as a new region, and who had lived there from the beginning is moved
  // back.
  void LiveAgain() {
    if (world_.now() >= until_) return;
    for (size_t region = 0; region < world_.regions(); ++region) {
      if (!world_.IsDead(region)) continue;
      const size_t first = first_lives_.try_emplace(region, region).first->second;
      const auto move_back = [this, first](size_t now) {
        first_lives_[now] = first;
        if (!IsAlive(now)) return;
        std::vector<Uin> who;
        for (const Chat::Person& person : chat_.people()) {
          if (person.home == first) who.push_back(person.uin);
        }
        MoveAll("failback", who, now);
      };
      if (returns_.Begin(region, move_back)) break;
    }
    world_.At(milliseconds(500), [this] { LiveAgain(); });
  }

  // The disks of all who died give out what only they had.
  void ComeBack() {
    for (size_t region = 0; region < world_.regions(); ++region) {
      if (!world_.IsDead(region)) continue;
      ASSERT_TRUE(world_.RunUntil([&] { return !world_.Runs(region); }, seconds(60)))
          << "it hears that it is dead";
      world_.GiveOutTail(region);
    }
  }

  void Check() {
    ASSERT_TRUE(world_.RunToRest(2 * patience_)) << "comes to rest";
    if (with_devices_) {
      world_.RunFor(seconds(30));
      devices_.Stop();
      devices_.Check();
      ASSERT_TRUE(world_.RunToRest(seconds(60)));
    } else if (!comes_back_) {
      // A dead region's replicas may serve part of its tail by themselves. The successor reads that
      // only after a wait, during which the world seems to be at rest.
      world_.RunFor(seconds(30));
      ASSERT_TRUE(world_.RunToRest(seconds(60)));
    }
    for (const std::string& why : world_.stops()) {
      EXPECT_NE(why.find("declared dead"), std::string::npos) << why;
    }
    EXPECT_TRUE(world_.violations().empty()) << world_.violations()[0];
    EXPECT_EQ(DigestDifference(world_), "");
    for (size_t region = 0; region < world_.regions(); ++region) {
      if (world_.IsDead(region)) continue;
      chat_.Check(region);
      for (uint16_t shard = 0; shard < world_.shards(); ++shard) {
        const auto parked = core::LoadParkedTargets(world_.rows(region), ShardId(shard),
                                                    world_.incarnation(region));
        EXPECT_TRUE(parked.empty()) << "parked in region " << region << " for " << parked[0];
      }
    }
    for (const Chat::Person& person : chat_.people()) {
      EXPECT_EQ(world_.ServingRegions(person.uin).size(), 1u) << "who serves " << person.uin;
    }
    for (size_t region = 0; region < world_.regions(); ++region) {
      if (world_.IsDead(region)) continue;
      writers_.Check(region, comes_back_);
      CheckHistory(region);
      return namers_.Check(region, comes_back_);
    }
  }

  void CheckHistory(size_t region) {
    operators_.Check(region, comes_back_);
    if (!comes_back_) return;
    EXPECT_EQ(operators_.CountOf(region, "failover", core::JournalState::kDone),
              failovers_.state().committed.count())
        << "history of all failovers";
    EXPECT_EQ(operators_.CountOf(region, "failover", core::JournalState::kStopped),
              failovers_.aborted())
        << "history of all failovers";
  }

  World world_;
  Failovers failovers_;
  Chat chat_;
  Namers namers_;
  RecordWriters writers_;
  Operators operators_;
  RegionOrders orders_;
  Devices devices_;
  Returns returns_;
  const bool with_devices_;
  const bool in_pairs_;    // two die at once
  const bool comes_back_;  // else what only the dead had is not looked for
  const bool has_orders_;  // regions are drained and blocked
  const bool lives_again_;
  const core::Duration patience_;
  std::map<size_t, size_t> first_lives_;  // which region one was at first
  Instant until_{};
  bool are_links_healed_ = false;
};

TEST(RandomTakeoversTest, NothingIsLostNorTwiceWhoeverDiesAndWhateverFails) {
  Seen seen;
  RunSeeds(40, [&](uint64_t seed) { RandomTakeovers(seed, {}).Run(&seen); });
  // A failure has ended it early.
  if (NumberOf("HOMEPORT_SEED", 0) != 0 || HasFailure()) return;
  // About half of what 40 seeds usually have.
  EXPECT_GT(seen.takeovers, 40u);
  EXPECT_GT(seen.aborted, 12u);
  EXPECT_GT(seen.names_claimed, 180u);
  EXPECT_GT(seen.names_lost, 0u) << "two had one name";
  EXPECT_GT(seen.names_looked_up, 350u);
  EXPECT_GT(seen.names_linearized, 15u) << "a takeover forgot nothing of them";
  EXPECT_GT(seen.records_written, 2500u);
  EXPECT_GT(seen.record_conflicts, 40u) << "two regions wrote one record";
  EXPECT_GT(seen.written_down, 140u);
  EXPECT_GT(seen.returned, 14u);
  EXPECT_GT(seen.drained, 0u);
  EXPECT_GT(seen.blocked, 0u);
  EXPECT_GT(seen.refused, 0u);
}

TEST(TakeoverRegressionTest, AlternatingTailsLoseNoAcknowledgedWrite) {
  Seen seen;
  RandomTakeovers(710140, {}).Run(&seen);
  EXPECT_GT(seen.takeovers, 1u);
}

TEST(TakeoverRegressionTest, AnEndedClaimGivesNoSecondUserAHandle) {
  Seen seen;
  RandomTakeovers(710768, {}).Run(&seen);
  EXPECT_GT(seen.names_claimed, 0u);
}

TEST(TakeoverRegressionTest, AReleaseUnderAFastClockDoesNotEndALaterClaim) {
  Seen seen;
  RandomTakeovers(1006770, {}).Run(&seen);
  EXPECT_GT(seen.names_claimed, 0u);
}

TEST(TakeoverRegressionTest, AConfirmationThatOutlivesItsEntryMakesNoOwner) {
  Seen seen;
  RandomTakeovers(2001015, {}).Run(&seen);
  EXPECT_GT(seen.names_claimed, 0u);
}

// ---- each rule left out is noticed

TEST(PlantedTakeoverBugTest, WhoIsNotBornYetIsBornNowhereWhenBirthsAreForgotten) {
  bool created = false;
  WorldOptions options;
  options.region.takeover = Quickly();
  const core::ScopedPlantedBug planted("births-forgotten");
  World world(options);
  Failovers failovers(&world);
  const Uin alice = world.Must(0, core::NewUin{}).uin;
  ASSERT_TRUE(world.RunToRest(seconds(30)));
  world.Kill(0);
  ASSERT_TRUE(failovers.Begin({0}, 1));
  ASSERT_TRUE(
      world.RunUntil([&] { return failovers.state().committed.count() == 1; }, seconds(60)));
  world.Do(1, core::CreateAccount{alice, AccountKind::kUser, "alice"},
           [&](const core::CommandResult& result) { created = result.status.ok(); });
  world.RunFor(seconds(30));
  EXPECT_FALSE(created) << "see WhoIsNotBornYetIsBornAtTheHeir";
}

struct Planted {
  const char* name;
  Bugs bugs;
  const char* found_by;  // a failure says this; another one does not count
};
void PrintTo(const Planted& planted, std::ostream* out) {
  *out << planted.name;
}

class PlantedTakeoverTest : public testing::TestWithParam<Planted> {};

TEST_P(PlantedTakeoverTest, IsFoundForItsReason) {
  const core::ScopedPlantedBug planted(GetParam().bugs.region);
  std::string others;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    testing::TestPartResultArray results;
    {
      testing::ScopedFakeTestPartResultReporter reporter(
          testing::ScopedFakeTestPartResultReporter::INTERCEPT_ONLY_CURRENT_THREAD, &results);
      Seen seen;
      RandomTakeovers(seed, GetParam().bugs).Run(&seen);
    }
    for (int i = 0; i < results.size(); ++i) {
      const std::string message = results.GetTestPartResult(i).message();
      if (std::regex_search(message, std::regex(GetParam().found_by))) {
        RecordProperty("seed", static_cast<int>(seed));
        return;
      }
      others += message + "\n";
    }
  }
  FAIL() << GetParam().name << " was not found; what was: " << others.substr(0, 2000);
}

INSTANTIATE_TEST_SUITE_P(
    Rules, PlantedTakeoverTest,
    testing::Values(
        Planted{"AnswersUnflushed", {"answers-unflushed", {}}, "took part"},
        Planted{"FreezeForgotten", {"freeze-forgotten", {}}, "took part"},
        Planted{"ConfirmsUnfilled", {"confirms-unfilled", {}}, "took part"},
        Planted{"RolesIgnored", {"roles-ignored", {}}, "what person"},
        Planted{"ParkedIgnored", {"parked-ignored", {}}, "parked in region"},
        Planted{"CopiesForgotten", {"copies-forgotten", {}}, "twice"},
        Planted{"DepsUncapped", {"deps-uncapped", {}}, "all are accepted"},
        Planted{"JournalLeft", {"journal-left", {}}, "history"},
        Planted{"ConflictDropped", {"conflict-dropped", {}}, "was told that"},
        Planted{"CursorOneTooFar", {.world = PlantedBug::kTakeoverCursorOneTooFar}, "what person"},
        Planted{"CutsAtTheLowest", {{}, PlantedClerkBug::kCutsAtTheLowest}, "took part"},
        Planted{"LeavesOneOut", {{}, PlantedClerkBug::kLeavesOneOut}, "took part"},
        Planted{"NobodyLoses", {"nobody-loses", {}}, "does not know"},
        Planted{"ExpiresByTime", {"expires-by-time", {}}, "line, after takeover [1-9]"},
        Planted{"IdsNotWritten", {"ids-not-written", {}}, "given out twice"}),
    [](const auto& planted) { return planted.param.name; });

}  // namespace
}  // namespace homeport::replicator
