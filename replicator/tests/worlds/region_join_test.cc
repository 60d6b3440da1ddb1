// A region joins while others work: it begins with a snapshot, misses nothing, and what is left out
// of the order is noticed (docs/internals/bootstrap.md).
#include <gtest/gtest.h>

#include "replicator/tests/chat.h"
#include "replicator/tests/joining.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {
namespace {

WorldOptions TrimmingWorld() {
  WorldOptions options;
  options.region.flush_every = milliseconds(500);
  options.region.retention_time = seconds(120);
  return options;
}

// Long enough that the first entries are trimmed everywhere.
void TalkAndTrim(World* world, Chat* chat) {
  chat->CreatePeople(2);
  chat->CreateGroups();
  for (int n = 0; n < 4; ++n) {
    chat->StartSending(6);
    ASSERT_TRUE(world->RunUntil([&] { return chat->Done(); }, seconds(60)));
    world->RunFor(seconds(2));
  }
}

TEST(RegionJoinTest, ItHasAllThatWasSaidAndIsARegionAsAnyOther) {
  World world(TrimmingWorld());
  Chat chat(&world);
  TalkAndTrim(&world, &chat);
  Joining joining(&world, 1);
  chat.StartSending(40);  // meanwhile
  ASSERT_TRUE(world.RunUntil([&] { return joining.Serves(); }, seconds(60)));
  EXPECT_EQ(world.MissingInRelay(joining.region()), "");
  chat.AddPerson(joining.region(), "newcomer");
  chat.StartSending(10);
  ASSERT_TRUE(world.RunUntil([&] { return chat.Done(); }, seconds(120)));
  ExpectRestAndEqual(world, chat);
  EXPECT_TRUE(world.violations().empty()) << world.violations()[0];
  ExpectQuietAndSmall(world);
}

TEST(RegionJoinTest, ItAcceptsNothingBeforeItCouldCompleteTheOthers) {
  World world(TrimmingWorld());
  Chat chat(&world);
  TalkAndTrim(&world, &chat);
  Joining joining(&world, 0);
  chat.StartSending(20);
  ASSERT_TRUE(world.RunUntil([&] { return world.Runs(joining.region()); }, seconds(60)));
  ASSERT_FALSE(joining.Serves());
  std::optional<core::CommandResult> refused;
  world.Try(joining.region(), core::NewUin{}, [&](const auto& result) { refused = result; });
  ASSERT_TRUE(world.RunUntil([&] { return refused.has_value(); }, seconds(1)));
  EXPECT_EQ(refused->status.code(), Code::kUnavailable);
  EXPECT_FALSE(joining.Serves());
  ASSERT_TRUE(world.RunUntil([&] { return joining.Serves(); }, seconds(60)));
}

// Everything fails: those that are there, the one that joins, and what is between them.
void JoinWithFaults(uint64_t seed) {
  World world(RandomWorld(seed));
  Chat chat(&world);
  chat.CreatePeople(2);
  chat.CreateGroups();
  chat.StartSending(8);
  world.RunFor(seconds(seed % 7));
  Joining joining(&world, world.Random(world.regions()));
  ScheduleFaults(&world, world.now() + seconds(10));
  for (int n = 0; n < 8; ++n) {
    world.At(milliseconds(world.Random(4000)), [&] { joining.Crash(); });
  }
  chat.StartSending(15);
  world.RunFor(seconds(11));
  world.StopChaos();
  ASSERT_TRUE(world.RunUntil([&] { return joining.Serves(); }, seconds(120)));
  EXPECT_EQ(world.MissingInRelay(joining.region()), "");
  chat.AddPerson(joining.region(), "newcomer");
  chat.StartSending(3);
  ASSERT_TRUE(world.RunUntil([&] { return chat.Done(); }, seconds(180)));
  ExpectRestAndEqual(world, chat);
  EXPECT_TRUE(world.violations().empty()) << world.violations()[0];
}

TEST(RegionJoinTest, WhateverFailsMeanwhile) {
  RunSeeds(60, JoinWithFaults);
}

// ---- what is left out

// Whether a world with traffic and trimming notices it.
bool Notices(LeftOut left_out, uint64_t seed) {
  WorldOptions options = TrimmingWorld();
  options.seed = seed;
  options.region.flush_every = milliseconds(100);
  World world(options);
  Chat chat(&world);
  chat.CreatePeople(2);
  chat.StartSending(100);
  world.RunFor(seconds(3));
  // Region 2 lacks what region 1 writes, region 0 has it, and so has the new one from there.
  world.SetCut(1, 2, true);
  Joining joining(&world, 0, left_out);
  const bool serves = world.RunUntil([&] { return joining.Serves(); }, seconds(30));
  return !serves || !world.violations().empty() || !world.MissingInRelay(joining.region()).empty();
}

void ExpectNoticed(LeftOut left_out) {
  uint64_t seed = 1;
  while (seed <= 20 && !Notices(left_out, seed)) ++seed;
  EXPECT_LE(seed, 20u) << "no seed notices it";
}

TEST(LeftOutTest, NothingIsNoticedWhereNothingIs) {
  for (uint64_t seed = 1; seed <= 5; ++seed) EXPECT_FALSE(Notices(LeftOut::kNothing, seed));
}
TEST(LeftOutTest, TheOthersKnowItBeforeTheSnapshot) {
  ExpectNoticed(LeftOut::kMembership);
}
TEST(LeftOutTest, ItsRelayLogIsFilled) {
  ExpectNoticed(LeftOut::kRelay);
}

}  // namespace
}  // namespace homeport::replicator
