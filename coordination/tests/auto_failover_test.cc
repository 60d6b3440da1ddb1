#include "coordination/registry/auto_failover.h"

#include <gtest/gtest.h>

namespace homeport::coordination {
namespace {

using core::Incarnation;
using core::Instant;
using std::chrono::seconds;

constexpr core::Duration kAfter = seconds(30);
const Incarnation kSh(1), kHk(2), kCa(3);

std::vector<IncarnationRecord> Configured() {
  return {{kSh, "sh", IncarnationState::kLive, {}},
          {kHk, "hk", IncarnationState::kLive, {}},
          {kCa, "ca", IncarnationState::kLive, {}}};
}
RowMap Leases(const std::vector<Incarnation>& holding) {
  RowMap rows;
  for (const Incarnation one : holding) {
    const std::string key = LeaseKey(one);
    rows[key] = {key, "", Revision(1), Token(1), LeaseId(1)};
  }
  return rows;
}
Instant At(int s) {
  return Instant(seconds(s));
}

TEST(AutoFailoverTest, TheLowestThatHoldsItsLeaseGivesUpTheOneThatDoesNot) {
  AutoFailover hk(kHk, Configured(), kAfter);
  AutoFailover ca(kCa, Configured(), kAfter);
  for (AutoFailover* one : {&hk, &ca}) {
    EXPECT_EQ(one->Look(At(0), Leases({kSh, kHk, kCa})), std::nullopt);
    EXPECT_EQ(one->NextDeadline(), std::nullopt);
    EXPECT_EQ(one->Look(At(10), Leases({kHk, kCa})), std::nullopt);
  }
  EXPECT_EQ(hk.NextDeadline(), At(40));
  EXPECT_EQ(hk.Look(At(39), Leases({kHk, kCa})), std::nullopt);
  EXPECT_EQ(hk.Look(At(40), Leases({kHk, kCa})), kSh);
  EXPECT_EQ(hk.Look(At(41), Leases({kHk, kCa})), std::nullopt) << "once";
  EXPECT_EQ(ca.Look(At(80), Leases({kHk, kCa})), std::nullopt);
}

TEST(AutoFailoverTest, WhoComesBackIsCountedAnew) {
  AutoFailover hk(kHk, Configured(), kAfter);
  hk.Look(At(0), Leases({kSh, kHk, kCa}));
  hk.Look(At(1), Leases({kHk, kCa}));
  hk.Look(At(30), Leases({kSh, kHk, kCa}));
  EXPECT_EQ(hk.Look(At(31), Leases({kHk, kCa})), std::nullopt);
  EXPECT_EQ(hk.Look(At(60), Leases({kHk, kCa})), std::nullopt);
  EXPECT_EQ(hk.Look(At(61), Leases({kHk, kCa})), kSh);
}

TEST(AutoFailoverTest, WhoIsDrainedOrBlockedIsNoHeir) {
  AutoFailover hk(kHk, Configured(), kAfter);
  AutoFailover ca(kCa, Configured(), kAfter);
  for (AutoFailover* one : {&hk, &ca}) {
    one->Look(At(0), Leases({kSh, kHk, kCa}), {kHk});
    one->Look(At(1), Leases({kHk, kCa}), {kHk});
  }
  EXPECT_EQ(hk.Look(At(100), Leases({kHk, kCa}), {kHk}), std::nullopt);
  EXPECT_EQ(ca.Look(At(100), Leases({kHk, kCa}), {kHk}), kSh);
  EXPECT_EQ(ca.Look(At(200), Leases({kHk, kCa}), {kHk, kCa}), std::nullopt) << "nobody is left";
}

TEST(AutoFailoverTest, WhoIsDrainedOrBlockedIsLeftToAnOperator) {
  AutoFailover hk(kHk, Configured(), kAfter);
  hk.Look(At(0), Leases({kSh, kHk, kCa}), {kSh});
  EXPECT_EQ(hk.Look(At(1), Leases({kHk, kCa}), {kSh}), std::nullopt);
  EXPECT_EQ(hk.Look(At(100), Leases({kHk, kCa}), {kSh}), std::nullopt);
  EXPECT_EQ(hk.Look(At(101), Leases({kHk, kCa})), std::nullopt) << "counted from here";
  EXPECT_EQ(hk.Look(At(131), Leases({kHk, kCa})), kSh);
}

TEST(AutoFailoverTest, TwoAtOnceAreLeftToAnOperator) {
  AutoFailover ca(kCa, Configured(), kAfter);
  ca.Look(At(0), Leases({kSh, kHk, kCa}));
  ca.Look(At(1), Leases({kCa}));
  EXPECT_EQ(ca.Look(At(100), Leases({kCa})), std::nullopt);
  EXPECT_EQ(ca.Look(At(101), Leases({})), std::nullopt) << "the store was away";
}

TEST(AutoFailoverTest, WhoNeverHeldALeaseIsNotGivenUp) {
  AutoFailover sh(kSh, Configured(), kAfter);
  sh.Look(At(0), Leases({kSh, kHk}));
  EXPECT_EQ(sh.Look(At(100), Leases({kSh, kHk})), std::nullopt);
  EXPECT_EQ(sh.NextDeadline(), std::nullopt);
}

}  // namespace
}  // namespace homeport::coordination
