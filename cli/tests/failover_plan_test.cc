#include "cli/failover/failover_plan.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace homeport::cli {
namespace {

using core::Incarnation;
using core::ShardId;
using core::StreamId;
using router::RegionReport;

const Incarnation kSh(1);

RegionReport ReportOf(const std::string& region, std::vector<RegionReport::Stream> streams) {
  RegionReport report;
  report.region = region;
  report.streams = std::move(streams);
  return report;
}
RegionReport::Stream Stream(uint16_t shard, uint64_t applied, uint64_t committed,
                            int64_t heard_ms_ago = 5000, int64_t written_at_ms = 0) {
  RegionReport::Stream stream;
  stream.stream = StreamId(kSh, ShardId(shard));
  stream.applied = applied;
  stream.committed = committed;
  stream.heard_ms_ago = heard_ms_ago;
  stream.applied_written_at_ms = written_at_ms;
  return stream;
}
bool Says(const FailoverPlan& plan, const std::string& words) {
  return std::any_of(plan.remarks.begin(), plan.remarks.end(), [&](const std::string& remark) {
    return remark.find(words) != std::string::npos;
  });
}

class FailoverPlanTest : public testing::Test {
 protected:
  FailoverPlanTest() {
    DeadRegion sh;
    sh.incarnation = kSh;
    sh.name = "sh";
    sh.replicas = 3;
    facts_.dead = {sh};
    facts_.heir = "hk";
    facts_.users = {{ShardId(0), {"alice"}}, {ShardId(1), {"zoe", "bob"}}};
    facts_.now_ms = 100'000;
  }
  FailoverFacts facts_;
};

TEST_F(FailoverPlanTest, WhatTheHeirLacksAndAnotherHasIsNotMissing) {
  facts_.live = {ReportOf("hk", {Stream(0, 7, 7)}), ReportOf("ca", {Stream(0, 9, 9, 3000)})};
  const FailoverPlan plan = MakeFailoverPlan(facts_);
  ASSERT_EQ(plan.shards.size(), 1u);
  EXPECT_EQ(plan.shards[0].name, "sh/0");
  EXPECT_EQ(plan.shards[0].heir, 7u);
  EXPECT_EQ(plan.shards[0].highest, 9u);
  EXPECT_EQ(plan.shards[0].highest_at, "ca");
  EXPECT_EQ(plan.missing, 0u);
  EXPECT_TRUE(plan.users.empty());
  EXPECT_EQ(plan.silent_s, 3.0);
  EXPECT_TRUE(Says(plan, "no replica of sh responds"));
}

TEST_F(FailoverPlanTest, WhatNobodyAppliedIsMissingWithItsUsersAndItsTime) {
  facts_.live = {ReportOf("hk", {Stream(0, 7, 7), Stream(1, 4, 6, 5000, 93'000)}),
                 ReportOf("ca", {Stream(0, 7, 7), Stream(1, 3, 9, 5000, 92'000)})};
  const FailoverPlan plan = MakeFailoverPlan(facts_);
  EXPECT_EQ(plan.missing, 5u);
  EXPECT_EQ(plan.users, (std::vector<std::string>{"bob", "zoe"}));
  EXPECT_EQ(plan.seconds, 2.0) << "from the newest entry that is there to the last word";
  EXPECT_FALSE(plan.drains_first);
}

TEST_F(FailoverPlanTest, WhatItsReplicasHaveCounts) {
  facts_.live = {ReportOf("hk", {Stream(0, 7, 7)})};
  facts_.dead[0].committed[StreamId(kSh, ShardId(0))] = 12;
  facts_.dead[0].replicas_up = 2;
  facts_.dead[0].recoverable = true;
  const FailoverPlan plan = MakeFailoverPlan(facts_);
  EXPECT_EQ(plan.missing, 5u);
  EXPECT_TRUE(plan.drains_first);
  EXPECT_TRUE(Says(plan, "recovers all their entries"));
}

TEST_F(FailoverPlanTest, WhoMayBeAliveIsSaid) {
  facts_.live = {ReportOf("hk", {Stream(0, 7, 7)})};
  facts_.dead[0].answers = true;
  facts_.dead[0].accepts_writes = true;
  facts_.dead[0].holds_lease = true;
  const FailoverPlan plan = MakeFailoverPlan(facts_);
  EXPECT_TRUE(Says(plan, "sh RESPONDS and accepts writes"));
  EXPECT_TRUE(Says(plan, "region drain sh --to hk"));
  EXPECT_TRUE(Says(plan, "holds its lease"));
}

TEST_F(FailoverPlanTest, WhoNeedsABootstrapIsNotToBeDrained) {
  facts_.live = {ReportOf("hk", {Stream(0, 7, 7)})};
  facts_.dead[0].answers = true;
  facts_.dead[0].needs_bootstrap = true;
  const FailoverPlan plan = MakeFailoverPlan(facts_);
  EXPECT_FALSE(Says(plan, "region drain"));
  EXPECT_TRUE(Says(plan, "region rejoin sh"));
}

}  // namespace
}  // namespace homeport::cli
