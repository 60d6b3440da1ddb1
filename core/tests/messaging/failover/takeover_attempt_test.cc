#include "core/messaging/failover/takeover_attempt.h"

#include <gtest/gtest.h>

namespace homeport::core {
namespace {

constexpr Incarnation kSh{1};
constexpr Incarnation kHk{2};
constexpr Incarnation kCa{3};
constexpr StreamId kFirst{kSh, ShardId(0)};
constexpr StreamId kSecond{kSh, ShardId(1)};

TakeoverState Filling() {
  TakeoverState state;
  EXPECT_TRUE(state.committed.Learn({1, {kCa}, kHk, {{{kCa, ShardId(0)}, Seq(4)}}}).ok());
  state.attempt = TakeoverAttempt{7, {kSh}, kHk, true, {{kFirst, Seq(9)}, {kSecond, Seq(0)}}};
  return state;
}

TEST(TakeoverAttemptTest, TheHighestAnswerIsTheCut) {
  const std::vector<Cut> one = {{kFirst, Seq(5)}, {kSecond, Seq(8)}};
  const std::vector<Cut> other = {{kFirst, Seq(6)}, {kSecond, Seq(7)}};
  EXPECT_EQ(HighestOf({one, other}), (std::vector<Cut>{{kFirst, Seq(6)}, {kSecond, Seq(8)}}));
  EXPECT_TRUE(HighestOf({}).empty());
}

TEST(TakeoverAttemptTest, BecomesTheNextTakeover) {
  const TakeoverState state = Filling();
  const Takeover takeover = TakeoverOf(*state.attempt, state.committed);
  EXPECT_EQ(takeover.number, 2u);
  EXPECT_TRUE(takeover.Kills(kSh));
  EXPECT_EQ(takeover.CutOf(kFirst), Seq(9));
  Takeovers next = state.committed;
  EXPECT_TRUE(next.Learn(takeover).ok());
}

TEST(TakeoverAttemptTest, StatesComeBackFromTheirBytes) {
  for (const TakeoverState& state : {TakeoverState(), Filling()}) {
    const std::string bytes = EncodeTakeoverState(state);
    EXPECT_EQ(DecodeTakeoverState(bytes), state);
    for (size_t size = 0; size < bytes.size(); size += 8) {
      EXPECT_FALSE(DecodeTakeoverState(bytes.substr(0, size)).has_value()) << size;
    }
  }
  const TakeoverAttempt attempt = *Filling().attempt;
  EXPECT_EQ(DecodeTakeoverAttempt(EncodeTakeoverAttempt(attempt)), attempt);
}

TEST(TakeoverAttemptTest, RefusesPartsOutOfOrder) {
  TakeoverAttempt attempt = *Filling().attempt;
  std::swap(attempt.cuts[0], attempt.cuts[1]);
  EXPECT_FALSE(DecodeTakeoverAttempt(EncodeTakeoverAttempt(attempt)).has_value());
}

}  // namespace
}  // namespace homeport::core
