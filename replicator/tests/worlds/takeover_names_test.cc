// Names after a takeover: their owner's home and their partition's may have forgotten different
// things, for each stream has a cut of its own (docs/internals/names.md, rules 5 to 7). Each rule
// that is left out leaves a name with two owners, or with one that does not know of it.
#include <gtest/gtest.h>

#include <fmt/format.h>

#include <optional>
#include <string>
#include <vector>

#include "core/format.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/planted.h"
#include "replicator/tests/failovers.h"
#include "replicator/tests/namers.h"

namespace homeport::replicator {
namespace {

using core::Uin;

class NamesWorld {
 public:
  explicit NamesWorld(std::string_view bug) : planted_(bug), world_(Options()) {}

  World& world() { return world_; }
  Uin Create(size_t region, const std::string& name) {
    users_.push_back(world_.MustCreate(region, core::AccountKind::kUser, name));
    return users_.back();
  }
  // A name that is decided about in this region.
  std::string NameAt(size_t region) const {
    for (int i = 0;; ++i) {
      const std::string name = fmt::format("harbour{}", i);
      if (core::BirthIncarnation(PartitionOf(name)) == world_.incarnation(region)) return name;
    }
  }
  void Claim(Uin user, const std::string& name) {
    const auto reserved = world_.Must(0, core::ReserveHandle{PartitionOf(name), user, name});
    ASSERT_TRUE(reserved.status.ok()) << reserved.status;
    const auto taken = world_.Must(0, core::TakeHandle{user, name, reserved.number});
    ASSERT_TRUE(taken.status.ok()) << taken.status;
  }
  void Release(Uin user, const std::string& name) {
    const auto released =
        world_.Must(0, core::ReleaseHandle{user, name, {}, core::ClientMessageId(++last_once_)});
    ASSERT_TRUE(released.status.ok()) << released.status;
  }
  // They die with all that nobody else has heard of.
  void LoseTo(const std::vector<size_t>& dead, size_t heir) {
    for (const size_t region : dead) world_.Kill(region);
    ASSERT_TRUE(failovers_.Begin(dead, heir));
    ASSERT_TRUE(world_.RunUntil([&] { return !failovers_.state().attempt; }, seconds(60)));
    world_.RunFor(seconds(20));  // names are looked at again
    ASSERT_TRUE(world_.RunToRest(seconds(60)));
  }
  // "" when the name is free, or owned by one who knows of it, as the region sees it.
  std::string WhatIsWrong(size_t region, const std::string& name) const {
    const core::StoreView& rows = world_.rows(region);
    const Uin partition = PartitionOf(name);
    const auto bytes = core::ReadLive(
        rows, core::HandleKey(core::ShardOf(partition, world_.shards()), partition, name));
    const core::Handle row = bytes ? core::DecodeHandle(*bytes).value() : core::Handle();
    const Uin owner = row.state == core::HandleState::kOwned ? row.owner : Uin();
    for (const Uin user : users_) {
      const core::OwnedHandles owned = core::HandlesOf(rows, world_.shards(), user);
      if (owned.Has(name) != (user == owner)) {
        return fmt::format("{} is {} by {}, and {} {} it", name, core::StateName(row.state),
                           row.owner, user, owned.Has(name) ? "has" : "has not");
      }
    }
    return "";
  }

 private:
  static WorldOptions Options() {
    WorldOptions options;
    options.region.messaging.handles = Namers::Options(options.regions);
    options.region.takeover = {milliseconds(150), seconds(2), milliseconds(300)};
    return options;
  }
  static Uin PartitionOf(const std::string& name) {
    return core::PartitionOfHandle(name, Namers::Options(3));
  }

  core::ScopedPlantedBug planted_;
  World world_;
  Failovers failovers_{&world_};
  std::vector<Uin> users_;
  uint64_t last_once_ = 0;
};

// Its home and the partition's have died, and only what the partition did then is known: the name
// went to another one.
std::string ReleasedUnheard(std::string_view bug) {
  NamesWorld names(bug);
  const Uin alice = names.Create(0, "alice");
  const Uin carol = names.Create(2, "carol");
  const std::string name = names.NameAt(1);
  names.Claim(alice, name);
  EXPECT_TRUE(names.world().RunToRest(seconds(30)));
  names.world().SetCut(0, 2, true);
  names.Release(alice, name);
  names.world().RunFor(seconds(2));
  names.Claim(carol, name);
  names.world().RunFor(seconds(2));
  names.LoseTo({0, 1}, 2);
  return names.WhatIsWrong(2, name);
}

// The same, and what is known is that she has the name.
std::string ClaimedUnheard(std::string_view bug) {
  NamesWorld names(bug);
  const Uin alice = names.Create(0, "alice");
  const std::string name = names.NameAt(1);
  EXPECT_TRUE(names.world().RunToRest(seconds(30)));
  names.world().SetCut(0, 2, true);
  names.Claim(alice, name);
  names.world().RunFor(seconds(2));
  names.LoseTo({0, 1}, 2);
  return names.WhatIsWrong(2, name);
}

// Only the partition knew of her claim. She has moved since, and released the name at her new home:
// what both homes have to say of it comes in any order.
std::string ReservedUnheard(std::string_view bug) {
  NamesWorld names(bug);
  const Uin alice = names.Create(2, "alice");
  const std::string name = names.NameAt(0);
  EXPECT_TRUE(names.world().RunToRest(seconds(30)));
  for (const size_t other : {1, 2}) names.world().SetCut(0, other, true);
  names.Claim(alice, name);
  const core::MoveHome move{alice, names.world().incarnation(1)};
  EXPECT_TRUE(names.world().Must(2, move).status.ok());
  names.world().RunFor(seconds(2));
  names.Release(alice, name);
  names.world().RunFor(seconds(2));
  names.LoseTo({0}, 1);
  return names.WhatIsWrong(1, name);
}

TEST(TakeoverNamesTest, WhoLostItsHomeClaimsItsNamesAnew) {
  EXPECT_EQ(ReleasedUnheard(""), "");
  EXPECT_NE(ReleasedUnheard("claims-nothing-anew"), "");
}

TEST(TakeoverNamesTest, AnOwnerWhoseHomeWasTakenOverIsAskedAgain) {
  EXPECT_EQ(ClaimedUnheard(""), "");
  EXPECT_NE(ClaimedUnheard("trusts-owned"), "");
}

TEST(TakeoverNamesTest, AClaimThatNobodyKnowsOfIsAskedAbout) {
  EXPECT_EQ(ReservedUnheard(""), "");
  EXPECT_NE(ReservedUnheard("confirms-unasked"), "");
}

}  // namespace
}  // namespace homeport::replicator
