// Against ZeroMQ's own DEALER, as clients use it.
#include "core/net/zmtp_router.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <thread>
#include <vector>

#include "core/net/zmtp.h"
#include "core/tests/zmtp_peer.h"

namespace homeport::core {
namespace {

constexpr uint64_t kMessageBytesMax = 1 << 20;
constexpr uint64_t kQueueBytesMax = 1 << 20;

Frames Message(std::string text) {
  Frames frames;
  frames.emplace_back(std::move(text));
  return frames;
}

class ZmtpRouterTest : public testing::Test {
 protected:
  static std::unique_ptr<ZmtpRouter> Listen(ZmtpRouterOptions options = {}) {
    if (options.endpoint.empty()) options.endpoint = "tcp://127.0.0.1:0";
    options.message_bytes_max = kMessageBytesMax;
    auto router = ZmtpRouter::Listen(std::move(options));
    EXPECT_TRUE(router.ok()) << router.status();
    return std::move(router).value();
  }
  std::unique_ptr<DealerSocket> Connect(const PeerId& identity = "") {
    auto dealer =
        DealerSocket::Connect(context_, router_->endpoint(), 64 << 20, WhenDown::kQueue, identity);
    EXPECT_TRUE(dealer.ok()) << dealer.status();
    return std::move(dealer).value();
  }
  // A connection that is not ZeroMQ's, and says this.
  int ConnectBare(const std::string& bytes) const {
    const std::string& endpoint = router_->endpoint();
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_port = htons(std::stoi(endpoint.substr(endpoint.rfind(':') + 1)));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    EXPECT_EQ(::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
    return fd;
  }
  // By the other side. Takes what it said before.
  static bool IsClosed(int fd) {
    char said[1000];
    const ssize_t size = ::recv(fd, said, sizeof said, MSG_DONTWAIT);
    return size == 0 || (size < 0 && errno == ECONNRESET);
  }
  // Rounds as a server has them, until `done`.
  bool Eventually(const std::function<bool()>& done) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (!done()) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      router_->Flush();
    }
    return true;
  }
  bool Receive() {
    return Eventually([this] { return router_->Receive(&peer_, &frames_); });
  }
  bool Send(const PeerId& peer, std::string text) {
    return router_->Send(peer, Message(std::move(text)), kQueueBytesMax);
  }
  std::string ReceiveAt(DealerSocket& dealer) {
    Frames frames;
    if (!Eventually([&] { return dealer.Receive(&frames); })) return "nothing";
    return std::string(frames[0].view());
  }

  Context context_;
  std::unique_ptr<ZmtpRouter> router_ = Listen();
  PeerId peer_;
  Frames frames_;
};

TEST_F(ZmtpRouterTest, ExchangesMessagesWithZeroMq) {
  const auto dealer = Connect();
  for (const std::string& text : {std::string("hello"), std::string(), std::string(1 << 20, 'x')}) {
    ASSERT_TRUE(dealer->Send(Message(text)));
    ASSERT_TRUE(Receive());
    ASSERT_EQ(frames_.size(), 1u);
    EXPECT_EQ(frames_[0].view(), text);
    ASSERT_TRUE(Send(peer_, text + " back"));
    EXPECT_EQ(ReceiveAt(*dealer), text + " back");
  }
  Frames parts = Message("head");
  parts.emplace_back(std::string(5000, 'y'));
  ASSERT_TRUE(dealer->Send(parts));
  ASSERT_TRUE(Receive());
  EXPECT_EQ(frames_.size(), 2u);
  EXPECT_EQ(frames_[1].view(), std::string(5000, 'y'));
}

TEST_F(ZmtpRouterTest, ManyMessagesOfManyPeersKeepTheirOrder) {
  constexpr int kPeers = 20;
  constexpr int kMessages = 2000;
  std::vector<std::unique_ptr<DealerSocket>> dealers;
  for (int i = 0; i < kPeers; ++i) dealers.push_back(Connect());
  for (int i = 0; i < kMessages; ++i) {
    for (const auto& dealer : dealers) ASSERT_TRUE(dealer->Send(Message(std::to_string(i))));
  }
  std::map<PeerId, int> seen;
  for (int i = 0; i < kPeers * kMessages; ++i) {
    ASSERT_TRUE(Receive());
    ASSERT_EQ(frames_[0].view(), std::to_string(seen[peer_]++));
    ASSERT_TRUE(Send(peer_, std::string(frames_[0].view())));
  }
  EXPECT_EQ(seen.size(), size_t{kPeers});
  for (const auto& dealer : dealers) {
    for (int i = 0; i < kMessages; ++i) ASSERT_EQ(ReceiveAt(*dealer), std::to_string(i));
  }
}

TEST_F(ZmtpRouterTest, WakesAPoller) {
  const auto dealer = Connect();
  Poller poller;
  poller.Add(router_->pollable());
  constexpr int64_t kMinuteUs = 60'000'000;
  const auto receive_polled = [&] {
    while (!router_->Receive(&peer_, &frames_)) {
      router_->Flush();
      if (!poller.Wait(kMinuteUs)) return false;
    }
    return true;
  };
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(dealer->Send(Message("a")));
    ASSERT_TRUE(dealer->Send(Message("b")));
    ASSERT_TRUE(receive_polled());
    EXPECT_EQ(frames_[0].view(), "a") << "one is taken, the other must not wait for news";
    ASSERT_TRUE(receive_polled());
    EXPECT_EQ(frames_[0].view(), "b");
  }
  while (router_->Receive(&peer_, &frames_)) {
  }
  EXPECT_FALSE(poller.Wait(1000));
}

