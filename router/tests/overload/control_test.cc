// The targets of docs/internals/overload.md, in simulated time.
#include <gtest/gtest.h>

#include "router/tests/overload/model_server.h"

namespace homeport::router {
namespace {

class OverloadControlTest : public testing::TestWithParam<uint64_t> {
 protected:
  std::vector<Outcome> Settled(const std::vector<Demand>& demands) {
    server_.Run(3000, demands);
    server_.queued_max = 0;
    return server_.Run(3000, demands);
  }
  ModelServer server_{GetParam()};
};
INSTANTIATE_TEST_SUITE_P(Seeds, OverloadControlTest, testing::Values(1, 2));

TEST_P(OverloadControlTest, RefusesNothingBelowCapacityEvenAfterAStall) {
  EXPECT_LE(Settled({{0.7}})[0].P99(), 5);
  server_.is_stalled = true;
  EXPECT_EQ(server_.Run(400, {{0.7}})[0].refused, 0);
  server_.is_stalled = false;
  EXPECT_EQ(server_.Run(3000, {{0.7}})[0].refused, 0);
}

TEST_P(OverloadControlTest, OnlyDelaysADeepPipeline) {
  const Outcome outcome = server_.Run(6000, {{.load = 100, .in_flight_max = 7000}})[0];
  EXPECT_EQ(outcome.refused, 0);
  EXPECT_GT(outcome.latencies_ms.size(), 29'000U);
}

TEST_P(OverloadControlTest, KeepsGoodputLatencyAndMemory) {
  for (const double load : {2, 5, 10}) {
    Outcome outcome = Settled({{load}})[0];
    EXPECT_GE(outcome.goodput, 0.9) << load;
    EXPECT_LE(outcome.P99(), 100) << load;
    EXPECT_LT(server_.queued_max, 1000U) << load;
  }
}

TEST_P(OverloadControlTest, GoodputCollapsesWithoutTheControl) {
  server_.has_control = false;
  EXPECT_LT(Settled({{2}})[0].goodput, 0.1);
}

TEST_P(OverloadControlTest, ClientsThatIgnoreTheLevelCostOnlyTheirRefusals) {
  Outcome outcome = Settled({{.load = 10, .refuses_early = false}})[0];
  EXPECT_GE(outcome.goodput, 0.75);
  EXPECT_LE(outcome.P99(), 150);
}

TEST_P(OverloadControlTest, ShedsTheLowerClassesFirst) {
  const auto outcomes = Settled({{0.29, RequestClass::kSync}, {5}, {1, RequestClass::kBulk}});
  EXPECT_LE(outcomes[0].refused, 0.001 * outcomes[0].offered);
  EXPECT_GE(outcomes[1].goodput, 0.6);
  EXPECT_EQ(outcomes[2].goodput, 0);
}

TEST_P(OverloadControlTest, OneUsersFloodCostsTheOthersLittle) {
  const auto outcomes = Settled({{0.9}, {.load = 10, .users = 1}});
  EXPECT_GE(outcomes[0].goodput, 0.95 * 0.9);
  EXPECT_GT(outcomes[1].goodput, 0);
}

TEST_P(OverloadControlTest, EveryUserGetsATurn) {
  Settled({{5}});
  const Outcome one_user = server_.Run(11'000, {{5}, {.load = 0.002, .users = 1}})[1];
  EXPECT_NEAR(one_user.refused / one_user.offered, 0.8, 0.15);
}

TEST_P(OverloadControlTest, SlowDisksDoNotCloseTheCommandWindow) {
  server_.commit_time = std::chrono::milliseconds(60);
  Settled({{3}});
  EXPECT_GE(Settled({{3}})[0].goodput, 0.9);
}

TEST_P(OverloadControlTest, ErraticCommitsDoNotKeepItSheddingAtHalfLoad) {
  for (const int pause_ms : {40, 60, 90, 110, 170}) {
    server_.commit_pause = std::chrono::milliseconds(pause_ms);
    EXPECT_GE(Settled({{3}})[0].goodput, 0.6) << pause_ms;
    server_.Run(5000, {{0.5}});
    EXPECT_EQ(server_.Run(1000, {{0.5}})[0].refused, 0) << pause_ms;
  }
}

TEST_P(OverloadControlTest, LatencyFallsAgainWhenCommitsBecomeSteady) {
  server_.commit_pause = std::chrono::milliseconds(110);
  Settled({{3}});
  server_.commit_pause = {};
  server_.Run(3000, {{3}});
  EXPECT_LE(Settled({{3}})[0].P99(), 100);
}

TEST_P(OverloadControlTest, RefusalsEndSoonAfterTheLoad) {
  Settled({{10, RequestClass::kSync}});
  server_.Run(3000, {{0.7, RequestClass::kBulk}});
  EXPECT_EQ(server_.Run(1000, {{0.7, RequestClass::kBulk}})[0].refused, 0);
  EXPECT_FALSE(server_.queue.is_shedding());
}

}  // namespace
}  // namespace homeport::router
