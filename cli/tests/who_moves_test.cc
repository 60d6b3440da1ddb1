#include "cli/common/who_moves.h"

#include <gtest/gtest.h>

namespace homeport::cli {
namespace {

using core::JournalRecord;
using core::JournalState;

constexpr int64_t kNow = 1'000'000;

// Written a moment ago. `from`: the regions whose users it moves.
JournalRecord Command(uint64_t number, const std::string& kind, const std::string& what,
                      const std::vector<std::string>& from = {}) {
  JournalRecord record;
  record.id = record.number = number;
  record.kind = kind;
  record.what = what;
  record.by = "ann@ops1";
  record.changed_at_ms = kNow;
  record.lines = MovesUsersOf(from);
  return record;
}

// What both do, when the second gives way to the first; "": both go on.
std::string Both(const JournalRecord& first, const JournalRecord& second) {
  EXPECT_FALSE(FindRival({first, second}, first.id)) << "only one of them gives way";
  const auto rival = FindRival({first, second}, second.id);
  if (!rival) return "";
  EXPECT_EQ(rival->record, first);
  return rival->what_is_done;
}

TEST(WhoMovesTest, TheSecondWhoMovesUsersOfARegionGivesWay) {
  const auto migrate = Command(1, "migrate", "--from sh --fraction 1 --to hk --rate 10/s", {"sh"});
  const auto drain = Command(2, "drain", "sh --to ca", {"sh"});
  const auto list = Command(3, "migrate", "--users names --to ca", {"hk", "sh"});
  const auto home = Command(4, "failback", "ca", {"hk"});
  EXPECT_EQ(Both(migrate, drain), "users of sh are being moved");
  EXPECT_EQ(Both(drain, list), "users of sh are being moved");
  EXPECT_EQ(Both(list, home), "users of hk are being moved");
  EXPECT_EQ(Both(migrate, home), "");
}

TEST(WhoMovesTest, WhoBringsUsersHomeIsNotWorkedAgainst) {
  const auto home = Command(1, "failback", "sh", {"hk"});
  EXPECT_EQ(Both(home, Command(2, "drain", "sh --to ca", {"sh"})), "users of sh are being moved");
  EXPECT_EQ(Both(home, Command(2, "migrate", "--from ca --to sh", {"ca"})), "");
  EXPECT_EQ(Both(home, Command(2, "failback", "sh", {"hk", "ca"})), "") << "the same goes on";
  const auto refill = Command(1, "refill", "sh", {"hk"});
  EXPECT_EQ(Both(refill, Command(2, "drain", "sh --to ca", {"sh"})), "users of sh are being moved");
}

// Its command was killed, and given again.
TEST(WhoMovesTest, WhatTheSameCommandHasEndedIsOver) {
  auto died = Command(1, "drain", "sh --to hk --rate 1/s", {"sh"});
  auto again = Command(2, "drain", "sh --to hk", {"sh"});
  const auto refill = Command(3, "refill", "sh", {"hk"});
  EXPECT_EQ(FindRival({died, refill}, refill.id)->record, died);
  EXPECT_EQ(FindRival({died, again, refill}, refill.id)->record, died);
  again.state = JournalState::kDone;
  EXPECT_FALSE(FindRival({died, again, refill}, refill.id));
  died.changed_at_ms = again.changed_at_ms + 1;
  EXPECT_TRUE(FindRival({died, again, refill}, refill.id)) << "it lives";
}

TEST(WhoMovesTest, OneUserGoesOneWay) {
  const auto first = Command(1, "migrate", "carol --to hk --rate 1/s");
  EXPECT_EQ(Both(first, Command(2, "migrate", "carol --to ca")), "carol is being moved");
  EXPECT_EQ(Both(first, Command(2, "migrate", "carol --to hk")), "") << "the same goes on";
  EXPECT_EQ(Both(first, Command(2, "migrate", "caro --to ca")), "");
  EXPECT_EQ(Both(Command(1, "drain", "sh --to hk", {"sh"}), Command(2, "migrate", "carol --to ca")),
            "")
      << "she goes where she is sent by name";
}

TEST(WhoMovesTest, OneConflictIsResolvedOneWay) {
  const auto first = Command(1, kResolveKind, "0123 --keep old");
  EXPECT_EQ(Both(first, Command(2, kResolveKind, "0123 --keep new")),
            "conflict 0123 is being resolved");
  EXPECT_EQ(Both(first, Command(2, kResolveKind, "0123 --keep old")), "");
  EXPECT_EQ(Both(first, Command(2, kResolveKind, "012 --keep new")), "");
}

TEST(WhoMovesTest, TheSameCommandGoesOnAtAnyRate) {
  const auto first = Command(1, "migrate", "--from sh --fraction 1 --to hk --rate 10/s", {"sh"});
  const auto again = Command(2, "migrate", "--from sh --fraction 1 --to hk --rate 99/s", {"sh"});
  EXPECT_EQ(Both(first, again), "");
}

TEST(WhoMovesTest, WhoEndedOrFellSilentIsNoRival) {
  auto first = Command(1, "migrate", "--from sh --fraction 1 --to hk", {"sh"});
  const auto second = Command(2, "migrate", "--from sh --fraction 1 --to ca", {"sh"});
  ASSERT_NE(Both(first, second), "");
  EXPECT_FALSE(FellSilent(first, kNow + kSilentMsMax));
  EXPECT_TRUE(FellSilent(first, kNow + kSilentMsMax + 1));
  first.changed_at_ms = kNow - kSilentMsMax - 1;
  EXPECT_EQ(Both(first, second), "") << "it died";
  first.changed_at_ms = kNow;
  first.state = JournalState::kStopped;
  EXPECT_EQ(Both(first, second), "");
  EXPECT_FALSE(FellSilent(first, kNow + kSilentMsMax + 1)) << "it said how it ended";
}

TEST(WhoMovesTest, WhoResolvedAConflictIsKnown) {
  auto done = Command(1, kResolveKind, "0123 --keep old");
  done.state = JournalState::kDone;
  auto late = Command(2, kResolveKind, "0123 --keep new");
  EXPECT_EQ(FindResolver({done, late}, "0123"), done);
  EXPECT_EQ(FindResolver({done, late}, "0123", done.id), late) << "it may have, and then died";
  late.state = JournalState::kFailed;
  EXPECT_EQ(FindResolver({done, late}, "0123", done.id), std::nullopt);
  EXPECT_EQ(FindResolver({done, Command(3, "drain", "sh --to hk", {"sh"})}, ""), std::nullopt);
}

TEST(WhoMovesTest, WhoSentAUserIsKnownByNameOrByRegion) {
  auto by_name = Command(1, "migrate", "carol --to hk --rate 1/s");
  by_name.state = JournalState::kFailed;  // she did not arrive in time
  const auto drain = Command(2, "drain", "sh --to ca, hk", {"sh"});
  EXPECT_EQ(FindMoverOf({by_name}, "carol", "hk", kNow), by_name);
  EXPECT_EQ(FindMoverOf({by_name, drain}, "carol", "hk", kNow), drain) << "the last one";
  EXPECT_EQ(FindMoverOf({by_name}, "caro", "hk", kNow), std::nullopt);
  EXPECT_EQ(FindMoverOf({by_name, drain}, "carol", "sh", kNow), std::nullopt);
  EXPECT_EQ(FindMoverOf({drain}, "carol", "hk", kNow + kSilentMsMax + 1), std::nullopt);
  by_name.state = JournalState::kDone;
  EXPECT_EQ(FindMoverOf({by_name}, "carol", "hk", kNow), std::nullopt) << "she had arrived";
  const auto home = Command(3, "failback", "hk", {"ca"});
  EXPECT_EQ(FindMoverOf({by_name, home}, "carol", "hk", kNow), home);
}

}  // namespace
}  // namespace homeport::cli
