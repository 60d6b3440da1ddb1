#include "core/messaging/query/clock_history.h"

#include <gtest/gtest.h>

#include <chrono>
#include <random>
#include <vector>

namespace homeport::core {
namespace {

using std::chrono::days;
using std::chrono::hours;

constexpr WallMs kEpoch = days(20'000);

// Runs for `length` with a clock that is `error` ahead, and writes once an hour.
void RunWithError(ClockHistory* history, WallMs length, WallMs error) {
  for (WallMs ran(0); ran < length; ran += hours(1)) {
    history->Advance(hours(1));
    history->Observe(kEpoch + history->running() + error);
  }
}

TEST(ClockHistoryTest, FollowsACorrectClock) {
  ClockHistory history;
  RunWithError(&history, days(40), WallMs(0));
  EXPECT_EQ(history.Cutoff(days(30)), kEpoch + days(10));
}

TEST(ClockHistoryTest, BelievesAJumpForwardOnlyAfterAWholePeriod) {
  ClockHistory history;
  RunWithError(&history, days(40), WallMs(0));
  RunWithError(&history, days(29), days(100));
  EXPECT_EQ(history.Cutoff(days(30)), kEpoch + days(39));
  RunWithError(&history, days(2), days(100));
  EXPECT_EQ(history.Cutoff(days(30)), kEpoch + days(141));
}

TEST(ClockHistoryTest, KeepsRowsThatWereWrittenWhileTheClockWasBehind) {
  ClockHistory history;
  RunWithError(&history, days(40), WallMs(0));
  RunWithError(&history, hours(1), -days(100));
  const WallMs written_at = kEpoch + history.running() - days(100);
  RunWithError(&history, days(29), WallMs(0));
  EXPECT_LT(history.Cutoff(days(30)), written_at);
}

TEST(ClockHistoryTest, NeverCallsATimestampOldBeforeItsPeriodHasPassed) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    std::mt19937_64 random(seed);
    const auto below = [&](int64_t limit) { return static_cast<int64_t>(random() % limit); };
    ClockHistory history;
    std::vector<std::pair<WallMs, WallMs>> written;  // The running time and the timestamp.
    WallMs error(0);
    for (int step = 0; step < 400; ++step) {
      history.Advance(hours(below(5)));
      // Mostly small steps forward, so that spans accumulate and are merged.
      error += below(150) == 0 ? hours(below(2000) - 1000) : hours(below(3));
      written.emplace_back(history.running(), kEpoch + history.running() + error);
      history.Observe(written.back().second);
      history = ClockHistory::Decode(history.Encode()).value_or(ClockHistory(days(99'999)));
      const WallMs period = hours(1 + below(500));
      for (const auto& [at, timestamp] : written) {
        if (history.running() - at >= period) continue;
        ASSERT_LT(history.Cutoff(period), timestamp) << "seed " << seed << ", step " << step;
      }
    }
    EXPECT_LT(history.Encode().size(), 2000u);
  }
}

TEST(ClockHistoryTest, RefusesOtherBytes) {
  EXPECT_FALSE(ClockHistory::Decode("").has_value());
  EXPECT_FALSE(ClockHistory::Decode("not a history at all....").has_value());
}

}  // namespace
}  // namespace homeport::core
