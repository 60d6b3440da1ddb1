// TLS between a ZmtpRouter and its dealers on loopback.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/io/clock.h"
#include "core/net/zmtp_dealers.h"
#include "core/net/zmtp_router.h"
#include "core/tests/security/certificate_files.h"
#include "core/tls/audit_log.h"

namespace homeport::core {
namespace {

class TlsRouterTest : public CertificateFiles {
 protected:
  static constexpr ZmtpDealers::Link kLink = 1;
  static constexpr uint64_t kMessageBytesMax = 16 << 20;

  struct Dealer {
    explicit Dealer(const ZmtpDealersOptions& options) : links(options) {}
    ZmtpDealers links;
    std::vector<std::string> responses;
    bool is_silent = false;  // It has connected, and does nothing more.
  };
  struct Arrival {
    PeerId peer;
    std::string text;
    CallerPtr caller;
  };

  TlsRouterTest() {
    options_.endpoint = "tcp://127.0.0.1:0";
    options_.message_bytes_max = kMessageBytesMax;
    options_.security.tls = OpenAs("server", ProcessOf(Role::kNode));
  }

  // Starts a router with `options_`, in the place of the former one and its dealers.
  void Listen() {
    dealers_.clear();
    options_.security.audit = AuditLog::Open(directory_.PathOf("audit.jsonl"), "sh").value();
    router_ = ZmtpRouter::Listen(options_).value();
  }
  Dealer* Connect(const TlsPtr& tls, const PeerId& routing_id = "") {
    ZmtpDealersOptions options;
    options.message_bytes_max = kMessageBytesMax;
    options.tls.emplace(tls);
    options.identity = routing_id;
    dealers_.push_back(std::make_unique<Dealer>(options));
    Dealer* const dealer = dealers_.back().get();
    EXPECT_TRUE(dealer->links.Connect(kLink, router_->endpoint()).ok());
    dealer->links.Flush(SteadyNow());
    return dealer;
  }

  // Runs the router and the dealers until `is_done` returns true, or for a minute.
  bool RunUntil(const std::function<bool()>& is_done) {
    const Instant deadline = SteadyNow() + std::chrono::minutes(1);
    while (!is_done()) {
      if (SteadyNow() > deadline) return false;
      Poller poller;
      poller.AddFd(router_->pollable()->fd);
      PeerId peer;
      Frames frames;
      while (router_->Receive(&peer, &frames)) {
        arrivals_.push_back({peer, std::string(frames.at(0).view()), router_->caller()});
      }
      router_->Flush();
      for (const std::unique_ptr<Dealer>& dealer : dealers_) {
        if (dealer->is_silent) continue;
        poller.AddFd(dealer->links.pollable()->fd);
        ZmtpDealers::Link link = 0;
        while (dealer->links.Receive(&link, &frames)) {
          dealer->responses.emplace_back(frames.at(0).view());
        }
        dealer->links.Flush(SteadyNow());
      }
      poller.Wait(2000);
    }
    return true;
  }
  bool SendWhenUp(Dealer* dealer, const std::string& text) {
    return RunUntil([&] { return dealer->links.HasRoom(kLink); }) &&
           dealer->links.Send(kLink, {SharedBytes(text)});
  }
  // Returns the message as the router has received it. Its text is empty if it did not arrive.
  Arrival Request(Dealer* dealer, const std::string& text = "hello") {
    arrivals_.clear();
    const bool arrived = SendWhenUp(dealer, text) && RunUntil([&] { return !arrivals_.empty(); });
    EXPECT_TRUE(arrived);
    return arrived ? arrivals_.front() : Arrival();
  }
  // Returns whether `dealer` receives what the router sends to `peer`.
  bool Responds(const PeerId& peer, Dealer* dealer, const std::string& text = "a response") {
    dealer->responses.clear();
    return router_->Send(peer, {SharedBytes(text)}, kMessageBytesMax) &&
           RunUntil([&] { return !dealer->responses.empty(); }) && dealer->responses[0] == text;
  }
  uint64_t Counted(Refusal reason) const { return options_.security.audit->refusals(reason); }
  bool Refuses(Refusal reason) {
    return RunUntil([&] { return Counted(reason) > 0; });
  }

