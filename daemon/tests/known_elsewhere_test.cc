#include "daemon/region/known_elsewhere.h"

#include <gtest/gtest.h>

namespace homeport::router {
namespace {

using core::Incarnation;
using core::Seq;
using core::ShardId;

const Incarnation kSelf(1);

RegionReport ReportOf(const std::string& region, uint16_t shard, uint64_t applied) {
  RegionReport report;
  report.region = region;
  report.streams.emplace_back().stream = {kSelf, ShardId(shard)};
  report.streams.back().applied = applied;
  report.streams.emplace_back().stream = {Incarnation(2), ShardId(shard)};
  report.streams.back().applied = 1'000'000;  // its own
  return report;
}

replicator::RegionStatus Own(uint64_t committed, bool is_open = true) {
  replicator::RegionStatus status;
  for (uint16_t shard = 0; shard < 2; ++shard) {
    replicator::ShardStatus& one = status.shards.emplace_back();
    one.shard = ShardId(shard);
    one.writer.committed = Seq(committed);
    if (is_open) one.open = Seq(committed);
  }
  return status;
}

TEST(KnownElsewhereTest, WhoHasAllThatTheOthersHaveGoesOn) {
  KnownElsewhere known(kSelf, "sh");
  EXPECT_FALSE(known.IsDue());
  known.Take(ReportOf("hk", 0, 100));
  known.Take(ReportOf("ca", 1, 99));
  EXPECT_TRUE(known.IsDue());
  EXPECT_TRUE(known.Check(Own(100)).ok());
  EXPECT_FALSE(known.IsDue()) << "each is compared once";
}

TEST(KnownElsewhereTest, WhoHasLessThanAnyOtherIsAnOldCopy) {
  KnownElsewhere known(kSelf, "sh");
  known.Take(ReportOf("hk", 1, 101));
  known.Take(ReportOf("ca", 1, 90));
  const core::Status found = known.Check(Own(100));
  EXPECT_EQ(found.code(), core::Code::kFenced);
  EXPECT_NE(found.message().find("region hk has entries up to 101 of shard 1"), std::string::npos)
      << found;
}

TEST(KnownElsewhereTest, AShardIsComparedOnceItsWriterIsOpen) {
  KnownElsewhere known(kSelf, "sh");
  known.Take(ReportOf("hk", 0, 100));
  EXPECT_TRUE(known.Check(Own(0, false)).ok()) << "it has not read its replicas yet";
  EXPECT_TRUE(known.IsDue());
  EXPECT_FALSE(known.Check(Own(99)).ok());
}

// However much it has written since: what stood in those places before is in other regions.
TEST(KnownElsewhereTest, EntriesOfAnotherWriterBehindTheOwnBeginningTellOfAnOldCopy) {
  constexpr uint64_t kOwnEpoch = 9;
  replicator::RegionStatus own = Own(100);
  own.shards[1].writer.epoch = core::WriterEpoch(kOwnEpoch);
  own.shards[1].writer.committed = Seq(300);
  struct Case {
    uint64_t received, epoch, by_others;
    bool is_old;
  };
  for (const Case& one :
       {Case{99, 7, 0, false}, Case{100, 7, 0, true}, Case{200, kOwnEpoch, 99, false},
        Case{200, kOwnEpoch, 100, true}, Case{200, kOwnEpoch, 0, false}, Case{200, 0, 0, false}}) {
    RegionReport report = ReportOf("hk", 1, 0);
    report.streams[0].received = one.received;
    report.streams[0].received_epoch = one.epoch;
    report.streams[0].received_by_others = one.by_others;
    KnownElsewhere known(kSelf, "sh");
    known.Take(report);
    EXPECT_EQ(known.Check(own).ok(), !one.is_old) << one.received << " by " << one.epoch;
  }
}

TEST(KnownElsewhereTest, WhoWasTakenOverMustNotGoOn) {
  RegionReport report = ReportOf("hk", 0, 1);
  core::Takeover takeover;
  takeover.number = 1;
  takeover.dead = {kSelf};
  takeover.heir = Incarnation(2);
  ASSERT_TRUE(report.takeovers.Learn(takeover).ok());
  KnownElsewhere known(kSelf, "sh");
  known.Take(report);
  EXPECT_EQ(known.Check(Own(0, false)).code(), core::Code::kFenced);
}

}  // namespace
}  // namespace homeport::router
