// The verification of tokens. The tests sign with OpenSSL, so that they can write any header and do
// not depend on the library that verifies.
#include <gtest/gtest.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/pem.h>

#include <array>
#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/io/clock.h"
#include "core/security/audit_record.h"
#include "core/tests/security/scratch_directory.h"
#include "core/text.h"
#include "core/tls/openssl.h"
#include "core/tokens/jwt.h"
#include "core/tokens/token_signer.h"
#include "core/tokens/token_verifier.h"

namespace homeport::core {
namespace {

constexpr int kCoordinateBytes = 32;

const unsigned char* UnsignedBytes(const std::string& text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// Returns the number in big-endian order, padded to `size` bytes unless that is 0.
std::string BigEndian(const BIGNUM* number, int size) {
  if (size == 0) size = BN_num_bytes(number);
  std::string bytes(static_cast<size_t>(size), '\0');
  BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()), size);
  return bytes;
}

// The key of an identity provider.
class IssuerKey {
 public:
  static IssuerKey Ec(const char* curve = "P-256") {
    return IssuerKey(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", curve));
  }
  static IssuerKey Rsa(size_t bits = 2048) {
    return IssuerKey(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", bits));
  }
  static IssuerKey Hmac(const std::string& secret) {
    return IssuerKey(
        EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, nullptr, UnsignedBytes(secret), secret.size()));
  }

  std::string PrivatePem() const { return openssl::PemOf(key_.get()); }
  std::string PublicPem() const {
    const openssl::Bio bio(BIO_new(BIO_s_mem()));
    CHECK(PEM_write_bio_PUBKEY(bio.get(), key_.get()) == 1, "the key has a public part");
    std::string text(BIO_ctrl_pending(bio.get()), '\0');
    BIO_read(bio.get(), text.data(), static_cast<int>(text.size()));
    return text;
  }
  // `more` holds further members, each followed by a comma.
  std::string Jwk(const std::string& more = "") const {
    if (EVP_PKEY_is_a(key_.get(), "RSA") == 1) {
      return "{" + more + R"("kty": "RSA", "n": ")" + Parameter(OSSL_PKEY_PARAM_RSA_N, 0) +
             R"(", "e": ")" + Parameter(OSSL_PKEY_PARAM_RSA_E, 0) + "\"}";
    }
    return "{" + more + R"("kty": "EC", "crv": "P-256", "x": ")" +
           Parameter(OSSL_PKEY_PARAM_EC_PUB_X, kCoordinateBytes) + R"(", "y": ")" +
           Parameter(OSSL_PKEY_PARAM_EC_PUB_Y, kCoordinateBytes) + "\"}";
  }

  // Signs with the key's own algorithm, whatever the header says.
  std::string Sign(const std::string& header, const std::string& payload) const {
    const std::string text = Base64Url(header) + '.' + Base64Url(payload);
    const openssl::Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
    std::array<unsigned char, 512> bytes{};
    size_t size = bytes.size();
    const bool is_signed =
        EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) == 1 &&
        EVP_DigestSign(context.get(), bytes.data(), &size, UnsignedBytes(text), text.size()) == 1;
    CHECK(is_signed, "the key signs", openssl::TakeError());
    std::string signature(reinterpret_cast<const char*>(bytes.data()), size);
    if (EVP_PKEY_is_a(key_.get(), "EC") == 1) {  // A JWS has the two numbers without their DER.
      const unsigned char* der = bytes.data();
      const openssl::Owned<ECDSA_SIG, ECDSA_SIG_free> numbers(
          d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size)));
      signature = BigEndian(ECDSA_SIG_get0_r(numbers.get()), kCoordinateBytes) +
                  BigEndian(ECDSA_SIG_get0_s(numbers.get()), kCoordinateBytes);
    }
    return text + '.' + Base64Url(signature);
  }

 private:
  explicit IssuerKey(EVP_PKEY* key) : key_(key) { CHECK(key != nullptr, "OpenSSL makes the key"); }

  std::string Parameter(const char* name, int size) const {
    BIGNUM* raw = nullptr;
    CHECK(EVP_PKEY_get_bn_param(key_.get(), name, &raw) == 1, "the key has it", name);
    const openssl::Owned<BIGNUM, BN_free> number(raw);
    return Base64Url(BigEndian(number.get(), size));
  }

  openssl::Key key_;
};

