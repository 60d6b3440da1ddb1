#include "replicator/trim/clock_guard.h"

#include <gtest/gtest.h>

#include <chrono>

#include "core/store/memory_store.h"

namespace homeport::replicator {
namespace {

class ClockGuardTest : public testing::Test {
 protected:
  static constexpr core::Incarnation kSelf{1};
  static constexpr core::Incarnation kOther{2};

  void Pass(std::chrono::seconds time) {
    now_ += time;
    wall_ += time;
    guard_->SeeClock(now_, wall_);
  }
  void Restart() { guard_ = std::make_unique<ClockGuard>(kSelf, 1, &store_); }

  core::MemoryStore store_;
  std::unique_ptr<ClockGuard> guard_ = std::make_unique<ClockGuard>(kSelf, 1, &store_);
  core::Instant now_;
  core::WallMs wall_ = std::chrono::days(20'000);
};

TEST_F(ClockGuardTest, ReportsAJumpOnceAndForgetsItLater) {
  Pass(std::chrono::seconds(1));
  Pass(std::chrono::days(31));
  EXPECT_EQ(guard_->fault(), "");
  wall_ += std::chrono::days(40);
  Pass(std::chrono::seconds(1));
  EXPECT_EQ(guard_->TakeNewFault(), "the clock jumped forward by 40 days");
  EXPECT_EQ(guard_->TakeNewFault(), std::nullopt);
  EXPECT_EQ(guard_->DelayOf(std::chrono::days(30)), std::chrono::days(40));
  Pass(std::chrono::hours(2));
  EXPECT_EQ(guard_->fault(), "");
}

TEST_F(ClockGuardTest, NoticesAJumpAcrossARestart) {
  Pass(std::chrono::seconds(1));
  Pass(std::chrono::days(31));
  const core::WallMs written_at = wall_;
  Restart();
  wall_ += std::chrono::days(40);
  Pass(std::chrono::seconds(1));
  EXPECT_NE(guard_->fault().find("40 days later than in the last run"), std::string::npos);
  EXPECT_LT(guard_->history().Cutoff(std::chrono::days(30)), written_at);
}

TEST_F(ClockGuardTest, FindsNoFaultWhenAYoungRegionRestarts) {
  Pass(std::chrono::seconds(1));
  Restart();
  Pass(std::chrono::seconds(5));
  EXPECT_EQ(guard_->fault(), "");
}

TEST_F(ClockGuardTest, TakesALateEntryForNoFaultButOneFromTheFuture) {
  Pass(std::chrono::seconds(1));
  guard_->SeeEntry(now_, kOther, wall_ - std::chrono::hours(5));
  EXPECT_EQ(guard_->fault(), "");
  guard_->SeeEntry(now_, kOther, wall_ + std::chrono::hours(5));
  EXPECT_EQ(guard_->fault(), "the clock of incarnation 2 is 5 hours ahead of this region's");
}

}  // namespace
}  // namespace homeport::replicator
