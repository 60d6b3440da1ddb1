// TLS between two sessions in memory, and between a ZmtpRouter and dealers on loopback.
#include "core/tls/tls.h"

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
#include "core/tests/security/scratch_directory.h"
#include "core/tls/audit_log.h"
#include "core/tls/certificates.h"
#include "core/tls/tls_session.h"

namespace homeport::core {
namespace {

using TlsPtr = std::shared_ptr<Tls>;
using ServerKind = ExpectedPeer::Kind;

constexpr std::chrono::seconds kOneDay = std::chrono::hours(24);
constexpr std::chrono::seconds kExpiredAMinuteAgo{-60};

PeerIdentity ProcessOf(Role role, const std::string& region = "sh") {
  return {"feed", region, role, "one"};
}

PeerIdentity Admin(const std::string& name = "ann") {
  return {"feed", "", Role::kAdmin, name};
}

// A CA, and the files of the processes that trust it. The process NAME has the files NAME.ca,
// NAME.crt, NAME.key and NAME.denied.
class CertificateFiles : public testing::Test {
 protected:
  CertifiedKey Issue(const PeerIdentity& identity, std::chrono::seconds lifetime = kOneDay) const {
    return IssueCertificate(authority_, identity, {}, lifetime).value();
  }
  void Install(const std::string& name, const CertifiedKey& own) const {
    directory_.Write(name + ".crt", own.certificate);
    directory_.Write(name + ".key", own.key);
  }
  TlsOptions OptionsOf(const std::string& name, const CertifiedKey& own) const {
    Install(name, own);
    TlsOptions options;
    options.files.ca = directory_.Write(name + ".ca", authority_.certificate);
    options.files.cert = directory_.PathOf(name + ".crt");
    options.files.key = directory_.PathOf(name + ".key");
    options.files.denied = directory_.PathOf(name + ".denied");
    return options;
  }
  TlsPtr OpenAs(const std::string& name, const PeerIdentity& identity,
                TlsMode mode = TlsMode::kRequire) const {
    TlsOptions options = OptionsOf(name, Issue(identity));
    options.mode = mode;
    return Tls::Open(options).value();
  }
  // Returns a peer that shows `own` without checking it, and accepts peers of any cluster.
  TlsPtr OpenUnchecked(const CertifiedKey& own) const {
    TlsOptions options = OptionsOf("unchecked", own);
    options.is_public = true;
    return Tls::Open(options).value();
  }
  TlsPtr OpenWithoutCertificate() const {
    TlsOptions options;
    options.files.ca = directory_.Write("anonymous.ca", authority_.certificate);
    return Tls::Open(options).value();
  }

  ScratchDirectory directory_;
  const CertifiedKey authority_ = NewAuthority("feed", kOneDay);
};

// ---- Sessions in memory.

// Both ends of a connection, after as much of the handshake as they agree on.
struct SessionPair {
  SessionPair(const TlsPtr& client_tls, const TlsPtr& server_tls, const ExpectedPeer& expected = {},
              ClientCertificate wanted = ClientCertificate::kRequired) {
    server = TlsSession::Accept(server_tls, wanted);
    client = TlsSession::Connect(client_tls, "the server", expected, &to_server);
    Exchange();
  }

  void Exchange() {
    while (!to_server.empty() || !to_client.empty()) {
      Deliver(server.get(), &to_server, &at_server, &to_client);
      Deliver(client.get(), &to_client, &at_client, &to_server);
    }
  }
  static void Deliver(TlsSession* session, std::string* in, std::string* plain, std::string* out) {
    if (in->empty()) return;
    const auto keep = [plain](std::string_view piece) {
      plain->append(piece);
      return true;
    };
    session->Receive(*in, keep, out);
    in->clear();
  }
  bool IsUp() const {
    return client->is_open() && server->is_open() && client->failure().empty() &&
           server->failure().empty();
  }