constexpr const char* kEs256 = R"({"alg": "ES256"})";
constexpr const char* kRs256 = R"({"alg": "RS256"})";
constexpr const char* kHs256 = R"({"alg": "HS256"})";

// Returns valid claims with the changes of a JSON merge patch, in which null removes a claim.
std::string PayloadWith(const std::string& patch = "{}") {
  nlohmann::json payload = nlohmann::json::parse(
      R"({"iss": "issuer", "aud": "chat", "sub": "alice", "iat": 1000, "exp": 9000000000})");
  payload.merge_patch(nlohmann::json::parse(patch));
  return payload.dump();
}

AuthConfig ChatAuth() {
  AuthConfig config;
  config.issuer = "issuer";
  config.audience = "chat";
  return config;
}

// Returns "ok", or the reason under which the refusal is counted.
std::string VerdictOf(const Status& status) {
  if (status.ok()) return "ok";
  if (status.code() != Code::kUnauthenticated) return status.ToString();
  return std::string(kRefusalNames.at(status.detail()));
}

// ---- Signatures and keys.

class TokenVerifierTest : public testing::Test {
 protected:
  // `keys` and `secret` are the contents of the two files. An empty one is not configured.
  Status Configure(const std::string& keys, const std::string& secret = "") {
    verifier_.reset();
    TokenVerifierOptions options;
    options.config = ChatAuth();
    options.saved_jwks = directory_.PathOf("saved-jwks");
    if (!keys.empty()) options.config.keys = directory_.Write("keys", keys);
    if (!secret.empty()) options.config.hs256_secret_file = directory_.Write("secret", secret);
    ASSIGN_OR_RETURN(verifier_, TokenVerifier::Open(options));
    return {};
  }
  std::string Verdict(const std::string& token) const {
    return VerdictOf(verifier_->Verify(token).status());
  }
  template <class Condition>
  static bool Becomes(const Condition& is_true) {
    const Instant deadline = SteadyNow() + std::chrono::minutes(1);
    while (!is_true()) {
      if (SteadyNow() > deadline) return false;
      std::this_thread::yield();
    }
    return true;
  }

  ScratchDirectory directory_;
  const IssuerKey ec_ = IssuerKey::Ec();
  const std::string payload_ = PayloadWith();
  std::shared_ptr<TokenVerifier> verifier_;
};

TEST_F(TokenVerifierTest, AcceptsEs256AndRs256WithKeysAsPemOrJwks) {
  const IssuerKey rsa = IssuerKey::Rsa();
  const std::vector<std::string> files = {ec_.PublicPem() + rsa.PublicPem(),
                                          R"({"keys": [)" + ec_.Jwk() + ", " + rsa.Jwk() + "]}"};
  for (const std::string& file : files) {
    ASSERT_TRUE(Configure(file).ok()) << file;
    EXPECT_EQ(Verdict(ec_.Sign(kEs256, payload_)), "ok") << file;
    EXPECT_EQ(Verdict(rsa.Sign(kRs256, payload_)), "ok") << file;
  }
}

TEST_F(TokenVerifierTest, AcceptsHs256OnlyIfASecretIsConfigured) {
  const std::string secret(32, 's');
  const std::string token = IssuerKey::Hmac(secret).Sign(kHs256, payload_);
  ASSERT_TRUE(Configure(ec_.Jwk()).ok());
  EXPECT_EQ(Verdict(token), "bad_token");
  ASSERT_TRUE(Configure(ec_.Jwk(), secret + '\n').ok());
  EXPECT_EQ(Verdict(token), "ok");
  EXPECT_EQ(Verdict(IssuerKey::Hmac(std::string(32, 't')).Sign(kHs256, payload_)), "bad_token");
  EXPECT_TRUE(Mentions(Configure("", "short").message(), "at least 32 bytes"));
}

TEST_F(TokenVerifierTest, RefusesAlgNone) {
  ASSERT_TRUE(Configure(ec_.PublicPem(), std::string(32, 's')).ok());
  for (const char* header : {R"({"alg": "none"})", R"({"alg": "None"})", R"({"alg": ""})",
                             R"({"alg": null})", R"({"alg": "ES256", "alg": "none"})", "{}"}) {
    const std::string token = ec_.Sign(header, payload_);
    EXPECT_EQ(Verdict(token), "bad_token") << header;
    EXPECT_EQ(Verdict(token.substr(0, token.rfind('.') + 1)), "bad_token") << header;
  }
}

