// Against ZeroMQ's own ROUTER, and ours. Time is the test's: only `now_` moves it.
#include "core/net/zmtp_dealers.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <string>

#include "core/net/zmtp_router.h"

namespace homeport::core {
namespace {

constexpr ZmtpDealers::Link kLink = 7;
constexpr uint64_t kMessageBytesMax = 32 << 20;
constexpr uint64_t kQueuedBytesMax = 1 << 20;
const std::string kAnyPort = "tcp://127.0.0.1:0";

Frames Message(std::string text) {
  return {SharedBytes(std::move(text))};
}

class ZmtpDealersTest : public testing::Test {
 protected:
  std::unique_ptr<RouterSocket> Bind() {
    return RouterSocket::Bind(context_, kAnyPort, kMessageBytesMax).value();
  }
  static std::unique_ptr<ZmtpRouter> Listen(const std::string& endpoint = kAnyPort) {
    return ZmtpRouter::Listen({.endpoint = endpoint, .message_bytes_max = kMessageBytesMax})
        .value();
  }
  void Turn() {
    ZmtpDealers::Link link = 0;
    Frames frames;
    while (dealers_.Receive(&link, &frames)) received_.emplace_back(link, std::move(frames));
    dealers_.Flush(now_);
  }
  bool Eventually(const std::function<bool()>& done) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (!done()) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      Turn();
    }
    return true;
  }
  bool IsUp() const { return dealers_.NextDeadline() == Instant::max(); }
  bool IsDown() const { return dealers_.NextDeadline() <= now_ + ZmtpDealers::kRetryAfterMax; }
  // Each try is made as soon as it may be.
  bool ComesUp(ZmtpRouter* router = nullptr) {
    return Eventually([&] {
      if (router != nullptr) ReceiveAt(*router);
      if (IsDown()) now_ = std::max(now_, dealers_.NextDeadline());
      return IsUp();
    });
  }
  bool ReceiveAt(ZmtpRouter& router) {
    router.Flush();
    return router.Receive(&peer_, &frames_);
  }
  template <class Router>
  std::string NextAt(Router& router) {
    const bool came = Eventually([&] { return router.Receive(&peer_, &frames_); });
    return came ? std::string(frames_[0].view()) : "nothing";
  }

  Context context_;
  ZmtpDealers dealers_{
      {.message_bytes_max = kMessageBytesMax, .queued_bytes_max = kQueuedBytesMax}};
  Instant now_ = Instant() + std::chrono::hours(1);
  std::vector<std::pair<ZmtpDealers::Link, Frames>> received_;
  PeerId peer_;
  Frames frames_;
};

TEST_F(ZmtpDealersTest, LeavesAPeerThatHangsButNotOneThatIsIdle) {
  const auto router = Listen();
  ASSERT_TRUE(dealers_.Connect(0, router->endpoint()).ok());
  ASSERT_TRUE(ComesUp(router.get()));
  now_ += ZmtpDealers::kPingAfter;
  Turn();
  // The response to the ping comes before this message's echo.
  ASSERT_TRUE(dealers_.Send(0, Message("echo")));
  ASSERT_EQ(NextAt(*router), "echo");
  ASSERT_TRUE(router->Send(peer_, frames_, kQueuedBytesMax));
  router->Flush();
  ASSERT_TRUE(Eventually([&] { return !received_.empty(); }));
  now_ += ZmtpDealers::kPongWithin;
  Turn();
  EXPECT_TRUE(IsUp());
  // The router is not run again, so it ignores the second ping.
  now_ += ZmtpDealers::kPongWithin;
  Turn();
  EXPECT_FALSE(IsUp());
}

TEST_F(ZmtpDealersTest, TalksToRoutersOfTheLibraryEachByItsLink) {
  const std::unique_ptr<RouterSocket> routers[] = {Bind(), Bind()};
  for (const int link : {0, 1}) ASSERT_TRUE(dealers_.Connect(link, routers[link]->endpoint()).ok());
  ASSERT_TRUE(ComesUp());
  // More than the kernel takes at once.
  std::string large(20 << 20, 0);
  for (size_t i = 0; i < large.size(); ++i) large[i] = static_cast<char>(i % 251);
  for (const int link : {1, 0}) {
    const std::string head = std::to_string(link);
    ASSERT_TRUE(dealers_.Send(link, {SharedBytes(head), SharedBytes(), SharedBytes(large)}));
    ASSERT_EQ(NextAt(*routers[link]), head);
    ASSERT_TRUE(routers[link]->Send(peer_, frames_));
    ASSERT_TRUE(Eventually([&] { return !received_.empty(); }));
    const auto [from, frames] = std::exchange(received_, {}).front();
    EXPECT_EQ(from, static_cast<ZmtpDealers::Link>(link));
    ASSERT_EQ(frames.size(), 3u);
    EXPECT_EQ(frames[0].view(), head);
    EXPECT_EQ(frames[1].view(), "");
    EXPECT_TRUE(frames[2].view() == large);
  }
}