TEST_F(ZmtpRouterTest, PeersHaveTheNamesTheyChoseAndComeAgainByThem) {
  const int first = ConnectBare(HelloOf("me") + FrameOf(0, "1"));
  ASSERT_TRUE(Receive());
  EXPECT_EQ(peer_, "me");
  const auto second = Connect("me");
  ASSERT_TRUE(second->Send(Message("2")));
  ASSERT_TRUE(
      Eventually([&] { return router_->Receive(&peer_, &frames_) && frames_[0].view() == "2"; }));
  ASSERT_TRUE(Send("me", "to the later one"));
  EXPECT_EQ(ReceiveAt(*second), "to the later one");
  EXPECT_EQ(router_->connections(), 1u);
  ::close(first);
}

TEST_F(ZmtpRouterTest, NobodyTakesAGivenName) {
  const auto dealer = Connect();
  ASSERT_TRUE(dealer->Send(Message("hello")));
  ASSERT_TRUE(Receive());
  const int thief = ConnectBare(HelloOf(peer_) + FrameOf(0, "me, too"));
  ASSERT_TRUE(Eventually([&] {
    PeerId other;
    EXPECT_FALSE(router_->Receive(&other, &frames_));
    return IsClosed(thief);
  }));
  ASSERT_TRUE(Send(peer_, "yours"));
  EXPECT_EQ(ReceiveAt(*dealer), "yours");
  ::close(thief);
}

TEST_F(ZmtpRouterTest, WhoIsGoneIsNotSentTo) {
  auto dealer = Connect();
  ASSERT_TRUE(dealer->Send(Message("bye")));
  ASSERT_TRUE(Receive());
  dealer.reset();
  EXPECT_TRUE(Eventually([&] {
    PeerId other;
    router_->Receive(&other, &frames_);
    return !Send(peer_, "?");
  }));
  EXPECT_EQ(router_->connections(), 0u);
  EXPECT_FALSE(Send("nobody", "?"));
  EXPECT_EQ(router_->dropped(), 2u);
}