TEST_F(TokenVerifierTest, TheConfiguredKeyFixesTheAlgorithm) {
  const IssuerKey rsa = IssuerKey::Rsa();
  const std::string file = ec_.PublicPem() + rsa.PublicPem();
  const std::vector<std::string> tokens = {ec_.Sign(kRs256, payload_),
                                           ec_.Sign(kHs256, payload_),
                                           ec_.Sign(R"({"alg": "ES384"})", payload_),
                                           rsa.Sign(kEs256, payload_),
                                           rsa.Sign(R"({"alg": "PS256"})", payload_),
                                           IssuerKey::Hmac(file).Sign(kHs256, payload_),
                                           IssuerKey::Hmac(rsa.PublicPem()).Sign(kHs256, payload_),
                                           IssuerKey::Hmac(ec_.PublicPem()).Sign(kHs256, payload_)};
  for (const std::string& secret : {std::string(), std::string(32, 's')}) {
    ASSERT_TRUE(Configure(file, secret).ok());
    for (size_t i = 0; i < tokens.size(); ++i) EXPECT_EQ(Verdict(tokens[i]), "bad_token") << i;
  }
}

TEST_F(TokenVerifierTest, AHeaderNeverSuppliesAKey) {
  const IssuerKey other = IssuerKey::Ec();
  const std::string url = "file://" + directory_.Write("other", other.Jwk());
  const std::vector<std::string> headers = {R"({"alg": "ES256", "jwk": )" + other.Jwk() + "}",
                                            R"({"alg": "ES256", "jku": ")" + url + "\"}",
                                            R"({"alg": "ES256", "x5u": ")" + url + "\"}"};
  ASSERT_TRUE(Configure(ec_.PublicPem()).ok());
  for (const std::string& header : headers) {
    EXPECT_EQ(Verdict(other.Sign(header, payload_)), "bad_token") << header;
    EXPECT_EQ(Verdict(ec_.Sign(header, payload_)), "ok") << header;
  }
}

TEST_F(TokenVerifierTest, AKeyIdSelectsAmongTheConfiguredKeys) {
  const IssuerKey second = IssuerKey::Ec();
  const std::string keys = ec_.Jwk(R"("kid": "a",)") + ", " + second.Jwk(R"("kid": "b",)");
  ASSERT_TRUE(Configure(R"({"keys": [)" + keys + "]}").ok());
  EXPECT_EQ(Verdict(second.Sign(R"({"alg": "ES256", "kid": "b"})", payload_)), "ok");
  EXPECT_EQ(Verdict(second.Sign(R"({"alg": "ES256", "kid": "a"})", payload_)), "bad_token");
  EXPECT_EQ(Verdict(second.Sign(R"({"alg": "ES256", "kid": "c"})", payload_)), "bad_token");
  EXPECT_EQ(Verdict(second.Sign(kEs256, payload_)), "ok");
}

TEST_F(TokenVerifierTest, RefusesMalformedAndAlteredTokens) {
  ASSERT_TRUE(Configure(ec_.PublicPem()).ok());
  const std::string good = ec_.Sign(kEs256, payload_);
  const std::string head = Base64Url(kEs256) + '.';
  const std::string signature = good.substr(good.rfind('.'));
  const std::vector<std::string> tokens = {
      "x",
      "..",
      "a.b.c",
      good + ".x",
      good.substr(0, good.rfind('.')),
      good.substr(0, good.size() - 4),
      head + Base64Url(PayloadWith(R"({"sub": "bob"})")) + signature,
      head + Base64Url(payload_) + '.' + Base64Url(std::string(64, '\0')),
      ec_.Sign("[]", payload_),
      ec_.Sign(R"({"alg": "ES256", "crit": ["b64"]})", payload_),
      ec_.Sign(kEs256, "not JSON")};
  EXPECT_EQ(Verdict(good), "ok");
  EXPECT_EQ(Verdict(""), "no_token");
  for (const std::string& token : tokens) EXPECT_EQ(Verdict(token), "bad_token") << token;
}

TEST_F(TokenVerifierTest, RefusesATooLongTokenWithoutCheckingItsSignature) {
  ASSERT_TRUE(Configure(ec_.PublicPem()).ok());
  const std::string padded = PayloadWith(R"({"pad": ")" + std::string(kTokenTextMax, 'x') + "\"}");
  EXPECT_EQ(Verdict(ec_.Sign(kEs256, padded)), "bad_token");
  EXPECT_EQ(verifier_->signatures_checked(), 0U);
}

