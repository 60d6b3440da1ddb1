#include "daemon/health/region_problems.h"

#include <gtest/gtest.h>

#include "core/io/clock.h"
#include "daemon/health/pulse.h"

namespace homeport::router {
namespace {

TEST(RegionProblemsTest, AClockFaultIsAProblemThatStopsNoWrites) {
  replicator::RegionStatus status;
  EXPECT_TRUE(ProblemsOf(status, {}).empty());
  status.clock_fault = "the clock jumped";
  const auto problems = ProblemsOf(status, {});
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_FALSE(StopsWrites(problems));
  EXPECT_TRUE(ReadinessOf(true, status, problems).ok);
}

TEST(RegionProblemsTest, ListsEachCauseOnceAndReadinessNamesTheFirst) {
  replicator::RegionStatus status;
  status.shards.resize(2);
  for (replicator::ShardStatus& shard : status.shards) shard.stall = replicator::WriteStall{};
  status.streams.emplace_back().store_error = "I/O error";
  const auto problems = ProblemsOf(status, {{}, core::Status::Unavailable("no lease"), true});
  std::string causes;
  for (const RegionReport::Problem& problem : problems) causes += problem.cause + " ";
  EXPECT_EQ(causes, "store_failing relay_log_full no_quorum lease_lost ");
  const core::Health health = ReadinessOf(true, status, problems);
  EXPECT_FALSE(health.ok);
  EXPECT_EQ(health.text, "no writes: store_failing: the row store refuses writes: I/O error");
}

TEST(RegionProblemsTest, ARegionWhoseLoopIsStuckIsNotReady) {
  Pulse pulse;
  pulse.Tell({});
  pulse.Turned(core::SteadyNow() - std::chrono::seconds(6));
  EXPECT_FALSE(pulse.Ready().ok);
  EXPECT_TRUE(pulse.Ready().text.starts_with("no writes: loop_stuck: ")) << pulse.Ready().text;
  pulse.Turned(core::SteadyNow());
  EXPECT_TRUE(pulse.Ready().ok);
}

}  // namespace
}  // namespace homeport::router
