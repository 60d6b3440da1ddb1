#include "router/gateway/acknowledgements.h"

#include <gtest/gtest.h>

#include <chrono>

#include "router/tests/three_regions.h"

namespace homeport::router {
namespace {

using core::Acknowledge;
using core::DeviceNumber;
using core::Stamp;
using core::Uin;
using core::Version;

constexpr Uin kBob{7};

Stamp Place(uint64_t version) {
  return {{}, Version(version)};
}
Acknowledge Brings(uint16_t device, uint64_t version, Uin user = kBob) {
  return {user, DeviceNumber(device), Place(version)};
}

// Told at 0 ms that device 1 of bob has nothing yet; 5 s must pass.
class AcknowledgementsTest : public testing::Test {
 protected:
  AcknowledgementsTest() { EXPECT_TRUE(all.Tell(At(0), Brings(1, 0))); }
  bool GetsMessageAndBrings(int64_t ms, uint16_t device, uint64_t version) {
    all.OnAwaited(kBob, Place(version));
    return all.Tell(At(ms), Brings(device, version));
  }

  Acknowledgements all{core::MessagingOptions(), 100};
};

TEST_F(AcknowledgementsTest, WhatASenderWaitsForIsToldAsSoonAsItMayBe) {
  EXPECT_TRUE(GetsMessageAndBrings(5000, 1, 1));
  EXPECT_FALSE(GetsMessageAndBrings(6000, 1, 2));
  EXPECT_FALSE(GetsMessageAndBrings(7000, 1, 3));
  EXPECT_EQ(all.NextDue(), At(10000));
  EXPECT_TRUE(all.TakeDue(At(9999)).empty());
  const auto told = all.TakeDue(At(10000));
  ASSERT_EQ(told.size(), 1u) << "the latest stands for all";
  EXPECT_EQ(told[0].messages, Place(3));
  EXPECT_FALSE(all.NextDue().has_value());
  EXPECT_FALSE(all.Tell(At(20000), Brings(1, 3))) << "once";
}

TEST_F(AcknowledgementsTest, NobodyWaitsForWhatIsAGroupsOrHasCome) {
  EXPECT_FALSE(all.Tell(At(6000), Brings(1, 50))) << "groups'";
  EXPECT_TRUE(GetsMessageAndBrings(6000, 1, 51));
  EXPECT_FALSE(all.Tell(At(20000), Brings(1, 52)));
  EXPECT_TRUE(all.Tell(At(20000), Brings(1, 151))) << "so many more";
  EXPECT_FALSE(all.Tell(At(30000), Brings(1, 151)));
  EXPECT_FALSE(all.NextDue().has_value());
  EXPECT_TRUE(all.Tell(At(20000 + 3600 * 1000), Brings(1, 151))) << "it is still there";
}

// Its sync was answered before it was known, as by a gateway that was started again.
TEST_F(AcknowledgementsTest, ADeviceThatIsFirstHeardOfWithWhatItWasGivenMayBeWaitedFor) {
  const Uin carol(8);
  EXPECT_TRUE(all.Tell(At(0), Brings(1, 0, carol), Place(3)));
  EXPECT_FALSE(all.Tell(At(6000), Brings(1, 0, carol), Place(3))) << "nothing new";
  EXPECT_TRUE(all.Tell(At(6000), Brings(1, 3, carol)));
  EXPECT_FALSE(all.Tell(At(12000), Brings(1, 4, carol))) << "nobody waits for that";
}

TEST_F(AcknowledgementsTest, WhatTheShardCouldNotTakeIsToldAgain) {
  EXPECT_TRUE(GetsMessageAndBrings(6000, 1, 1));
  EXPECT_FALSE(all.Tell(At(6500), Brings(1, 1)));
  all.NotTold(At(7000), Brings(1, 1));
  EXPECT_EQ(all.NextDue(), At(12000));
  EXPECT_FALSE(all.Tell(At(8000), Brings(1, 1))) << "it waits already";
  ASSERT_EQ(all.TakeDue(At(12000)).size(), 1u);
  EXPECT_FALSE(all.Tell(At(13000), Brings(1, 1)));
}

// Else a phone that syncs with a laptop each time would seem to be gone.
TEST_F(AcknowledgementsTest, DevicesOfAUserAreToldOfTogetherAndNoneIsForgotten) {
  EXPECT_FALSE(GetsMessageAndBrings(1000, 2, 1));
  EXPECT_FALSE(GetsMessageAndBrings(2000, 1, 2));
  EXPECT_TRUE(all.Tell(At(2000), Brings(1, 1, Uin(8)))) << "another user's";
  const auto told = all.TakeDue(At(6000));
  ASSERT_EQ(told.size(), 2u);
  EXPECT_EQ(told[0].device, DeviceNumber(1)) << "the furthest first";
  EXPECT_EQ(told[1].device, DeviceNumber(2));
  EXPECT_FALSE(GetsMessageAndBrings(10999, 1, 3)) << "5 s from then";
  EXPECT_EQ(all.NextDue(), At(11000));
}

TEST_F(AcknowledgementsTest, AUserIsNotToldOfMoreOften) {
  int told = 0;
  for (int64_t ms = 1; ms <= 60000; ms += 100) {
    for (const uint16_t device : {1, 2}) {
      told += GetsMessageAndBrings(ms, device, static_cast<uint64_t>(ms));
    }
    told += !all.TakeDue(At(ms)).empty();
  }
  EXPECT_EQ(told, 11);
}

TEST_F(AcknowledgementsTest, MayBeToldEachTime) {
  core::MessagingOptions options;
  options.delivered_within = std::chrono::seconds(0);
  all = Acknowledgements(options, 100);
  for (uint64_t version = 1; version < 4; ++version) {
    EXPECT_TRUE(GetsMessageAndBrings(1000, 1, version));
  }
}

// They have no device here, and would be remembered for ever while shards refuse.
TEST_F(AcknowledgementsTest, UsersOfWhomNothingCouldBeTakenAreForgottenToo) {
  all = Acknowledgements(core::MessagingOptions(), 2);
  for (const uint64_t user : {1, 2}) EXPECT_TRUE(all.Tell(At(0), Brings(1, 0, Uin(user))));
  for (const uint64_t user : {1, 2}) all.NotTold(At(0), Brings(1, 0, Uin(user)));
  for (const uint64_t user : {3, 4, 5}) {
    EXPECT_TRUE(all.Tell(At(4000), Brings(1, 0, Uin(user))));
    all.NotTold(At(4000), Brings(1, 0, Uin(user)));
  }
  EXPECT_EQ(all.TakeDue(At(5000)).size(), 2u);
  EXPECT_TRUE(all.Tell(At(5000), Brings(1, 0, Uin(3)))) << "1 s after the last time";
}

TEST_F(AcknowledgementsTest, WhenTooManyWaitTheNextIsToldAtOnce) {
  all = Acknowledgements(core::MessagingOptions(), 2);
  for (const uint64_t user : {1, 2}) EXPECT_TRUE(all.Tell(At(0), Brings(1, 0, Uin(user))));
  for (const uint64_t user : {1, 2}) EXPECT_FALSE(all.Tell(At(1), Brings(2, 0, Uin(user))));
  EXPECT_TRUE(all.Tell(At(2), Brings(1, 0, Uin(3))));
  EXPECT_TRUE(all.Tell(At(3), Brings(2, 0, Uin(3)))) << "too soon, and no room";
  EXPECT_EQ(all.TakeDue(At(5000)).size(), 2u) << "those that wait are not forgotten";
}

}  // namespace
}  // namespace homeport::router
