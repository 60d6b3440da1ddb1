// Tails that are read after much else has happened (docs/internals/return.md).
#include "replicator/tests/chat.h"
#include "replicator/tests/failovers.h"

namespace homeport::replicator {
namespace {

// Each region is the heir of the one before.
class Succession {
 public:
  void CutOff(size_t region) {
    Rest();
    SetCut(region, true);
  }
  void TakeOver(size_t dead) {
    world.Kill(dead);
    ASSERT_TRUE(failovers_.Begin({dead}, dead + 1));
    const auto is_known = [&] { return world.region(dead + 1).Status().takeover.known > dead; };
    ASSERT_TRUE(world.RunUntil(is_known, seconds(60)));
    Rest();
  }
  void GiveOut(size_t dead) {
    SetCut(dead, false);
    world.GiveOutTail(dead);
  }
  void Rest() { ASSERT_TRUE(world.RunToRest(seconds(60))); }
  core::CommandResult Do(size_t region, core::Command command) {
    core::CommandResult result = world.Must(region, std::move(command));
    EXPECT_TRUE(result.status.ok()) << result.status;
    return result;
  }

  World world{Options()};
  const Uin alice = world.MustCreate(0, AccountKind::kUser, "alice");

 private:
  static WorldOptions Options() {
    WorldOptions options;
    options.region.takeover = {milliseconds(150), seconds(2), milliseconds(300)};
    return options;
  }
  void SetCut(size_t region, bool cut) {
    for (size_t other = region + 1; other < world.regions(); ++other) {
      world.SetCut(region, other, cut);
    }
  }

  Failovers failovers_{&world};
};

// They join in the tail of region 0; its heir accepts the messages.
void ExpectLateMembersGetAll(size_t members, uint64_t messages, bool heir_dies = false) {
  Succession scene;
  World& world = scene.world;
  const Uin group = scene.Do(0, core::NewUin{}).uin;
  scene.Do(0, core::CreateGroup{group, "crew", scene.alice, "Crew"});
  std::vector<Uin> late;
  while (late.size() < members) {
    late.push_back(world.MustCreate(2, AccountKind::kUser, "late" + std::to_string(late.size())));
  }
  const auto post = [&](uint64_t n) {
    return core::SendMessage{scene.alice, core::ClientMessageId(n), group, true, "hello"};
  };
  scene.Do(0, post(messages + 1));  // long before they join
  world.RunFor(seconds(70));
  scene.CutOff(0);
  for (const Uin user : late) world.Do(0, core::JoinGroup{group, user}, [](const auto&) {});
  world.RunFor(seconds(1));
  scene.TakeOver(0);
  for (uint64_t n = 1; n <= messages; ++n) world.Do(1, post(n), [](const auto&) {});
  world.RunFor(seconds(5));
  if (heir_dies) scene.TakeOver(1);
  scene.GiveOut(0);
  scene.Rest();
  EXPECT_EQ(world.stops(), std::vector<std::string>());
  for (const Uin user : {late.front(), late.back()}) {
    auto inbox = Inbox(world, 2, user);
    std::erase_if(inbox, [](const auto& one) { return one.body.empty(); });
    EXPECT_EQ(inbox.size(), messages);
  }
}

TEST(LateTailTest, WhoLeftAndJoinedAgainGetsNothingTwice) {
  Succession scene;
  const Uin group = scene.Do(0, core::NewUin{}).uin;
  scene.Do(0, core::CreateGroup{group, "crew", scene.alice, "Crew"});
  const Uin bob = scene.world.MustCreate(2, AccountKind::kUser, "bob");
  scene.Do(0, core::JoinGroup{group, bob});
  scene.CutOff(0);
  for (uint64_t n = 1; n <= 2; ++n) {
    scene.Do(0, core::LeaveGroup{group, bob});
    scene.Do(0, core::JoinGroup{group, bob});
  }
  scene.Do(0, core::SendMessage{scene.alice, core::ClientMessageId(1), group, true, "tail"});
  scene.TakeOver(0);
  scene.Do(1, core::SendMessage{scene.alice, core::ClientMessageId(2), group, true, "heir"});
  scene.Rest();
  scene.GiveOut(0);
  scene.Rest();
  std::vector<std::string> bodies;
  for (const auto& one : Inbox(scene.world, 2, bob)) {
    if (!one.body.empty()) bodies.push_back(one.body);
  }
  EXPECT_EQ(bodies, (std::vector<std::string>{"heir", "tail"}));
}

TEST(LateTailTest, WhoHadJoinedGetsAllThatWasSentSince) {
  ExpectLateMembersGetAll(1, 2100);
}

TEST(LateTailTest, WhoHadJoinedGetsWhatAnEarlierHeirAccepted) {
  ExpectLateMembersGetAll(1, 10, true);
}

TEST(LateTailTest, WhatManyHaveMissedNeedNotFitIntoOneEntry) {
  ExpectLateMembersGetAll(70, 1000);
}

}  // namespace
}  // namespace homeport::replicator