  std::unique_ptr<TlsSession> client;
  std::unique_ptr<TlsSession> server;
  std::string to_server;
  std::string to_client;
  std::string at_server;
  std::string at_client;
};

testing::AssertionResult RefusesCertificate(const TlsSession& session, const std::string& why) {
  if (session.refusal() == Refusal::kCertificate) return Mentions(session.failure(), why);
  return testing::AssertionFailure() << "it refused no certificate: " << session.failure();
}

class TlsSessionTest : public CertificateFiles {
 protected:
  const TlsPtr server_ = OpenAs("server", ProcessOf(Role::kNode));
  const TlsPtr client_ = OpenAs("client", Admin());
};

TEST_F(TlsSessionTest, PeersAuthenticateEachOtherAndEncryptTheirData) {
  SessionPair link(client_, server_);
  ASSERT_TRUE(link.IsUp()) << link.client->failure() << link.server->failure();
  EXPECT_TRUE(link.server->peer() == Admin());
  EXPECT_TRUE(link.client->peer() == ProcessOf(Role::kNode));

  const std::string request = "a private request" + std::string(100'000, 'x');
  ASSERT_TRUE(link.client->Send(request, &link.to_server));
  ASSERT_TRUE(link.server->Send("a response", &link.to_client));
  EXPECT_EQ(link.to_server.find("a private request"), std::string::npos);
  link.Exchange();
  EXPECT_TRUE(link.at_server == request);
  EXPECT_EQ(link.at_client, "a response");
}

TEST_F(TlsSessionTest, AChangedByteEndsTheSessionAndDeliversNothing) {
  SessionPair link(client_, server_);
  ASSERT_TRUE(link.IsUp());
  ASSERT_TRUE(link.client->Send("a request", &link.to_server));
  link.to_server.back() = static_cast<char>(link.to_server.back() ^ 1);
  link.Exchange();
  EXPECT_EQ(link.at_server, "");
  EXPECT_NE(link.server->failure(), "");
}

TEST_F(TlsSessionTest, AClientWithoutACertificateIsAnonymousOrRefused) {
  const TlsPtr anonymous = OpenWithoutCertificate();
  const SessionPair admitted(anonymous, server_, {}, ClientCertificate::kOptional);
  EXPECT_TRUE(admitted.IsUp());
  EXPECT_FALSE(admitted.server->peer().has_value());

  const SessionPair refused(anonymous, server_);
  EXPECT_FALSE(refused.server->is_open());
  EXPECT_TRUE(RefusesCertificate(*refused.server, "certificate"));
  EXPECT_TRUE(Mentions(refused.client->failure(), "the peer refused the connection"));
}

TEST_F(TlsSessionTest, BothEndsRefuseAWrongCaOrClusterAndAnExpiredOrDeniedCertificate) {
  const PeerIdentity node = ProcessOf(Role::kNode, "hk");
  const PeerIdentity of_other_cluster{"beef", "hk", Role::kNode, "one"};
  const PeerIdentity denied_node = ProcessOf(Role::kNode, "ca");
  const CertifiedKey lost = Issue(node);
  const std::string denied = FormatIdentity(denied_node) + '\n' +
                             DescribeCertificates(lost.certificate, "lost")->at(0).fingerprint;
  directory_.Write("server.denied", denied);
  directory_.Write("client.denied", denied);
  server_->Reload();
  client_->Reload();

  const std::vector<std::pair<CertifiedKey, std::string>> cases = {
      {IssueCertificate(NewAuthority("feed", kOneDay), node, {}, kOneDay).value(), "issuer"},
      {Issue(of_other_cluster), "it belongs to cluster beef"},
      {Issue(node, kExpiredAMinuteAgo), "expired"},
      {Issue(denied_node), "deny list"},
      {lost, "deny list"}};
  for (const auto& [certificate, why] : cases) {
    const TlsPtr bad = OpenUnchecked(certificate);
    for (const ClientCertificate wanted :
         {ClientCertificate::kRequired, ClientCertificate::kOptional}) {
      const SessionPair as_client(bad, server_, {}, wanted);
      EXPECT_FALSE(as_client.server->is_open()) << why;
      EXPECT_TRUE(RefusesCertificate(*as_client.server, why));
    }
    const SessionPair as_server(client_, bad);
    EXPECT_FALSE(as_server.client->is_open()) << why;
    EXPECT_TRUE(RefusesCertificate(*as_server.client, why));
  }
  const TlsPtr good = OpenUnchecked(Issue(node));
  EXPECT_TRUE(SessionPair(good, server_).IsUp());
  EXPECT_TRUE(SessionPair(client_, good).IsUp());
}

TEST_F(TlsSessionTest, AClientAcceptsOnlyTheExpectedRoleAndRegion) {
  struct Expectation {
    PeerIdentity server;
    ServerKind kind;
    std::string why;  // Empty if the client accepts the server.
  };
  const std::vector<Expectation> cases = {
      {ProcessOf(Role::kReplica), ServerKind::kReplica, ""},
      {ProcessOf(Role::kCoordinator), ServerKind::kCoordinator, ""},
      {ProcessOf(Role::kNode), ServerKind::kGateway, ""},
      {ProcessOf(Role::kGateway), ServerKind::kGateway, ""},
      {ProcessOf(Role::kGateway), ServerKind::kReplica, "a gateway does not belong"},
      {ProcessOf(Role::kNode), ServerKind::kCoordinator, "a node does not belong"},
      {ProcessOf(Role::kReplica), ServerKind::kGateway, "a replica does not belong"},
      {ProcessOf(Role::kReplica, "hk"), ServerKind::kReplica, "it belongs to region \"hk\""},
      {Admin("bob"), ServerKind::kAnyServer, "not trusted"}};
  for (const Expectation& one : cases) {
    SCOPED_TRACE(FormatIdentity(one.server));
    const SessionPair link(client_, OpenAs("other", one.server), {one.kind, std::string("sh")});
    EXPECT_EQ(link.IsUp(), one.why.empty()) << link.client->failure();
    EXPECT_TRUE(Mentions(link.client->failure(), one.why));
  }
}

TEST_F(TlsSessionTest, ANodeDoesNotTrustAStatelessGateway) {
  const SessionPair link(server_, OpenAs("gateway", ProcessOf(Role::kGateway)),
                         {ServerKind::kGateway});
  EXPECT_TRUE(RefusesCertificate(*link.client, "a gateway does not belong"));
}

TEST_F(TlsSessionTest, AKnownAddressDecidesWhichServerIsExpected) {
  TlsOptions options = OptionsOf("client", Issue(Admin()));
  options.servers["the server"].region = "hk";
  const SessionPair link(Tls::Open(options).value(), server_);
  EXPECT_TRUE(RefusesCertificate(*link.client, "it belongs to region \"sh\""));
}

TEST_F(TlsSessionTest, AReloadShowsTheNewCertificateAndKeepsOpenSessions) {
  SessionPair before(client_, server_);
  const uint64_t generation = server_->generation();
  server_->Reload();
  EXPECT_EQ(server_->generation(), generation) << "no file has changed";

  PeerIdentity renewed = ProcessOf(Role::kNode);
  renewed.name = "renewed";
  const CertifiedKey certificate = Issue(renewed, std::chrono::hours(1));
  Install("server", certificate);
  Tls::ReloadAll();
  EXPECT_TRUE(SessionPair(client_, server_).client->peer() == renewed);
  EXPECT_TRUE(before.server->IsStillTrusted());
  EXPECT_TRUE(server_->figures().certificate_expires_at ==
              DescribeCertificates(certificate.certificate, "renewed")->at(0).expires_at);
}

TEST_F(TlsSessionTest, TwoCasAreTrustedAtOnceUntilTheOldOneIsRemoved) {
  const CertifiedKey next = NewAuthority("feed", kOneDay);
  const std::string both = authority_.certificate + next.certificate;
  const TlsOptions options =
      OptionsOf("early", IssueCertificate(next, Admin("bob"), {}, kOneDay).value());
  directory_.Write("early.ca", both);
  const TlsPtr early = Tls::Open(options).value();
  EXPECT_FALSE(SessionPair(early, server_).IsUp());

  directory_.Write("server.ca", both);
  server_->Reload();
  SessionPair of_old(client_, server_);
  SessionPair of_new(early, server_);
  EXPECT_TRUE(of_old.IsUp());
  EXPECT_TRUE(of_new.IsUp());

  Install("server", IssueCertificate(next, ProcessOf(Role::kNode), {}, kOneDay).value());
  directory_.Write("server.ca", next.certificate);
  server_->Reload();
  EXPECT_FALSE(SessionPair(client_, server_).IsUp());
  EXPECT_TRUE(of_old.server->IsStillTrusted()) << "retiring a CA ends no open connection";

  directory_.Write("server.denied", DescribeCertificates(both, "both")->at(0).fingerprint);
  server_->Reload();
  EXPECT_FALSE(of_old.server->IsStillTrusted());
  EXPECT_TRUE(of_new.server->IsStillTrusted());
}

TEST_F(TlsSessionTest, ABadFileKeepsTheOldOnes) {
  const CertifiedKey good = Issue(ProcessOf(Role::kNode));
  const std::vector<CertifiedKey> bad_ones = {
      {"", good.key},
      {good.certificate.substr(0, 200), good.key},
      {good.certificate, Issue(Admin()).key},
      Issue(ProcessOf(Role::kNode), kExpiredAMinuteAgo),
      Issue(ProcessOf(Role::kReplica)),
      Issue(ProcessOf(Role::kNode, "hk")),
      IssueCertificate(NewAuthority("feed", kOneDay), ProcessOf(Role::kNode), {}, kOneDay).value()};
  const uint64_t generation = server_->generation();
  for (size_t i = 0; i < bad_ones.size(); ++i) {
    Install("server", bad_ones[i]);
    server_->Reload();
    EXPECT_TRUE(server_->figures().has_bad_files) << i;
    EXPECT_EQ(server_->generation(), generation) << i;
    EXPECT_TRUE(SessionPair(client_, server_).IsUp()) << i;
  }
  Install("server", good);
  server_->Reload();
  EXPECT_FALSE(server_->figures().has_bad_files);
}

TEST_F(TlsSessionTest, TheDenyListAppliesWhileAnotherFileIsBad) {
  const TlsPtr bob = OpenAs("bob", Admin("bob"));
  SessionPair of_ann(client_, server_);
  SessionPair of_bob(bob, server_);
  directory_.Write("server.crt", "not a certificate");
  directory_.Write("server.denied", FormatIdentity(Admin()));
  server_->Reload();
  EXPECT_TRUE(server_->figures().has_bad_files);
  EXPECT_FALSE(of_ann.server->IsStillTrusted());
  EXPECT_TRUE(RefusesCertificate(*of_ann.server, "deny list"));
  EXPECT_TRUE(RefusesCertificate(*SessionPair(client_, server_).server, "deny list"));
  EXPECT_TRUE(of_bob.server->IsStillTrusted());
  EXPECT_TRUE(SessionPair(bob, server_).IsUp());
}

TEST_F(TlsSessionTest, ABadDenyListKeepsTheOldOne) {
  directory_.Write("server.denied", FormatIdentity(Admin()));
  server_->Reload();
  directory_.Write("server.denied", "not an entry");
  server_->Reload();
  EXPECT_TRUE(server_->figures().has_bad_files);
  EXPECT_TRUE(RefusesCertificate(*SessionPair(client_, server_).server, "deny list"));
}

TEST_F(TlsSessionTest, AFailureToOpenNamesTheFile) {
  for (const char* name : {"bad.ca", "bad.crt", "bad.key", "bad.denied"}) {
    const TlsOptions options = OptionsOf("bad", Issue(ProcessOf(Role::kNode)));
    const std::string path = directory_.Write(name, "nonsense");
    EXPECT_TRUE(Mentions(Tls::Open(options).status().message(), path));
  }
}

// ---- A router and its dealers.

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

TEST_F(TlsRouterTest, AStrangerMaySendOnlySoMuchUntilItIsVouchedFor) {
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

TEST_F(TlsRouterTest, AStrangerThatDoesNotAuthenticateInTimeIsClosed) {
  options_.handshake_max = std::chrono::milliseconds(20);
  Listen();
  Connect(OpenWithoutCertificate())->is_silent = true;
  EXPECT_TRUE(Refuses(Refusal::kLimit));
  EXPECT_EQ(router_->connections(), 0U);
}

TEST_F(TlsRouterTest, SilentStrangersAreLimitedInNumberAndLockNobodyOut) {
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
  StrangerList strangers(2);
  strangers.Add(1, start);
  EXPECT_FALSE(strangers.full());
  strangers.Add(2, start + age);
  EXPECT_TRUE(strangers.full());
  EXPECT_FALSE(strangers.OldestOver(age, start + age - Duration(1)).has_value());
  EXPECT_EQ(strangers.OldestOver(age, start + age).value_or(0), 1U);
  strangers.Remove(1);
  EXPECT_FALSE(strangers.full());
  EXPECT_FALSE(strangers.OldestOver(age, start + age).has_value());
}

}  // namespace
}  // namespace homeport::core
