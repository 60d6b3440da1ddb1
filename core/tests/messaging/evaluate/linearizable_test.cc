#include "core/tests/messaging/linearizable.h"

#include <gtest/gtest.h>

#include <numeric>
#include <random>

namespace homeport::core {
namespace {

// A register that is written and read.
struct Access {
  uint64_t called_at = 0;
  uint64_t answered_at = kNoAnswer;
  bool writes = false;
  int value = 0;
};
std::optional<int> Step(int state, const Access& access) {
  if (access.writes) return access.value;
  if (access.value != state) return std::nullopt;
  return state;
}

TEST(LinearizableTest, AReadSeesTheWriteBeforeIt) {
  EXPECT_TRUE(IsLinearizable(std::vector<Access>{{1, 2, true, 7}, {3, 4, false, 7}}, 0, Step));
  EXPECT_FALSE(IsLinearizable(std::vector<Access>{{1, 2, true, 7}, {3, 4, false, 0}}, 0, Step));
}

TEST(LinearizableTest, WhatOverlapsMayHaveComeInEitherOrder) {
  EXPECT_TRUE(IsLinearizable(std::vector<Access>{{1, 4, true, 7}, {2, 3, false, 7}}, 0, Step));
  EXPECT_TRUE(IsLinearizable(std::vector<Access>{{1, 4, true, 7}, {2, 3, false, 0}}, 0, Step));
}

TEST(LinearizableTest, WhatWasSeenOnceDoesNotGoAway) {
  const std::vector<Access> back = {{1, 10, true, 7}, {2, 3, false, 7}, {4, 5, false, 0}};
  EXPECT_FALSE(IsLinearizable(back, 0, Step));
}

TEST(LinearizableTest, WhatHasNoAnswerMayHaveHappenedOrNot) {
  const std::vector<Access> seen = {{1, kNoAnswer, true, 7}, {2, 3, false, 0}, {4, 5, false, 7}};
  EXPECT_TRUE(IsLinearizable(seen, 0, Step));
  EXPECT_TRUE(IsLinearizable(std::vector<Access>{{1, kNoAnswer, true, 7}}, 0, Step));
  const std::vector<Access> early = {{1, 2, false, 7}, {3, kNoAnswer, true, 7}};
  EXPECT_FALSE(IsLinearizable(early, 0, Step));
}

// All orders of all subsets that hold every answered operation, one after the other.
bool IsLinearizableByForce(const std::vector<Access>& history) {
  for (unsigned subset = 0; subset < 1u << history.size(); ++subset) {
    std::vector<size_t> order;
    bool has_all = true;
    for (size_t i = 0; i < history.size(); ++i) {
      if ((subset >> i & 1) != 0) {
        order.push_back(i);
      } else if (history[i].answered_at != kNoAnswer) {
        has_all = false;
      }
    }
    if (!has_all) continue;
    do {
      std::optional<int> state = 0;
      for (size_t i = 0; i < order.size() && state.has_value(); ++i) {
        for (size_t later = i + 1; later < order.size(); ++later) {
          if (history[order[later]].answered_at < history[order[i]].called_at) state.reset();
        }
        if (state.has_value()) state = Step(*state, history[order[i]]);
      }
      if (state.has_value()) return true;
    } while (std::next_permutation(order.begin(), order.end()));
  }
  return false;
}

TEST(LinearizableTest, SaysTheSameAsTryingAllOrders) {
  std::mt19937_64 random(1);
  int linearizable = 0;
  constexpr int kHistories = 4000;
  for (int n = 0; n < kHistories; ++n) {
    std::vector<Access> history(1 + random() % 5);
    std::vector<uint64_t> times(2 * history.size());
    std::iota(times.begin(), times.end(), 1);
    std::shuffle(times.begin(), times.end(), random);
    for (size_t i = 0; i < history.size(); ++i) {
      const auto [called, answered] = std::minmax(times[2 * i], times[2 * i + 1]);
      history[i] = {called, random() % 5 == 0 ? kNoAnswer : answered, random() % 2 == 0,
                    static_cast<int>(random() % 3)};
    }
    const bool by_force = IsLinearizableByForce(history);
    ASSERT_EQ(IsLinearizable(history, 0, Step), by_force) << "history " << n;
    if (by_force) ++linearizable;
  }
  EXPECT_GT(linearizable, kHistories / 10);
  EXPECT_LT(linearizable, kHistories * 9 / 10);
}

}  // namespace
}  // namespace homeport::core
