#include "coordination/backends/etcd_members.h"

#include <gtest/gtest.h>

namespace homeport::coordination {
namespace {

using MemberList = std::vector<size_t>;
constexpr core::Instant kMembersStart = core::Instant() + std::chrono::hours(1);

TEST(EtcdMembersTest, NeverProbesASingleMember) {
  EtcdMembers members(1);
  EXPECT_TRUE(members.IsTrusted(kMembersStart, 0));
  EXPECT_EQ(members.TakeDueProbes(kMembersStart), MemberList());
  EXPECT_FALSE(members.NextDeadline().has_value());
}

TEST(EtcdMembersTest, ProbesOnlyTheCurrentMemberWhileItResponds) {
  EtcdMembers members(3);
  EXPECT_EQ(members.TakeDueProbes(kMembersStart), MemberList{0});
  members.ProbeEnded(kMembersStart, 0, true);
  EXPECT_TRUE(members.IsTrusted(kMembersStart, 0));
  EXPECT_EQ(members.NextDeadline(), kMembersStart + EtcdMembers::kTrustedFor);
  EXPECT_EQ(members.TakeDueProbes(kMembersStart + EtcdMembers::kTrustedFor), MemberList{0});
}

TEST(EtcdMembersTest, ReplacesAHangingMemberByTheFirstThatResponds) {
  EtcdMembers members(3);
  EXPECT_EQ(members.TakeDueProbes(kMembersStart), MemberList{0});
  const core::Instant later = kMembersStart + EtcdMembers::kProbeOthersAfter;
  EXPECT_EQ(members.NextDeadline(), later);
  EXPECT_EQ(members.TakeDueProbes(later), (MemberList{1, 2}));
  members.ProbeEnded(later, 2, true);
  members.ProbeEnded(later, 1, true);
  members.ProbeEnded(later, 0, false);
  EXPECT_EQ(members.current(), 2u);
}

TEST(EtcdMembersTest, PausesBeforeProbingAFailedMemberAgain) {
  EtcdMembers members(2);
  for (const size_t member : {0, 1}) {
    EXPECT_EQ(members.TakeDueProbes(kMembersStart), MemberList{member});
    members.ProbeEnded(kMembersStart, member, false);
  }
  EXPECT_EQ(members.TakeDueProbes(kMembersStart), MemberList());
  EXPECT_EQ(members.NextDeadline(), kMembersStart + EtcdMembers::kProbeAgainAfter);
}

}  // namespace
}  // namespace homeport::coordination
