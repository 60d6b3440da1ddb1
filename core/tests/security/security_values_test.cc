// Identities, the deny list, the security keys of cluster.toml, and the rotation of the secret.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/config/config.h"
#include "core/messaging/values/snapshot.h"
#include "core/security/identity.h"
#include "core/tests/security/scratch_directory.h"
#include "core/tls/deny_list.h"

namespace homeport::core {
namespace {

// ---- Identities and callers.

TEST(IdentityTest, EachRoleSurvivesItsUri) {
  const std::vector<std::pair<std::string, PeerIdentity>> cases = {
      {"homeport://feed/sh/node/node-1", {"feed", "sh", Role::kNode, "node-1"}},
      {"homeport://feed/sh/replica/r_2", {"feed", "sh", Role::kReplica, "r_2"}},
      {"homeport://feed/hk/gateway/g", {"feed", "hk", Role::kGateway, "g"}},
      {"homeport://feed/sh/coordinator/c", {"feed", "sh", Role::kCoordinator, "c"}},
      {"homeport://feed/_/coordinator/c", {"feed", "", Role::kCoordinator, "c"}},
      {"homeport://feed/sh/writer/orders", {"feed", "sh", Role::kWriter, "orders"}},
      {"homeport://feed/sh/reader/orders", {"feed", "sh", Role::kReader, "orders"}},
      {"homeport://feed/_/service/shop", {"feed", "", Role::kService, "shop"}},
      {"homeport://feed/_/viewer/ann?bodies", {"feed", "", Role::kViewer, "ann", true}},
      {"homeport://feed/_/operator/Ann", {"feed", "", Role::kOperator, "Ann"}},
      {"homeport://feed/_/admin/ann@ops.example", {"feed", "", Role::kAdmin, "ann@ops.example"}}};
  for (const auto& [uri, identity] : cases) {
    EXPECT_EQ(FormatIdentity(identity), uri);
    EXPECT_TRUE(ParseIdentity(uri) == identity) << uri;
  }
}

TEST(IdentityTest, RefusesInvalidUris) {
  const std::vector<std::string> uris = {"",
                                         "homeport://",
                                         "https://feed/sh/node/n",
                                         "homeport://feed/sh/node",
                                         "homeport://feed/sh/node/",
                                         "homeport:///sh/node/n",
                                         "homeport://feed//node/n",
                                         "homeport://feed/sh/node/n/",
                                         "homeport://feed/sh/node/n/admin",
                                         "homeport://feed/sh/king/n",
                                         "homeport://feed/sh/NODE/n",
                                         "homeport://feed/_/node/n",
                                         "homeport://feed/sh/admin/ann",
                                         "homeport://feed/sh/service/shop",
                                         "homeport://feed/sh/node/n?bodies",
                                         "homeport://feed/_/service/shop?bodies",
                                         "homeport://feed/_/admin/ann?bodies?bodies",
                                         "homeport://feed/_/admin/ann?keys",
                                         "homeport://feed/_/admin/a b",
                                         "homeport://feed/_/admin/ann\n",
                                         std::string("homeport://feed/_/admin/ann") + '\0' + "x",
                                         "homeport://feed/_/admin/" + std::string(65, 'a')};
  for (const std::string& uri : uris) EXPECT_FALSE(ParseIdentity(uri).has_value()) << uri;
  EXPECT_TRUE(ParseIdentity("homeport://feed/_/admin/" + std::string(64, 'a')).has_value());
}

TEST(IdentityTest, OnlyPeopleHaveAnOperatorsRank) {
  const PeerIdentity person{"feed", "", Role::kOperator, "ann"};
  EXPECT_TRUE(person.IsAtLeast(Role::kViewer));
  EXPECT_TRUE(person.IsAtLeast(Role::kOperator));
  EXPECT_FALSE(person.IsAtLeast(Role::kAdmin));
  const PeerIdentity service{"feed", "", Role::kService, "shop"};
  EXPECT_FALSE(service.IsAtLeast(Role::kViewer));
  EXPECT_FALSE(service.IsAtLeast(Role::kNode));
}

TEST(CallerTest, SurvivesItsTextWithAndWithoutACertificate) {
  const std::vector<Caller> callers = {
      {"127.0.0.1:4000", std::nullopt},
      {"[::1]:4000", PeerIdentity{"feed", "", Role::kAdmin, "ann", true}}};
  for (const Caller& caller : callers) {
    const std::optional<Caller> read = ParseCaller(FormatCaller(caller));
    ASSERT_TRUE(read.has_value()) << caller.address;
    EXPECT_EQ(read->address, caller.address);
    EXPECT_TRUE(read->identity == caller.identity) << caller.address;
  }
  EXPECT_EQ(callers[0].Who(), "anonymous");
  EXPECT_EQ(callers[1].Who(), "admin ann");
}

TEST(CallerTest, ADamagedIdentityIsNotTakenForAnAnonymousCaller) {
  EXPECT_FALSE(ParseCaller("127.0.0.1:4000 ").has_value());
  EXPECT_FALSE(ParseCaller("127.0.0.1:4000 homeport://feed/_/king/ann").has_value());
}

// ---- The deny list.

TEST(DenyListTest, ReadsAFingerprintInEachUsualForm) {
  std::string plain;
  std::string with_colons;
  for (int i = 0; i < 32; ++i) {
    plain += "ab";
    with_colons += i == 0 ? "AB" : ":AB";
  }
  const std::vector<std::string> texts = {plain, with_colons, "sha256 Fingerprint=" + with_colons,
                                          "# Lost laptops\r\n\r\n  " + plain + " # Ann's\r\n"};
  for (const std::string& text : texts) {
    const Result<DenyList> list = DenyList::Parse(text, "denied.txt");
    ASSERT_TRUE(list.ok()) << list.status();
    EXPECT_TRUE(list->Denies(plain)) << text;
    EXPECT_FALSE(list->Denies(std::string(64, 'c'))) << text;
  }
}

TEST(DenyListTest, DeniesAnIdentityWithOrWithoutTheRightToBodies) {
  for (const char* text : {"homeport://feed/_/admin/ann", "homeport://feed/_/admin/ann?bodies"}) {
    const Result<DenyList> list = DenyList::Parse(text, "denied.txt");
    ASSERT_TRUE(list.ok()) << list.status();
    PeerIdentity person{"feed", "", Role::kAdmin, "ann"};
    EXPECT_TRUE(list->Denies(person)) << text;
    person.may_read_bodies = true;
    EXPECT_TRUE(list->Denies(person)) << text;
    person.name = "bob";
    EXPECT_FALSE(list->Denies(person)) << text;
  }
}

TEST(DenyListTest, AnErrorNamesTheFileAndTheLine) {
  const std::vector<std::string> lines = {"ann", std::string(63, 'a'), std::string(65, 'a'),
                                          std::string(64, 'g'), "homeport://feed/_/king/ann"};
  for (const std::string& line : lines) {
    const Status status = DenyList::Parse("# A comment\n\n" + line, "denied.txt").status();
    EXPECT_EQ(status.code(), Code::kBadRequest) << line;
    EXPECT_TRUE(Mentions(status.message(), "denied.txt:3:"));
  }
}

// ---- cluster.toml.

constexpr const char* kClusterFile = "/etc/homeport/cluster.toml";

// Parses a cluster of one region. `keys` stand after the required top-level keys.
Result<ClusterConfig> ClusterWith(const std::string& keys) {
  const std::string secret(kSecretDigits, 'a');
  const std::string text =
      "cluster = 'feed'\nshards = 8\ndata = 'data'\nsecret = '" + secret + "'\n" + keys + R"(
[[region]]
name = "sh"
incarnation = 1
gateway = "tcp://127.0.0.1:7100"
http = "127.0.0.1:7101"
replica = [{endpoint = "tcp://127.0.0.1:7110", http = "127.0.0.1:7111", zone = "a"},
           {endpoint = "tcp://127.0.0.1:7112", http = "127.0.0.1:7113", zone = "b"},
           {endpoint = "tcp://127.0.0.1:7114", http = "127.0.0.1:7115", zone = "c"}]
)";
  return ParseClusterConfig(text, kClusterFile);
}

TEST(SecurityKeysTest, AFileWithoutThemHasSecurityOffAndGainsNoneWhenWritten) {
  const Result<ClusterConfig> config = ClusterWith("");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_FALSE(config->security.is_on());
  EXPECT_TRUE(config->security == SecurityConfig());
  for (const char* key : {"tls =", "certs =", "_secrets =", "[auth]"}) {
    EXPECT_FALSE(Mentions(FormatClusterConfig(*config), key)) << key;
  }
}

TEST(SecurityKeysTest, EachTlsModeIsRead) {
  const std::vector<std::pair<std::string, TlsMode>> modes = {{"off", TlsMode::kOff},
                                                              {"allow", TlsMode::kAllow},
                                                              {"prefer", TlsMode::kPrefer},
                                                              {"require", TlsMode::kRequire}};
  for (const auto& [name, mode] : modes) {
    const Result<ClusterConfig> config = ClusterWith("tls = '" + name + "'");
    ASSERT_TRUE(config.ok()) << config.status();
    EXPECT_EQ(config->security.tls, mode) << name;
  }
}

TEST(SecurityKeysTest, EveryKeySurvivesWriting) {
  const std::string secrets = "accepted_secrets = ['" + std::string(kSecretDigits, 'B') +
                              "']\nretired_secrets = ['" + std::string(kSecretDigits, 'c') + "']";
  const Result<ClusterConfig> config = ClusterWith(secrets + R"(
tls = "require"
certs = "pki"
[auth]
issuer = "https://id.example"
audience = "chat"
subject = "uin"
keys = "keys.json"
jwks_url = "https://id.example/jwks"
jwks_ca = "id.crt"
hs256_secret_file = "hs256"
operator_tokens = true
user_rate = 7
[coordination]
kind = "etcd"
endpoints = ["http://127.0.0.1:2379"]
ca_file = "etcd/ca.crt"
cert_file = "etcd/client.crt"
key_file = "etcd/client.key"
user = "homeport"
password_file = "/run/password"
)");
  ASSERT_TRUE(config.ok()) << config.status();
  const AuthConfig auth{"https://id.example",      "chat",   "keys.json",
                        "https://id.example/jwks", "id.crt", "hs256",
                        SubjectForm::kUin,         true,     7};
  EXPECT_TRUE(config->security.auth == auth);
  EXPECT_EQ(config->security.accepted_secrets.at(0), std::string(kSecretDigits, 'b'));
  EXPECT_EQ(config->security.retired_secrets.at(0), std::string(kSecretDigits, 'c'));
  EXPECT_EQ(config->PathOf(config->security.certs), "/etc/homeport/pki");
  EXPECT_EQ(config->coordination.etcd.ca_file, "/etc/homeport/etcd/ca.crt");
  EXPECT_EQ(config->coordination.etcd.password_file, "/run/password");

  const Result<ClusterConfig> again =
      ParseClusterConfig(FormatClusterConfig(*config), kClusterFile);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_TRUE(again->security == config->security);
  EXPECT_TRUE(again->coordination == config->coordination);
}

TEST(SecurityKeysTest, AuthLimitsUsersAndMakesNoOperatorsByDefault) {
  const Result<ClusterConfig> config =
      ClusterWith("[auth]\nissuer = 'i'\naudience = 'a'\nsubject = 'name'\nkeys = 'k'");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_GT(config->security.auth.user_rate, 0U);
  EXPECT_FALSE(config->security.auth.operator_tokens);
}

TEST(SecurityKeysTest, AnErrorNamesTheKeyAndTheCause) {
  const std::string auth = "[auth]\nissuer = 'i'\naudience = 'a'\nsubject = 'name'\n";
  const std::string etcd = "[coordination]\nkind = 'etcd'\nendpoints = ['http://127.0.0.1:2379']\n";
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"tls = 'on'", R"(key tls: expected "off", "allow", "prefer" or "require", found "on")"},
      {"tls = true", "found a boolean"},
      {"certs = ''", "key certs: expected a directory"},
      {"accepted_secrets = ['abc']", "key accepted_secrets: expected a list"},
      {"retired_secrets = 'abc'", "key retired_secrets: expected a list"},
      {"auth = 1", "key auth: expected a table"},
      {"[auth]\naudience = 'a'\nsubject = 'name'\nkeys = 'k'", "key auth.issuer: expected"},
      {"[auth]\nissuer = 'i'\nsubject = 'name'\nkeys = 'k'", "key auth.audience: expected"},
      // With a default, a name that somebody chose at the provider could pass for another's uin.
      {"[auth]\nissuer = 'i'\naudience = 'a'\nkeys = 'k'", "key auth.subject: expected"},
      {"[auth]\nissuer = 'i'\naudience = 'a'\nsubject = 'mail'", "key auth.subject: expected"},
      {auth, "key auth.keys: expected a file with public keys, or else jwks_url"},
      {auth + "jwks_url = 'http://id.example/jwks'", "key auth.jwks_url: expected an https://"},
      {auth + "jwks_url = 'http://127.0.0.1.example/'", "key auth.jwks_url: expected an https://"},
      {auth + "jwks_url = 'file:///keys.json'", "key auth.jwks_url: expected an https://"},
      {auth + "keys = 'k'\nuser_rate = -1", "key auth.user_rate: expected a number"},
      {auth + "keys = 'k'\noperator_token = true", "did you mean operator_tokens?"},
      {etcd + "cert_file = 'c'", "expected both cert_file and key_file"},
      {etcd + "user = 'u'", "expected both user and password_file"}};
  for (const auto& [keys, cause] : cases) {
    const Status status = ClusterWith(keys).status();
    EXPECT_EQ(status.code(), Code::kBadRequest) << keys;
    EXPECT_TRUE(Mentions(status.message(), kClusterFile));
    EXPECT_TRUE(Mentions(status.message(), cause));
  }
}

