#include "router/directory/parked_limit.h"
#include <gtest/gtest.h>
#include "core/tests/messaging/world.h"

namespace homeport::router {
namespace {

TEST(ParkedLimitTest, RefusesSendersUntilTheAccountHasTakenItsMessages) {
  core::World world(1, 1);
  const core::Uin sender = world.NewAccount(0, core::AccountKind::kUser, "sender");
  const core::Uin late = world.NewUinAt(0);
  ParkedLimit limit;
  core::Instant now;
  const auto check = [&] {
    world.Settle();
    return limit.Check(now += std::chrono::seconds(1), world.store(0), 1, late).code();
  };
  for (uint64_t id = 1; id < ParkedLimit::kRowsMax; ++id)
    world.Run(0, core::Send(sender, id, late, "x"));
  EXPECT_EQ(check(), core::Code::kOk);
  world.Run(0, core::Send(sender, ParkedLimit::kRowsMax, late, "x"));
  EXPECT_EQ(check(), core::Code::kOverloaded);
  world.Run(0, core::CreateAccount{late, core::AccountKind::kUser, "late"});
  EXPECT_EQ(check(), core::Code::kOk);
  EXPECT_EQ(world.Inbox(0, late).size(), ParkedLimit::kRowsMax);
}

}  // namespace

}  // namespace homeport::router