TEST_F(ZmtpDealersTest, AfterAwaitingItsLinksTheFirstMessageIsTaken) {
  const auto router = Bind();
  ASSERT_TRUE(dealers_.Connect(kLink, router->endpoint()).ok());
  dealers_.AwaitUp(std::chrono::seconds(60));
  ASSERT_TRUE(dealers_.Send(kLink, Message("first")));
  EXPECT_EQ(NextAt(*router), "first");
}

TEST_F(ZmtpDealersTest, AwaitingEndsThoughALinkNeverComesUp) {
  const auto mute = Listen();  // nobody has it accept
  ASSERT_TRUE(dealers_.Connect(kLink, mute->endpoint()).ok());
  dealers_.AwaitUp(std::chrono::milliseconds(20));
  EXPECT_FALSE(dealers_.Send(kLink, Message("dropped")));
}

TEST_F(ZmtpDealersTest, ConnectsAgainAndSendsNothingOfTheConnectionBefore) {
  auto router = Listen();
  const std::string endpoint = router->endpoint();
  ASSERT_TRUE(dealers_.Connect(kLink, endpoint).ok());
  EXPECT_FALSE(dealers_.Send(kLink, Message("too early")));
  ASSERT_TRUE(ComesUp(router.get()));
  router.reset();
  ASSERT_TRUE(dealers_.Send(kLink, Message("lost")));
  ASSERT_TRUE(Eventually([&] { return !IsUp(); }));
  EXPECT_FALSE(dealers_.Send(kLink, Message("dropped")));
  router = Listen(endpoint);
  ASSERT_TRUE(ComesUp(router.get()));
  ASSERT_TRUE(dealers_.Send(kLink, Message("again")));
  EXPECT_EQ(NextAt(*router), "again");
}

TEST_F(ZmtpDealersTest, WaitsLongerAfterEachRefusalUntilItWasUp) {
  const std::string endpoint = Listen()->endpoint();
  ASSERT_TRUE(dealers_.Connect(kLink, endpoint).ok());
  const auto is_waiting = [&] { return IsDown() && dealers_.NextDeadline() > now_; };
  for (const int ms : {20, 40, 80, 160, 320, 500, 500}) {
    ASSERT_TRUE(Eventually(is_waiting));
    EXPECT_EQ(dealers_.NextDeadline() - now_, std::chrono::milliseconds(ms));
    now_ = dealers_.NextDeadline();
  }
  auto router = Listen(endpoint);
  ASSERT_TRUE(ComesUp(router.get()));
  router.reset();
  ASSERT_TRUE(Eventually(is_waiting));
  EXPECT_EQ(dealers_.NextDeadline() - now_, ZmtpDealers::kRetryAfter);
}

TEST_F(ZmtpDealersTest, GivesUpOnWhoAcceptsAndSaysNothing) {
  const auto stopped = Listen();  // only its kernel answers
  ASSERT_TRUE(dealers_.Connect(kLink, stopped->endpoint()).ok());
  const Instant late = now_ + ZmtpDealers::kGreetWithin;
  ASSERT_TRUE(Eventually([&] { return dealers_.NextDeadline() == late; }));
  dealers_.Flush(now_ = late);
  EXPECT_TRUE(IsDown());
  EXPECT_TRUE(ComesUp(stopped.get()));
}

TEST_F(ZmtpDealersTest, LooksANameUp) {
  const auto router = Bind();
  const std::string port = router->endpoint().substr(router->endpoint().rfind(':'));
  ASSERT_TRUE(dealers_.Connect(kLink, "tcp://localhost" + port).ok());
  ASSERT_TRUE(ComesUp());
  ASSERT_TRUE(dealers_.Send(kLink, Message("by name")));
  EXPECT_EQ(NextAt(*router), "by name");
}