TEST_F(ZmtpRouterTest, AQueueIsBoundedAndGoesOutWhenItsPeerReads) {
  const int reader = ConnectBare(HelloOf("slow") + FrameOf(0, "hello"));
  ASSERT_TRUE(Receive());
  const std::string page(100'000, 'x');
  size_t taken = 0;
  while (Send("slow", std::to_string(taken) + page)) {
    router_->Flush();  // until the kernel takes no more either
    ASSERT_LT(++taken, 10'000u);
  }
  EXPECT_GT(taken, kQueueBytesMax / page.size());
  EXPECT_EQ(router_->dropped(), 1u);

  ZmtpSession session(kMessageBytesMax);
  std::vector<ZmtpSession::Message> messages;
  std::string answer;
  std::vector<char> buffer(1 << 20);
  ASSERT_TRUE(Eventually([&] {
    router_->Receive(&peer_, &frames_);
    const ssize_t size = ::recv(reader, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size > 0) {
      const std::string_view bytes(buffer.data(), static_cast<size_t>(size));
      EXPECT_TRUE(session.Receive(bytes, &messages, &answer));
    }
    return messages.size() >= taken;
  }));
  for (size_t i = 0; i < taken; ++i) ASSERT_EQ(messages[i][0].view(), std::to_string(i) + page);
  EXPECT_TRUE(Send("slow", "there is room again"));
  ::close(reader);
}

TEST_F(ZmtpRouterTest, WhoReadsIsSentToWhoeverDoesNot) {
  ZmtpRouterOptions options;
  options.queued_bytes_max = 1 << 20;
  router_ = Listen(std::move(options));
  const int slow = ConnectBare(HelloOf("slow") + FrameOf(0, "hello"));
  ASSERT_TRUE(Receive());
  const auto reader = Connect("reader");
  ASSERT_TRUE(reader->Send(Message("hello")));
  ASSERT_TRUE(Receive());
  const std::string page(100'000, 'x');
  constexpr uint64_t kPlenty = 1 << 30;
  size_t taken = 0;
  while (router_->Send("slow", Message(page), kPlenty)) ASSERT_LT(++taken, 10'000u);
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(Send("reader", page)) << i;
    EXPECT_EQ(ReceiveAt(*reader), page);
  }
  ::close(slow);
}

TEST_F(ZmtpRouterTest, WhatIsSentInOneRoundMayBeMoreThanMayWait) {
  const auto dealer = Connect();
  ASSERT_TRUE(dealer->Send(Message("hello")));
  ASSERT_TRUE(Receive());
  const std::string page(100'000, 'x');
  constexpr uint64_t kLittle = 1;
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(router_->Send(peer_, Message(page), kLittle)) << i;
  for (int i = 0; i < 5; ++i) EXPECT_EQ(ReceiveAt(*dealer), page);
}

TEST_F(ZmtpRouterTest, PartsOfMessagesAreBoundedForAll) {
  ZmtpRouterOptions options;
  options.held_bytes_max = 5000;
  router_ = Listen(std::move(options));
  const std::string part = HelloOf("") + FrameOf(1, std::string(200, 'x'));
  std::vector<int> peers;
  for (int i = 0; i < 100; ++i) peers.push_back(ConnectBare(part));
  size_t closed = 0;
  ASSERT_TRUE(Eventually([&] {
    EXPECT_FALSE(router_->Receive(&peer_, &frames_));
    for (int& fd : peers) {
      if (fd < 0 || !IsClosed(fd)) continue;
      ::close(std::exchange(fd, -1));
      ++closed;
    }
    return closed >= 75;
  }));
  const auto dealer = Connect();
  ASSERT_TRUE(dealer->Send(Message("whole")));
  EXPECT_TRUE(Receive());
  for (const int fd : peers) {
    if (fd >= 0) ::close(fd);
  }
}

TEST_F(ZmtpRouterTest, WhenPartsFillAllRoomTheOldestGoes) {
  ZmtpRouterOptions options;
  options.held_bytes_max = 1000;
  options.handshake_max = std::chrono::hours(1);
  router_ = Listen(std::move(options));
  // What is whole shows that the part behind it was read.
  const std::string part = HelloOf("") + FrameOf(0, "whole") + FrameOf(1, std::string(200, 'x'));
  std::vector<int> peers;
  for (int i = 0; i < 6; ++i) {
    peers.push_back(ConnectBare(part));
    ASSERT_TRUE(Receive());
  }
  ASSERT_EQ(router_->connections(), 3u);
  EXPECT_TRUE(Eventually([&] { return IsClosed(peers.front()); }));
  const std::string rest = FrameOf(0, "rest");
  ASSERT_GT(::send(peers.back(), rest.data(), rest.size(), MSG_NOSIGNAL), 0);
  ASSERT_TRUE(Receive());
  EXPECT_EQ(frames_.back().view(), "rest");
  for (const int fd : peers) ::close(fd);
}

TEST_F(ZmtpRouterTest, WhoDoesNotGoOnWithAMessageMakesRoomForOthers) {
  ZmtpRouterOptions options;
  options.held_bytes_max = 5000;
  options.handshake_max = std::chrono::milliseconds(200);
  router_ = Listen(std::move(options));
  const std::string part = HelloOf("") + FrameOf(1, std::string(200, 'x'));
  std::vector<int> peers;
  for (int i = 0; i < 20; ++i) peers.push_back(ConnectBare(part));
  EXPECT_TRUE(Eventually([&] {
    EXPECT_FALSE(router_->Receive(&peer_, &frames_));
    return std::all_of(peers.begin(), peers.end(), IsClosed);
  }));
  for (const int fd : peers) ::close(fd);
}

TEST_F(ZmtpRouterTest, LargeMessagesToManyDoNotAddUp) {
  ZmtpRouterOptions options;
  options.queued_bytes_max = 1 << 20;
  router_ = Listen(std::move(options));
  std::vector<int> peers;
  for (int i = 0; i < 5; ++i) {
    peers.push_back(ConnectBare(HelloOf(std::to_string(i)) + FrameOf(0, "hello")));
    ASSERT_TRUE(Receive());
  }
  const std::string page(500'000, 'x');
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(Send(std::to_string(i), page)) << i;
  EXPECT_FALSE(Send("4", page)) << "though nothing waits for this one";
  EXPECT_TRUE(Send("4", "small"));
  for (const int fd : peers) ::close(fd);
}

TEST_F(ZmtpRouterTest, WhatCameBeforeAnEndIsRead) {
  constexpr int kRequests = 800;  // more than one read takes, and less than the kernel holds
  const int brief = ConnectBare(HelloOf("brief") + FrameOf(0, "hello"));
  ASSERT_TRUE(Receive());
  router_->Flush();
  ASSERT_FALSE(IsClosed(brief));  // and nothing is unread, which would make a reset of its end
  std::string requests;
  for (int i = 0; i < kRequests; ++i) {
    requests += FrameOf(0, std::to_string(i) + std::string(50, '.'));
  }
  ASSERT_EQ(::send(brief, requests.data(), requests.size(), 0),
            static_cast<ssize_t>(requests.size()));
  ::close(brief);
  for (int i = 0; i < kRequests; ++i) {
    ASSERT_TRUE(Receive()) << i;
    ASSERT_EQ(frames_[0].view(), std::to_string(i) + std::string(50, '.'));
    Send("brief", "an answer that nobody reads");
  }
  EXPECT_TRUE(Eventually(
      [&] { return !router_->Receive(&peer_, &frames_) && router_->connections() == 0; }));
}

TEST_F(ZmtpRouterTest, CutsOffNoiseAndWhoNeverSaysWhoItIs) {
  ZmtpRouterOptions options;
  options.handshake_max = std::chrono::milliseconds(1);
  router_ = Listen(std::move(options));
  const int silent = ConnectBare("");
  const int noisy = ConnectBare("GET / HTTP/1.1\r\n\r\n");
  for (const int fd : {silent, noisy}) {
    EXPECT_TRUE(Eventually([&] { return !router_->Receive(&peer_, &frames_) && IsClosed(fd); }));
    ::close(fd);
  }
  EXPECT_EQ(router_->connections(), 0u);
}

TEST_F(ZmtpRouterTest, GoesOnWhenDescriptorsWereShort) {
  const auto dealer = Connect();
  ASSERT_TRUE(dealer->Send(Message("before")));
  ASSERT_TRUE(Receive());
  const int late = ConnectBare("");
  rlimit before = {};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const int next = ::dup(late);
  ::close(next);
  const rlimit none = {static_cast<rlim_t>(next), before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  const size_t open = router_->connections();
  for (int i = 0; i < 10; ++i) router_->Receive(&peer_, &frames_);
  EXPECT_EQ(router_->connections(), open);
  ASSERT_TRUE(Send(peer_, "served all the same"));
  EXPECT_EQ(ReceiveAt(*dealer), "served all the same");
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  EXPECT_TRUE(Eventually([&] {
    router_->Receive(&peer_, &frames_);
    return router_->connections() == open + 1;
  }));
  ::close(late);
}

// Clients of a gateway must not lock other regions out of the replicas in its process.
TEST_F(ZmtpRouterTest, TheLastDescriptorsAreForWhoNeedNotSpareThem) {
  for (const bool spares : {true, false}) {
    ZmtpRouterOptions options;
    options.spares_descriptors = spares;
    router_ = Listen(options);
    const int peer = ConnectBare("");
    rlimit before = {};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
    const int next = ::dup(peer);
    ::close(next);
    const rlimit one_left = {static_cast<rlim_t>(next + 1), before.rlim_max};
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &one_left), 0);
    EXPECT_TRUE(Eventually([&] {
      router_->Receive(&peer_, &frames_);
      return router_->connections() > 0 || IsClosed(peer);
    }));
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
    EXPECT_EQ(router_->connections(), spares ? 0u : 1u);
    ::close(peer);
  }
}

TEST_F(ZmtpRouterTest, ErrorsNameTheEndpoint) {
  for (const std::string& endpoint :
       {router_->endpoint(), std::string("127.0.0.1:1"), std::string("tcp://127.0.0.1:70000"),
        std::string("tcp://no-such-host.invalid:0")}) {
    ZmtpRouterOptions options;
    options.endpoint = endpoint;
    const auto refused = ZmtpRouter::Listen(std::move(options)).status();
    EXPECT_FALSE(refused.ok());
    EXPECT_NE(refused.message().find(endpoint), std::string::npos) << refused;
  }
}

}  // namespace
}  // namespace homeport::core