TEST_F(TokenVerifierTest, ASignatureDoesNotExcuseTheClaims) {
  ASSERT_TRUE(Configure(ec_.PublicPem()).ok());
  EXPECT_EQ(Verdict(ec_.Sign(kEs256, PayloadWith(R"({"exp": 2000})"))), "expired");
  EXPECT_EQ(Verdict(ec_.Sign(kEs256, PayloadWith(R"({"aud": "mail"})"))), "bad_token");
}

TEST_F(TokenVerifierTest, ChecksTheSignatureOfATokenOnce) {
  ASSERT_TRUE(Configure(ec_.PublicPem()).ok());
  const std::string token = ec_.Sign(kEs256, payload_);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Verdict(token), "ok");
  EXPECT_EQ(verifier_->signatures_checked(), 1U);
}

TEST_F(TokenVerifierTest, AWithdrawnKeyEndsItsTokensButABadFileKeepsTheOldKeys) {
  ASSERT_TRUE(Configure(ec_.PublicPem()).ok());
  const std::string token = ec_.Sign(kEs256, payload_);
  EXPECT_EQ(Verdict(token), "ok");
  directory_.Write("keys", "nonsense");
  ASSERT_TRUE(Becomes([&] { return verifier_->HasKeyTrouble(); }));
  EXPECT_EQ(Verdict(ec_.Sign(kEs256, PayloadWith(R"({"sub": "bob"})"))), "ok");

  const IssuerKey next = IssuerKey::Ec();
  directory_.Write("keys", next.PublicPem());
  ASSERT_TRUE(Becomes([&] { return !verifier_->HasKeyTrouble(); }));
  EXPECT_EQ(Verdict(token), "bad_token");
  EXPECT_EQ(Verdict(next.Sign(kEs256, payload_)), "ok");
}

TEST_F(TokenVerifierTest, AKeyFileWithoutAUsableKeyIsNamedWithTheCause) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"nonsense", "no usable key"},
      {R"({"keys": []})", "no usable key"},
      {R"({"keys": 7})", "to be a list"},
      {R"({"kty": "oct", "k": "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0"})", "no usable"},
      {ec_.Jwk(R"("use": "enc",)"), "no usable key"},
      {ec_.Jwk(R"("alg": "HS256",)"), "no usable key"},
      {IssuerKey::Ec("P-384").PublicPem(), "no usable key"},
      {IssuerKey::Rsa(1024).PublicPem(), "no usable key"},
      {ec_.PrivatePem(), "holds a private key"}};
  for (const auto& [file, cause] : cases) {
    const Status status = Configure(file);
    EXPECT_EQ(status.code(), Code::kBadRequest) << file;
    EXPECT_TRUE(Mentions(status.message(), directory_.PathOf("keys")));
    EXPECT_TRUE(Mentions(status.message(), cause));
  }
}

