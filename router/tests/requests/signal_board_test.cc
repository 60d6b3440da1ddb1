#include "router/requests/signal_board.h"
#include <gtest/gtest.h>

namespace homeport::router {
namespace {

TEST(SignalBoardTest, TypingEndsUnlessItIsRepeated) {
  const core::Uin group(7);
  const core::Uin user(8);
  const auto at = [](int second) { return core::Instant(std::chrono::seconds(second)); };
  SignalBoard board;
  EXPECT_TRUE(board.SetTyping(at(0), group, user, true));
  EXPECT_FALSE(board.SetTyping(at(3), group, user, true));
  EXPECT_TRUE(board.Expire(at(8)).empty());
  EXPECT_EQ(board.TypistsIn(group), std::vector{user});
  EXPECT_EQ(board.Expire(at(9)), std::vector{group});
  board.SetTyping(at(9), group, user, true);
  EXPECT_TRUE(board.SetTyping(at(9), group, user, false));
  EXPECT_FALSE(board.NextDeadline());
}

}  // namespace

}  // namespace homeport::router
