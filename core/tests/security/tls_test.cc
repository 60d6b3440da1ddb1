// TLS between two sessions in memory.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/tests/security/certificate_files.h"

namespace homeport::core {
namespace {

constexpr std::chrono::seconds kExpiredAMinuteAgo{-60};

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

}  // namespace
}  // namespace homeport::core
