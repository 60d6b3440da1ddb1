// What security reads from certificates, other nodes, an operator's files, an identity provider
// and clients.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "core/check.h"
#include "core/security/audit_record.h"
#include "core/security/identity.h"
#include "core/text.h"
#include "core/tls/deny_list.h"
#include "core/tokens/jwt.h"
#include "core/tokens/key_set.h"
#include "router/api/stream_session.h"
#include "router/tests/access/fake_tokens.h"
#include "tests/fuzz/target.h"

namespace homeport::fuzz {
namespace {

// ---- Identities.

void RunIdentity(std::string_view bytes) {
  const std::optional<core::PeerIdentity> identity = core::ParseIdentity(bytes);
  CHECK(!identity || core::FormatIdentity(*identity) == bytes, "an identity has one text");
}

std::vector<std::string> IdentitySeeds() {
  return {core::FormatIdentity({"feed", "sh", core::Role::kNode, "node-1"}),
          core::FormatIdentity({"feed", "", core::Role::kCoordinator, "global"}),
          core::FormatIdentity({"feed", "", core::Role::kAdmin, "ann@ops", true})};
}

void RunCaller(std::string_view bytes) {
  const std::optional<core::Caller> caller = core::ParseCaller(bytes);
  CHECK(!caller || core::FormatCaller(*caller) == bytes, "a caller has one text");
}

std::vector<std::string> CallerSeeds() {
  return {"127.0.0.1:4000", "[::1]:4000 " + IdentitySeeds().back()};
}

void RunDenyList(std::string_view bytes) {
  const core::Result<core::DenyList> list = core::DenyList::Parse(bytes, "denied.txt");
  const core::PeerIdentity added{"feed", "", core::Role::kViewer, "added"};
  const core::Result<core::DenyList> longer =
      core::DenyList::Parse(std::string(bytes) + '\n' + core::FormatIdentity(added), "denied.txt");
  CHECK(longer.ok() == list.ok(), "a valid line neither spoils nor repairs a list");
  CHECK(!longer.ok() || longer->Denies(added), "no line hides a later one");
}

std::vector<std::string> DenyListSeeds() {
  return {"# A comment\r\n" + IdentitySeeds().back() + " # Lost\n" + std::string(64, 'a'),
          "sha256 Fingerprint=AB:CD:" + std::string(60, 'F')};
}

// ---- Tokens.

constexpr const char* kPublicJwk =
    R"({"kty": "EC", "crv": "P-256", "x": "FstPHMwLDAFRRdUpAD2e4np-BTDRFDglPowhY9VFPoY", )"
    R"("y": "mv-25s3ye07_Yxf-W9IIUGO-UB_GpzBsDQA8tWIQoNM"})";
constexpr const char* kPublicPem =
    "-----BEGIN PUBLIC KEY-----\n"
    "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEFstPHMwLDAFRRdUpAD2e4np+BTDR\n"
    "FDglPowhY9VFPoaa/7bmzfJ7Tv9jF/5b0ghQY75QH8anMGwNADy1YhCg0w==\n"
    "-----END PUBLIC KEY-----\n";
// It has the payload "signed", and is signed with HS256 and a secret of 32 times the letter s.
constexpr const char* kSignedToken =
    "eyJhbGciOiJIUzI1NiJ9.c2lnbmVk.XFg-dcfieB_ASBIwxX3HUx3e-glQHWC8nuHbNcpUeR4";

// It has the form of an RSA key of 2048 bits, which is all that reading it checks.
std::string RsaShapedJwk() {
  return R"({"kty": "RSA", "kid": "r", "use": "sig", "alg": "RS256", "e": "AQAB", "n": ")" +
         core::Base64Url(std::string(256, '\xc5')) + "\"}";
}

// Returns whether a key of the set has signed the token.
bool IsSignedByOneOf(const core::KeySet& keys, std::string_view token) {
  bool is_key_unknown = false;
  const core::Result<std::string> payload = keys.Open(token, &is_key_unknown);
  CHECK(payload.ok() ? *payload == "signed" : core::RefusalOf(payload.status()).has_value(),
        "only the signed payload is accepted, and any other is refused", payload.status());
  return payload.ok();
}

// Returns whether the set accepts a token with this header and a made-up signature of any of the
// three algorithms' sizes.
bool AcceptsUnsigned(const core::KeySet& keys, std::string_view header) {
  const std::string head = core::Base64Url(header) + ".e30.";
  const std::vector<size_t> sizes = {0, 32, 64, 256};
  return std::any_of(sizes.begin(), sizes.end(), [&](size_t size) {
    bool is_key_unknown = false;
    return keys.Open(head + core::Base64Url(std::string(size, '\1')), &is_key_unknown).ok();
  });
}

// The input is tried as a whole token, and as the JSON text of a header.
void RunTokenHeader(std::string_view bytes) {
  static const core::KeySet keys = [] {
    core::KeySet all;
    const bool is_filled = all.AddPublicKeys(kPublicJwk, "ec").ok() &&
                           all.AddPublicKeys(RsaShapedJwk(), "rsa").ok() &&
                           all.AddSecret(std::string(32, 's'), "secret").ok();
    CHECK(is_filled && IsSignedByOneOf(all, kSignedToken), "the fixed keys and token are valid");
    return all;
  }();
  IsSignedByOneOf(keys, bytes);
  CHECK(!AcceptsUnsigned(keys, bytes), "no header takes the place of a signature");
}

std::vector<std::string> TokenHeaderSeeds() {
  return {kSignedToken, R"({"alg": "ES256", "typ": "JWT"})", R"({"alg": "RS256", "kid": "r"})",
          R"({"alg": "HS256", "jwk": {"kty": "oct", "k": ""}})", R"({"alg": "none", "crit": []})"};
}

void RunTokenClaims(std::string_view bytes) {
  core::AuthConfig config;
  config.issuer = "i";
  config.audience = "a";
  const core::WallMs now = std::chrono::seconds(5000);
  for (const bool operator_tokens : {false, true}) {
    config.operator_tokens = operator_tokens;
    const core::Result<core::Claims> claims = core::ReadClaims(bytes, config, now);
    if (!claims.ok()) {
      CHECK(claims.status().code() == core::Code::kUnauthenticated, "bad claims are refused");
      continue;
    }
    CHECK(!claims->subject.empty() && claims->expires_at > now &&
              claims->issued_at <= now + core::kIssuerClockAheadMax,
          "accepted claims name somebody and are valid now");
    CHECK(operator_tokens || (!claims->operator_role && !claims->may_read_bodies),
          "a token makes no operator unless the cluster allows it");
  }
}

std::vector<std::string> TokenClaimsSeeds() {
  const std::string required = R"({"iss": "i", "sub": "alice", "iat": 1000, "exp": 9000.5, )";
  return {required + R"("aud": "a", "nbf": 1, "homeport_device": 2})",
          required + R"("aud": ["b", "a"], "scope": "homeport:admin homeport:bodies"})",
          required + R"("aud": "a", "scp": ["homeport:service"], "homeport_device": "3"})"};
}

void RunKeySet(std::string_view bytes) {
  core::KeySet keys;
  const core::Status added = keys.AddPublicKeys(bytes, "keys");
  CHECK(added.ok() != keys.empty(), "a file is accepted if it has a usable key", added);
  CHECK(!IsSignedByOneOf(keys, kSignedToken), "a file of public keys holds no secret");
  // An input may hold a weak key that accepts such a token, so only a crash is a failure here.
  AcceptsUnsigned(keys, R"({"alg": "ES256"})");
  AcceptsUnsigned(keys, R"({"alg": "RS256"})");
}

std::vector<std::string> KeySetSeeds() {
  return {kPublicJwk, kPublicPem, R"({"keys": [)" + RsaShapedJwk() + ", " + kPublicJwk + "]}"};
}

// ---- A WebSocket that needs a token.

// Each line is a message, and a second passes after each. The gateway responds to every other ask.
void RunStreamAuth(std::string_view bytes) {
  router::FakeTokens tokens;
  const std::vector<std::string> valid = {
      tokens.IssueToUser("alice", std::chrono::seconds(5)), tokens.IssueToUser("alice"),
      tokens.IssueToUser("281474976710663"), tokens.IssueToService("shop")};
  router::ResolvedAnswer found;
  found.bound = core::Uin(7);
  const std::vector<router::ResponseBody> responses = {
      found, router::NewsAnswer{}, core::Status::Unavailable("later"), core::TokenExpired()};
  const core::ClusterConfig config;
  router::StreamSession session(router::StreamOptions(), &config, router::ConnectionBucket(50));
  core::Instant now(std::chrono::seconds(1));
  session.RequireToken(now, &tokens);
  size_t asks = 0;
  bool is_closed = false;
  while (!bytes.empty()) {
    const std::string_view line = bytes.substr(0, bytes.find('\n'));
    bytes.remove_prefix(std::min(line.size() + 1, bytes.size()));
    router::StreamOutput out;
    session.OnText(now, line, &out);
    now += std::chrono::seconds(1);
    tokens.Pass(std::chrono::seconds(1));
    session.Tick(now, &out);
    for (size_t i = 0; i < out.asks.size(); ++i) {
      CHECK(std::find(valid.begin(), valid.end(), session.bearer_token()) != valid.end(),
            "nothing reaches the gateway without a verified token");
      if (asks++ % 2 != 0) continue;
      session.OnAnswer(now, out.asks[i].token, responses[asks / 2 % responses.size()], &out);
    }
    CHECK(!is_closed || (out.asks.empty() && out.sends.empty()), "nothing follows a close");
    is_closed = is_closed || out.close.has_value();
    CHECK(is_closed || !session.needs_token(), "the first message authenticates or closes");
  }
}

std::vector<std::string> StreamAuthSeeds() {
  const std::string subscribe = R"({"subscribe": {"user": "7"}})";
  return {"{\"auth\": \"token-0\"}\n" + subscribe + "\n{\"id\": 2, \"auth\": \"token-1\"}\n{}\n",
          "{\"id\": \"x\", \"auth\": {\"token\": \"token-2\"}}\n{\"auth\": \"token-3\"}\n",
          "{\"auth\": \"token-3\"}\n{\"hello\": {}}\n", subscribe};
}

}  // namespace

std::vector<FuzzTarget> SecurityTargets() {
  return {{"identity", RunIdentity, IdentitySeeds},
          {"caller", RunCaller, CallerSeeds},
          {"deny_list", RunDenyList, DenyListSeeds},
          {"token_header", RunTokenHeader, TokenHeaderSeeds},
          {"token_claims", RunTokenClaims, TokenClaimsSeeds},
          {"key_set", RunKeySet, KeySetSeeds},
          {"stream_auth", RunStreamAuth, StreamAuthSeeds}};
}

}  // namespace homeport::fuzz
