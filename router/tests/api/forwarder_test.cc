#include "router/api/forwarder.h"

#include <gtest/gtest.h>

#include <utility>

namespace homeport::router {
namespace {

using core::Code;
using core::Incarnation;
using core::Status;
using core::Uin;

constexpr Incarnation kHere{1};
constexpr Incarnation kHome{2};

class ForwarderTest : public testing::Test {
 protected:
  static Status MovedTo(Incarnation home, uint32_t move = 1) {
    return Status::Moved(home, {0, move}, "ask there");
  }
  uint64_t Ask(WhenMoved when_moved = WhenMoved::kForward) {
    return forwarder.Ask(now, AwaitNewsRequest{Uin(1), {}, "t", 60000}, when_moved, &out);
  }
  DecodedRequest LastSent(Incarnation to) {
    EXPECT_EQ(out.sends.back().to, to);
    return DecodeRequest(out.sends.back().bytes);
  }
  void Answer(Incarnation by, const ResponseBody& body) {
    forwarder.Receive(now, by, EncodeResponse(*LastSent(by).number, body), &out);
  }
  void SayHello(Incarnation as = kHome) {
    EXPECT_TRUE(std::holds_alternative<HelloRequest>(LastSent(kHome).body));
    Answer(kHome, HelloAnswer{"feed", "hk", as, 4, {{"hk", as, "tcp://hk:1"}}, 1});
  }
  uint64_t AskAtHome() {
    const uint64_t number = Ask();
    Answer(kHere, MovedTo(kHome));
    SayHello();
    return number;
  }
  void Pass(int seconds) {
    now += std::chrono::seconds(seconds);
    forwarder.Tick(now, &out);
  }
  Code TakeCode() {
    EXPECT_EQ(out.answered.size(), 1u);
    return std::get<Status>(std::exchange(out.answered, {}).at(0).body).code();
  }
  void TearDown() override { EXPECT_EQ(forwarder.waiting(), 0u); }

  Forwarder forwarder{{.self = kHere, .regions = {kHere, kHome}}};
  ForwarderOutput out;
  core::Instant now;
};

TEST_F(ForwarderTest, WhatIsServedHereConcernsNoOtherRegion) {
  Ask();
  Answer(kHere, NewsAnswer{});
  Pass(10);
  EXPECT_EQ(out.sends.size(), 1u);
  EXPECT_EQ(out.answered.at(0).forwarded_to, Incarnation());
}

TEST_F(ForwarderTest, AsksTheHomeWithTheEpochAndForTheRestOfTheWait) {
  const uint64_t number = Ask();
  Pass(20);
  Answer(kHere, MovedTo(kHome, 7));
  SayHello();
  const DecodedRequest sent = LastSent(kHome);
  EXPECT_EQ(sent.known.move, 7u);
  EXPECT_EQ(std::get<AwaitNewsRequest>(sent.body).wait_ms, 40000u);
  Answer(kHome, NewsAnswer{});
  ASSERT_EQ(out.answered.size(), 1u);
  EXPECT_EQ(out.answered[0].number, number);
  EXPECT_EQ(out.answered[0].forwarded_to, kHome);
}

TEST_F(ForwarderTest, TellsMovedToWhoWantsThatAndOfAnUnknownRegion) {
  Ask(WhenMoved::kTell);
  Answer(kHere, MovedTo(kHome));
  EXPECT_EQ(TakeCode(), Code::kMoved);
  Ask();
  Answer(kHere, MovedTo(Incarnation(9)));
  EXPECT_EQ(TakeCode(), Code::kMoved);
}

TEST_F(ForwarderTest, RegionsThatNameOneAnotherEndInMoved) {
  AskAtHome();
  Answer(kHome, MovedTo(kHere, 0));
  EXPECT_EQ(LastSent(kHere).known.move, 1u) << "the highest";
  Answer(kHere, MovedTo(kHome));
  Answer(kHome, MovedTo(kHere, 0));
  EXPECT_EQ(TakeCode(), Code::kMoved);
}

TEST_F(ForwarderTest, AHomeIsNotAskedUntilItHasSaidHello) {
  Ask();
  Answer(kHere, MovedTo(kHome));
  SayHello(Incarnation(4));  // another life at its address
  Pass(3);
  EXPECT_EQ(TakeCode(), Code::kMoved);
  Ask();
  Answer(kHere, MovedTo(kHome));
  EXPECT_EQ(TakeCode(), Code::kMoved) << "at once";
  Pass(1);
  SayHello();
  Ask();
  Answer(kHere, MovedTo(kHome));
  Answer(kHome, Status::Refused("no"));
  EXPECT_EQ(TakeCode(), Code::kRefused);
}

TEST_F(ForwarderTest, WhatAHomeWasAskedHasAnUnknownOutcomeWhenItFallsSilent) {
  AskAtHome();
  for (int i = 0; i < 10; ++i) {
    Pass(1);
    SayHello();
  }
  EXPECT_TRUE(out.answered.empty());
  Pass(3);
  EXPECT_EQ(TakeCode(), Code::kUnavailable);
}

TEST_F(ForwarderTest, WhatIsHeldIsAskedAgainOnANewConnectionAndCancelledThere) {
  const uint64_t number = AskAtHome();
  out = {};
  forwarder.Reconnected(now, kHome, &out);
  EXPECT_TRUE(std::holds_alternative<AwaitNewsRequest>(LastSent(kHome).body));
  forwarder.Cancel(now, number, &out);
  EXPECT_TRUE(std::holds_alternative<CancelRequest>(LastSent(kHome).body));
  Answer(kHome, NewsAnswer{});
  EXPECT_TRUE(out.answered.empty());
}

TEST_F(ForwarderTest, WhatIsCancelledBeforeTheHelloIsNotSent) {
  const uint64_t number = Ask();
  Answer(kHere, MovedTo(kHome));
  forwarder.Cancel(now, number, &out);
  SayHello();
  EXPECT_EQ(out.sends.size(), 2u);
}

}  // namespace
}  // namespace homeport::router