  ZmtpRouterOptions options_;
  std::unique_ptr<ZmtpRouter> router_;
  std::vector<std::unique_ptr<Dealer>> dealers_;
  std::vector<Arrival> arrivals_;
};

TEST_F(TlsRouterTest, EachPairOfModesConnectsAsARollingChangeNeeds) {
  // A row is the server's mode and a column the client's: off, allow, prefer, require.
  const std::vector<std::vector<std::string>> outcomes = {{"clear", "clear", "fails", "fails"},
                                                          {"clear", "clear", "tls", "tls"},
                                                          {"clear", "clear", "tls", "tls"},
                                                          {"refused", "refused", "tls", "tls"}};
  const auto open_in = [&](size_t mode, const std::string& name, const PeerIdentity& identity) {
    return mode == 0 ? TlsPtr() : OpenAs(name, identity, static_cast<TlsMode>(mode));
  };
  for (size_t row = 0; row < outcomes.size(); ++row) {
    for (size_t column = 0; column < outcomes.size(); ++column) {
      SCOPED_TRACE(testing::Message() << "server " << row << ", client " << column);
      options_.security.tls = open_in(row, "server", ProcessOf(Role::kNode));
      Listen();
      const TlsPtr tls = open_in(column, "client", Admin());
      Dealer* const dealer = Connect(tls);
      const std::string& outcome = outcomes[row][column];
      if (outcome == "fails") {
        EXPECT_TRUE(RunUntil([&] { return !tls->FailureAt(router_->endpoint()).empty(); }));
      } else if (outcome == "refused") {
        EXPECT_TRUE(Refuses(Refusal::kClearText));
      } else {
        const Arrival arrival = Request(dealer);
        const bool is_known = arrival.caller != nullptr && arrival.caller->identity == Admin();
        EXPECT_EQ(is_known, outcome == "tls");
        EXPECT_TRUE(Responds(arrival.peer, dealer));
      }
      EXPECT_EQ(dealer->links.HasRoom(kLink), outcome == "clear" || outcome == "tls");
    }
  }
}

TEST_F(TlsRouterTest, MessagesOfEverySizeArriveWhole) {
  Listen();
  Dealer* const dealer = Connect(OpenAs("client", Admin()));
  // A TLS record holds 16 KiB, and one write encrypts 128 KiB.
  const std::vector<size_t> sizes = {1, 4096, 16383, 16384, 16385, 131073, 8 << 20};
  for (const size_t size : sizes) {
    std::string text(size, '\0');
    for (size_t i = 0; i < size; ++i) text[i] = static_cast<char>(i % 251);
    const Arrival arrival = Request(dealer, text);
    EXPECT_TRUE(arrival.text == text) << size;
    EXPECT_TRUE(Responds(arrival.peer, dealer, text)) << size;
  }
}

TEST_F(TlsRouterTest, RetryingALinkDoesNotAbortItsHandshake) {
  Listen();
  Dealer* const dealer = Connect(OpenAs("client", Admin()));
  ASSERT_TRUE(RunUntil([&] {
    if (router_->connections() > 0) dealer->links.RetryNow(kLink);
    return dealer->links.HasRoom(kLink);
  }));
  EXPECT_EQ(dealer->links.ConnectionOf(kLink), 1U);
}

TEST_F(TlsRouterTest, ADealerSocketUsesTheTlsOfItsContext) {
  Listen();
  Context context(OpenAs("client", Admin()));
  const std::unique_ptr<DealerSocket> dealer =
      DealerSocket::Connect(context, router_->endpoint(), kMessageBytesMax).value();
  ASSERT_TRUE(dealer->Send({SharedBytes(std::string("queued before the handshake"))}));
  ASSERT_TRUE(RunUntil([&] { return !arrivals_.empty(); }));
  EXPECT_EQ(arrivals_[0].text, "queued before the handshake");
  EXPECT_TRUE(arrivals_[0].caller->identity == Admin());

  ASSERT_TRUE(
      router_->Send(arrivals_[0].peer, {SharedBytes(std::string("stored"))}, kMessageBytesMax));
  Frames frames;
  ASSERT_TRUE(RunUntil([&] { return dealer->Receive(&frames); }));
  EXPECT_EQ(frames.at(0).view(), "stored");
}

TEST_F(TlsRouterTest, APeerWithoutTheRequiredCertificateIsRefusedAndLearnsWhy) {
  Listen();
  const TlsPtr anonymous = OpenWithoutCertificate();
  Dealer* const dealer = Connect(anonymous);
  EXPECT_TRUE(Refuses(Refusal::kCertificate));
  EXPECT_TRUE(RunUntil([&] { return !anonymous->FailureAt(router_->endpoint()).empty(); }));
  EXPECT_FALSE(dealer->links.HasRoom(kLink));
}

TEST_F(TlsRouterTest, TheDenyListEndsOnlyTheDeniedConnection) {
  Listen();
  Dealer* const ann = Connect(OpenAs("ann", Admin()));
  Dealer* const bob = Connect(OpenAs("bob", Admin("bob")));
  const PeerId of_ann = Request(ann).peer;
  const PeerId of_bob = Request(bob).peer;
  directory_.Write("server.denied", FormatIdentity(Admin()));
  options_.security.tls->Reload();
  EXPECT_TRUE(Refuses(Refusal::kCertificate));
  EXPECT_FALSE(Responds(of_ann, ann));
  EXPECT_TRUE(Responds(of_bob, bob));
}

TEST_F(TlsRouterTest, NobodyTakesTheRoutingIdOfACertificatesHolder) {
  options_.proof = PeerProof::kByOwner;
  Listen();
  Dealer* const holder = Connect(OpenAs("ann", Admin()), "ann");
  ASSERT_EQ(Request(holder).peer, "ann");
  for (const TlsPtr& tls : {OpenWithoutCertificate(), OpenAs("bob", Admin("bob"))}) {
    Dealer* const other = Connect(tls, "ann");
    EXPECT_NE(Request(other).peer, "ann");
    EXPECT_TRUE(Responds("ann", holder));
    EXPECT_TRUE(other->responses.empty());
  }
}

TEST_F(TlsRouterTest, APeerWithoutACertificateKeepsOnlyARoutingIdThatProvesItself) {
  options_.proof = PeerProof::kByOwner;
  options_.proves_identity = [](const PeerId& id) { return id == "sealed"; };
  Listen();
  const TlsPtr anonymous = OpenWithoutCertificate();
  Dealer* const first = Connect(anonymous, "alice");
  const PeerId of_first = Request(first).peer;
  router_->Vouch(of_first);
  EXPECT_NE(of_first, "alice") << "a later peer could ask for that id";
  EXPECT_NE(Request(Connect(anonymous, "alice")).peer, of_first);
  EXPECT_TRUE(Responds(of_first, first));
  EXPECT_EQ(Request(Connect(anonymous, "sealed")).peer, "sealed");
}

TEST_F(TlsRouterTest, APeerMaySendOnlySoMuchUntilItIsAuthenticated) {
  options_.proof = PeerProof::kByOwner;
  options_.stranger_bytes_max = 32 << 10;
  Listen();
  const std::string large(64 << 10, 'x');
  const TlsPtr anonymous = OpenWithoutCertificate();
  Dealer* const vouched = Connect(anonymous);
  const PeerId peer = Request(vouched).peer;
  EXPECT_TRUE(router_->IsStranger(peer));
  router_->Vouch(peer);
  EXPECT_FALSE(router_->IsStranger(peer));
  EXPECT_TRUE(Request(vouched, large).text == large);
  EXPECT_EQ(Counted(Refusal::kLimit), 0U);

  arrivals_.clear();
  ASSERT_TRUE(SendWhenUp(Connect(anonymous), large));
  EXPECT_TRUE(Refuses(Refusal::kLimit));
  EXPECT_TRUE(arrivals_.empty());
}

TEST_F(TlsRouterTest, APeerThatDoesNotAuthenticateInTimeIsClosed) {
  options_.handshake_max = std::chrono::milliseconds(20);
  Listen();
  Connect(OpenWithoutCertificate())->is_silent = true;
  EXPECT_TRUE(Refuses(Refusal::kLimit));
  EXPECT_EQ(router_->connections(), 0U);
}

TEST_F(TlsRouterTest, SilentPeersAreLimitedInNumberAndLockNobodyOut) {
  options_.strangers_max = 1;
  options_.handshake_max = std::chrono::hours(1);
  Listen();
  Connect(OpenWithoutCertificate())->is_silent = true;
  ASSERT_TRUE(RunUntil([&] { return router_->connections() == 1; }));
  EXPECT_EQ(Request(Connect(OpenAs("client", Admin()))).text, "hello");
  EXPECT_GE(Counted(Refusal::kLimit), 1U);
  EXPECT_EQ(router_->connections(), 1U);
}

TEST(StrangerListTest, OffersOnlyItsOldestForEvictionAndNoneThatIsYoung) {
  const Instant start(std::chrono::seconds(100));
  const Duration age = StrangerList::kEvictedAfter;
  StrangerList unauthenticated(2);
  unauthenticated.Add(1, start);
  EXPECT_FALSE(unauthenticated.full());
  unauthenticated.Add(2, start + age);
  EXPECT_TRUE(unauthenticated.full());
  EXPECT_FALSE(unauthenticated.OldestOver(age, start + age - Duration(1)).has_value());
  EXPECT_EQ(unauthenticated.OldestOver(age, start + age).value_or(0), 1U);
  unauthenticated.Remove(1);
  EXPECT_FALSE(unauthenticated.full());
  EXPECT_FALSE(unauthenticated.OldestOver(age, start + age).has_value());
}

}  // namespace
}  // namespace homeport::core