TEST(SecurityKeysTest, AnErrorDoesNotShowAMistypedSecret) {
  const Status status = ClusterWith("accepted_secrets = ['5ec2e75ec2e7']").status();
  EXPECT_EQ(status.code(), Code::kBadRequest);
  EXPECT_FALSE(Mentions(status.message(), "5ec2e7"));
}

// ---- The rotation of the cluster's secret.

TEST(SecretRotationTest, SyncTokensOutliveEachStepButARetiredSecretGivesNoAuthority) {
  const std::string old_secret(kSecretDigits, '1');
  const std::string new_secret(kSecretDigits, '2');
  Snapshot snapshot;
  snapshot.user = Uin(MakeId(Incarnation(1), 7));
  snapshot.messages.version = Version(9);
  const auto token_of = [&](const SnapshotKey& key) {
    return FormatSnapshot(key, snapshot).value();
  };
  const auto accepts = [&](const SnapshotKey& key, const std::string& token) {
    const Result<Snapshot> read = ParseSnapshot(key, token);
    return read.ok() && *read == snapshot;
  };
  const std::string old_token = token_of(SnapshotKey::FromSecret(old_secret));
  const std::string new_token = token_of(SnapshotKey::FromSecret(new_secret));

  ClusterConfig config;
  config.secret = old_secret;
  EXPECT_FALSE(accepts(SyncKeyOf(config), new_token));

  config.security.accepted_secrets.assign(1, new_secret);
  EXPECT_EQ(token_of(SyncKeyOf(config)), old_token);
  EXPECT_TRUE(accepts(SyncKeyOf(config), new_token));

  config.secret = new_secret;
  config.security.accepted_secrets.assign(1, old_secret);
  EXPECT_EQ(token_of(SyncKeyOf(config)), new_token);
  EXPECT_TRUE(accepts(SyncKeyOf(config), old_token));
  EXPECT_TRUE(accepts(SealingKeyOf(config), old_token));

  config.security.accepted_secrets.clear();
  config.security.retired_secrets.assign(1, old_secret);
  EXPECT_TRUE(accepts(SyncKeyOf(config), old_token));
  EXPECT_FALSE(accepts(SealingKeyOf(config), old_token));

  config.security.retired_secrets.clear();
  EXPECT_FALSE(accepts(SyncKeyOf(config), old_token));
  EXPECT_TRUE(accepts(SyncKeyOf(config), new_token));
}

}  // namespace
}  // namespace homeport::core
