#include "daemon/tail/trimmed_tail.h"

#include <gtest/gtest.h>

#include <string>

namespace homeport::router {
namespace {

using core::Status;

TEST(RestateProgressTest, AppendsEachEntryOnceWhereverItFails) {
  for (int fails_from = 0; fails_from < 8; ++fails_from) {
    RestateProgress progress;
    std::string appended;
    int room = fails_from;
    const auto say = [&](size_t shard, core::Restated part) -> Status {
      const auto append = progress.Resuming([&](const std::string& entry) {
        if (room-- <= 0) return Status::Unavailable("no room");
        appended += entry;
        return Status();
      });
      const std::string name = std::to_string(shard) + (part == core::Restated::kRows ? "r" : "m");
      RETURN_IF_ERROR(append(name + "1 "));
      return append(name + "2 ");
    };
    for (int i = 0; i < 3; ++i) EXPECT_FALSE(progress.GoOn(2, say).ok());
    room = 100;
    EXPECT_TRUE(progress.GoOn(2, say).ok());
    ASSERT_EQ(appended, "0r1 0r2 1r1 1r2 0m1 0m2 1m1 1m2 ");
  }
}

}  // namespace
}  // namespace homeport::router
