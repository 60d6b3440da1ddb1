#include "cli/migrate/moving.h"

#include <gtest/gtest.h>

#include <csignal>

#include "router/tests/fake_cluster.h"

namespace homeport::cli {
namespace {

TEST(MoverTest, WhoInterruptsItWaitsForNoMoreLooks) {
  router::FakeCluster cluster;
  const auto client = cluster.Connect(router::kSh);
  Journal journal(client.get(), "drain", "sh --to hk");
  Mover mover("drain", {}, client.get(), &journal);
  int looks = 0;
  mover.EndWhen([&] {
    ++looks;
    return std::string();
  });
  EXPECT_TRUE(mover.Move({}));
  EXPECT_EQ(looks, 1);
  std::raise(SIGINT);
  EXPECT_FALSE(mover.Move({}));
  EXPECT_EQ(looks, 1);
}

TEST(MoverTest, WhoInterruptsItWaitsForNoMoreAnswers) {
  router::FakeCluster cluster;
  const auto client = cluster.Connect(router::kSh);
  Journal journal(client.get(), "drain", "sh --to hk");
  Mover mover("drain", {}, client.get(), &journal);
  int asked = 0;
  const auto ask = [&]() -> Result<bool> {
    if (++asked == 3) std::raise(SIGINT);
    return Status::Unavailable("silence");
  };
  EXPECT_FALSE(mover.AskPatiently(std::chrono::hours(1), ask).ok());
  EXPECT_EQ(asked, 3);
}

}  // namespace
}  // namespace homeport::cli
