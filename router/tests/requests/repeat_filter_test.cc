#include "router/requests/repeat_filter.h"

#include <gtest/gtest.h>

namespace homeport::router {
namespace {

constexpr RequestOrigin Request(uint64_t number, uint64_t peer = 1) {
  return {ClientPeer(peer), number};
}

TEST(RepeatFilterTest, ARequestIsRepeatedWhileItWaits) {
  RepeatFilter filter(2, "secret");
  filter.Wait(Request(7));
  EXPECT_TRUE(filter.IsRepeated(Request(7)));
  EXPECT_FALSE(filter.IsRepeated(Request(7, 2))) << "another connection's";
  filter.StopWaiting(Request(7));
  EXPECT_FALSE(filter.IsRepeated(Request(7)));
}

TEST(RepeatFilterTest, OnlyTheLatestAnswersAreRemembered) {
  RepeatFilter filter(2, "secret");
  for (uint64_t number = 1; number <= 3; ++number) filter.RememberAnswered(Request(number));
  EXPECT_FALSE(filter.IsRepeated(Request(1)));
  EXPECT_TRUE(filter.IsRepeated(Request(2)));
  filter.Forget(Request(3));
  EXPECT_FALSE(filter.IsRepeated(Request(3))) << "its answer was lost";
}

}  // namespace
}  // namespace homeport::router
