#include "core/messaging/failover/gap_members.h"

#include <gtest/gtest.h>

#include "core/messaging/entries/draft.h"
#include "core/messaging/failover/tail_entry.h"
#include "core/messaging/model/keys.h"

namespace homeport::core {
namespace {

constexpr ShardId kShard{1};
const StreamId kStream(Incarnation(3), kShard);
const Stamp kStamp{{0, 0}, Version(4)};
const Uin kGroup(5);

TEST(GapMembersTest, WhoCameOrWentBehindTheGapWaitsForHisTurn) {
  GapMembers members(kStream);
  EXPECT_EQ(members.Pick(""), "");
  Draft first(WallMs(1000));
  first.Put(RecordKey(kShard, Uin(9), "table", "key"), kStamp, "value");
  EXPECT_EQ(members.Pick(first.Encode()), "");
  Draft restated(WallMs(5000));
  restated.DeleteAgain(MemberKey(kShard, kGroup, Uin(1)), kStamp, EncodeNumber(999));
  restated.DeleteAgain(MemberKey(kShard, kGroup, Uin(2)), kStamp, EncodeNumber(1001));
  restated.Put(MemberKey(kShard, kGroup, Uin(3)), kStamp, EncodeMember(999));
  restated.Put(MemberKey(kShard, kGroup, Uin(4)), kStamp, EncodeMember(1001));
  const auto picked = ReadTailEntry(kStream, 1, members.Pick(restated.Encode()).value());
  ASSERT_TRUE(picked.ok());
  std::vector<Uin> users;
  for (const TailRow& row : picked->news.at(kGroup).rows) {
    if (TableOf(row.key) == Table::kMember) users.push_back(UserOfMemberKey(row.key));
  }
  EXPECT_EQ(users, (std::vector{Uin(1), Uin(3)}));
}

TEST(GapMembersTest, EndsAtItsOwnMarkOrAtWhatIsNoEntry) {
  GapMembers members(kStream);
  EXPECT_EQ(members.Pick(EncodeMembersMark({Incarnation(2), kShard}, WallMs(1))), "");
  EXPECT_EQ(members.Pick(EncodeMembersMark(kStream, WallMs(1))), std::nullopt);
  EXPECT_EQ(members.Pick("no entry"), std::nullopt);
}

}  // namespace
}  // namespace homeport::core