TEST_F(TokenVerifierTest, AcceptsTheTokensOfOurOwnSigner) {
  const TokenSigner signer = TokenSigner::FromKey(TokenSigner::NewKey(), "key").value();
  ASSERT_TRUE(Configure(signer.PublicKeys()).ok());
  Claims claims;
  claims.subject = "shop";
  claims.issued_at = std::chrono::seconds(1000);
  claims.expires_at = std::chrono::seconds(9'000'000'000);
  claims.device = DeviceNumber(3);
  claims.is_service = true;
  const Result<ClaimsPtr> verified = verifier_->Verify(signer.Sign(claims, ChatAuth()));
  ASSERT_TRUE(verified.ok()) << verified.status();
  const Claims& read = **verified;
  EXPECT_EQ(read.subject, "shop");
  EXPECT_EQ(read.issued_at.count(), claims.issued_at.count());
  EXPECT_EQ(read.expires_at.count(), claims.expires_at.count());
  EXPECT_EQ(read.device, claims.device);
  EXPECT_TRUE(read.is_service);
}

// ---- Claims.

constexpr WallMs kClaimsReadAt = std::chrono::seconds(5000);

Result<Claims> ClaimsWith(const std::string& patch, const AuthConfig& config = ChatAuth()) {
  return ReadClaims(PayloadWith(patch), config, kClaimsReadAt);
}

TEST(KeyFileTest, BrokenJsonIsNamedAsTheCause) {
  const Status read = KeySet().AddPublicKeys(R"({"keys": [],})", "keys.json");
  EXPECT_EQ(read.message(), "keys.json holds no usable key, because it is not a JSON object");
}

TEST(ClaimsTest, AMissingOrWrongClaimIsRefusedByName) {
  const std::vector<std::pair<std::string, std::vector<std::string>>> cases = {
      {"iss", {"null", R"("other")", R"("Issuer")", R"("issuer/")", R"(["issuer"])", "7"}},
      {"aud", {"null", R"("mail")", R"("chat mail")", R"(["mail"])", "[]", R"({"a": "chat"})"}},
      {"sub", {"null", R"("")", "7", R"(["alice"])", '"' + std::string(256, 'a') + '"'}},
      {"exp", {"null", R"("9000")", "-1", "1800000000000", "true"}},
      {"iat", {"null", R"("1000")", "-1", "8600"}},
      {"nbf", {R"("1000")", "8600"}},
      {"homeport_device", {"0", "-1", "65536", "1.5", R"("2x")", "[]"}}};
  for (const auto& [name, values] : cases) {
    const std::string quoted = '"' + name + '"';
    for (const std::string& value : values) {
      std::string patch = "{";
      patch.append(quoted).append(": ").append(value).append("}");
      const Status status = ClaimsWith(patch).status();
      EXPECT_EQ(VerdictOf(status), "bad_token") << patch;
      EXPECT_TRUE(Mentions(status.message(), quoted)) << patch;
    }
  }
}

TEST(ClaimsTest, AcceptsTheFormsThatProvidersUse) {
  for (const char* patch : {"{}", R"({"aud": ["mail", "chat"]})", R"({"aud": ["chat"]})",
                            R"({"exp": 5000.5})", R"({"nbf": 5000})", R"({"iat": 5001})",
                            R"({"homeport_device": "2"})", R"({"email": "alice@mail.example"})"}) {
    const Result<Claims> claims = ClaimsWith(patch);
    ASSERT_TRUE(claims.ok()) << patch << claims.status();
    EXPECT_EQ(claims->subject, "alice");
    EXPECT_TRUE(claims->is_user());
  }
}

TEST(ClaimsTest, ATokenEndsExactlyAtItsExpiry) {
  const std::string payload = PayloadWith(R"({"exp": 5000})");
  EXPECT_EQ(VerdictOf(ReadClaims(payload, ChatAuth(), kClaimsReadAt - WallMs(1)).status()), "ok");
  EXPECT_EQ(VerdictOf(ReadClaims(payload, ChatAuth(), kClaimsReadAt).status()), "expired");
}

// Otherwise a revocation would not end the connections that such a token has opened.
TEST(ClaimsTest, ATokenFromAnIssuerWhoseClockIsAheadCountsAsIssuedNow) {
  const Result<Claims> claims = ClaimsWith(R"({"iat": 5020, "exp": 9000})");
  ASSERT_TRUE(claims.ok());
  EXPECT_EQ(claims->issued_at, kClaimsReadAt);
}

TEST(ClaimsTest, OnlyTheServiceScopeMakesAService) {
  EXPECT_TRUE(ClaimsWith(R"({"scope": "openid homeport:service"})")->is_service);
  EXPECT_TRUE(ClaimsWith(R"({"scp": ["openid", "homeport:service"]})")->is_service);
  EXPECT_TRUE(
      ClaimsWith(R"({"scope": "service homeport:services x-homeport:service"})")->is_user());
}

TEST(ClaimsTest, ScopesMakeAnOperatorOnlyIfTheClusterAllowsIt) {
  const std::string scopes = R"({"scope": "homeport:admin homeport:viewer homeport:bodies"})";
  EXPECT_TRUE(ClaimsWith(scopes)->is_user());
  EXPECT_FALSE(ClaimsWith(scopes)->may_read_bodies);

  AuthConfig config = ChatAuth();
  config.operator_tokens = true;
  EXPECT_TRUE(ClaimsWith(scopes, config)->operator_role == Role::kAdmin);
  EXPECT_TRUE(ClaimsWith(scopes, config)->may_read_bodies);
  EXPECT_FALSE(ClaimsWith(R"({"scope": "homeport:admin"})", config)->may_read_bodies);
  EXPECT_TRUE(ClaimsWith(R"({"scope": "homeport:node"})", config)->is_user());
}

}  // namespace
}  // namespace homeport::core