TEST_F(ZmtpDealersTest, RefusesWhatIsNoEndpoint) {
  for (const char* bad : {"", "127.0.0.1:1", "tcp://host", "tcp://:1", "tcp://*:1", "tcp://host:0",
                          "tcp://host:65536"}) {
    EXPECT_EQ(dealers_.Connect(kLink, bad).code(), Code::kBadRequest) << bad;
  }
  EXPECT_TRUE(dealers_.links().empty());
  EXPECT_FALSE(dealers_.Send(kLink, Message("to nobody")));
}

TEST_F(ZmtpDealersTest, KeepsAConnectionThatStaysAndForgetsOneThatMoves) {
  const auto before = Listen();
  ASSERT_TRUE(dealers_.Connect(kLink, before->endpoint()).ok());
  ASSERT_TRUE(ComesUp(before.get()));
  ASSERT_TRUE(dealers_.Connect(kLink, before->endpoint()).ok());
  ASSERT_TRUE(dealers_.Send(kLink, Message("stays")));
  ASSERT_EQ(NextAt(*before), "stays");
  for (const char* text : {"taken", "left"}) before->Send(peer_, Message(text), kQueuedBytesMax);
  before->Flush();
  Poller poller;
  poller.AddFd(dealers_.pollable()->fd);
  ASSERT_TRUE(poller.Wait(60'000'000));
  ZmtpDealers::Link link = 0;
  ASSERT_TRUE(dealers_.Receive(&link, &frames_));

  const auto after = Listen();
  ASSERT_TRUE(dealers_.Connect(kLink, after->endpoint()).ok());
  ASSERT_TRUE(ComesUp(after.get()));
  EXPECT_TRUE(received_.empty());  // it would pass for the new one's word
}

TEST_F(ZmtpDealersTest, BoundsWhatWaitsForWhoDoesNotRead) {
  const auto router = Listen();
  ASSERT_TRUE(dealers_.Connect(kLink, router->endpoint()).ok());
  ASSERT_TRUE(ComesUp(router.get()));
  const std::string padding(64 << 10, '.');
  constexpr int kFarTooMany = 10'000;
  int sent = 0;
  for (; sent < kFarTooMany && dealers_.Send(kLink, Message(std::to_string(sent) + padding));
       ++sent) {
    Turn();
  }
  ASSERT_LT(sent, kFarTooMany);
  for (int i = 0; i < sent; ++i) ASSERT_TRUE(NextAt(*router) == std::to_string(i) + padding) << i;
  EXPECT_TRUE(dealers_.Send(kLink, Message("has room again")));
}

TEST_F(ZmtpDealersTest, EndsAConnectionThatSendsTooMuch) {
  const auto router = Bind();
  ASSERT_TRUE(dealers_.Connect(kLink, router->endpoint()).ok());
  ASSERT_TRUE(ComesUp());
  ASSERT_TRUE(dealers_.Send(kLink, Message("hello")));
  ASSERT_EQ(NextAt(*router), "hello");
  ASSERT_TRUE(router->Send(peer_, Message("good")));
  ASSERT_TRUE(router->Send(peer_, Message(std::string(kMessageBytesMax + 1, 'x'))));
  ASSERT_TRUE(Eventually([&] { return !IsUp(); }));
  EXPECT_EQ(dealers_.malformed(), 1u);
  ASSERT_EQ(received_.size(), 1u);
  EXPECT_EQ(received_[0].second[0].view(), "good");
}

TEST_F(ZmtpDealersTest, APollerKnowsOfMessagesThatWereReadAndNotReceived) {
  const auto router = Listen();
  ASSERT_TRUE(dealers_.Connect(kLink, router->endpoint()).ok());
  ASSERT_TRUE(ComesUp(router.get()));
  ASSERT_TRUE(dealers_.Send(kLink, Message("hello")));
  ASSERT_EQ(NextAt(*router), "hello");
  Poller poller;
  poller.Add(dealers_.pollable());
  Turn();
  EXPECT_FALSE(poller.Wait(0));
  for (const char* text : {"a", "b"}) router->Send(peer_, Message(text), kQueuedBytesMax);
  router->Flush();
  for (const char* text : {"a", "b"}) {
    ASSERT_TRUE(poller.Wait(60'000'000));
    ZmtpDealers::Link link = 0;
    ASSERT_TRUE(dealers_.Receive(&link, &frames_));
    EXPECT_EQ(frames_[0].view(), text);
  }
}

}  // namespace
}  // namespace homeport::core
