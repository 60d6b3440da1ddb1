#include "core/tokens/key_set.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "core/security/audit_record.h"
#include "core/text.h"
#include "core/tokens/jose.h"

namespace homeport::core {

struct KeySet::Key {
  std::string id;  // Empty if the key has none.
  std::string algorithm;
  jose::Jwk jwk;
  size_t signature_bytes = 0;
};

namespace {

using jose::TextOf;

constexpr size_t kRsaBytesMin = 2048 / 8;
constexpr size_t kRsaBytesMax = 8192 / 8;
constexpr size_t kEcCoordinateBytes = 32;
constexpr size_t kHmacBytes = 32;
// A token without a key id could otherwise cost one verification for every key.
constexpr size_t kKeysTriedMax = 4;

// Returns the length of a JWK's big-endian number, or 0 if it is not base64url.
size_t NumberBytes(const std::string& text) {
  const std::string bytes = FromBase64Url(text).value_or("");
  return bytes.size() - std::min(bytes.find_first_not_of('\0'), bytes.size());
}

// Some providers pad their numbers, although RFC 7515 forbids it.
std::string NumberOf(const nlohmann::json& jwk, const char* name) {
  const std::string text = TextOf(jwk, name);
  return text.substr(0, text.find('='));
}

nlohmann::json JwksOfPem(std::string_view pem) {
  nlohmann::json keys = nlohmann::json::array();
  const openssl::Bio bio = openssl::ReaderOf(pem);
  // Without this callback, OpenSSL would ask for the passphrase of an encrypted block.
  const auto refuse = [](char*, int, int, void*) { return -1; };
  while (const openssl::Key key{PEM_read_bio_PUBKEY(bio.get(), nullptr, refuse, nullptr)}) {
    keys.push_back(jose::JwkOf(key.get(), false));
  }
  if (const auto certificates = openssl::ParseCertificates(pem, ""); certificates.ok()) {
    // Any further certificates are those of CAs, whose keys must not sign tokens.
    const EVP_PKEY* key = X509_get0_pubkey(certificates->front().get());
    if (key != nullptr) keys.push_back(jose::JwkOf(key, false));
  }
  ERR_clear_error();
  return keys;
}

Status BadToken(std::string why) {
  return Unauthenticated(Refusal::kBadToken, std::move(why));
}

}  // namespace

Status KeySet::AddPublicKeys(std::string_view text, const std::string& source) {
  if (text.find("PRIVATE KEY-----") != std::string_view::npos) {
    return Status::BadRequest(fmt::format(
        "{} holds a private key; servers need only the public one: `openssl pkey -pubout`",
        source));
  }
  nlohmann::json listed = nlohmann::json::parse(text, nullptr, false);
  if (listed.is_object()) {
    listed = listed.contains("keys") ? nlohmann::json(std::move(listed["keys"]))
                                     : nlohmann::json::array({std::move(listed)});
  } else if (text.find("-----BEGIN") == text.npos && text.find('{') != text.npos) {
    return Status::BadRequest(source + " holds no usable key, because it is not a JSON object");
  } else {
    listed = JwksOfPem(text);
  }
  if (!listed.is_array() || listed.size() > kKeysMax) {
    return Status::BadRequest(
        fmt::format("{}: expected \"keys\" to be a list of at most {} keys", source, kKeysMax));
  }
  const size_t before = keys_.size();
  for (const nlohmann::json& jwk : listed) {
    Key key{TextOf(jwk, "kid"), "", nullptr};
    // Only the public members are copied, so nothing else in the JWK reaches the library.
    if (TextOf(jwk, "kty") == "RSA") {
      key.algorithm = "RS256";
      key.signature_bytes = NumberBytes(NumberOf(jwk, "n"));
      const size_t exponent_bytes = NumberBytes(NumberOf(jwk, "e"));
      if (key.signature_bytes < kRsaBytesMin || key.signature_bytes > kRsaBytesMax ||
          exponent_bytes == 0 || exponent_bytes > sizeof(uint64_t)) {
        continue;
      }
      key.jwk =
          jose::Import({{"kty", "RSA"}, {"n", NumberOf(jwk, "n")}, {"e", NumberOf(jwk, "e")}});
    } else if (TextOf(jwk, "kty") == "EC" && TextOf(jwk, "crv") == "P-256") {
      key.algorithm = "ES256";
      key.signature_bytes = 2 * kEcCoordinateBytes;
      const std::string x = NumberOf(jwk, "x");
      const std::string y = NumberOf(jwk, "y");
      if (NumberBytes(x) == 0 || NumberBytes(y) == 0) continue;
      key.jwk = jose::Import({{"kty", "EC"}, {"crv", "P-256"}, {"x", x}, {"y", y}});
    }
    const std::string algorithm = TextOf(jwk, "alg");
    const std::string use = TextOf(jwk, "use");
    if (key.jwk != nullptr && (algorithm.empty() || algorithm == key.algorithm) &&
        (use.empty() || use == "sig")) {
      keys_.push_back(std::make_shared<const Key>(std::move(key)));
    }
  }
  ERR_clear_error();
  if (keys_.size() > before) return {};
  return Status::BadRequest(
      fmt::format("{} holds no usable key; expected a JWKS, a JWK or PEM text with a public key on "
                  "P-256 (ES256) or of RSA with 2048 to 8192 bits (RS256)",
                  source));
}

Status KeySet::AddSecret(std::string_view secret, const std::string& source) {
  if (secret.size() < kSecretBytesMin) {
    return Status::BadRequest(fmt::format("{}: an HS256 secret needs at least {} bytes, found {}",
                                          source, kSecretBytesMin, secret.size()));
  }
  jose::Jwk jwk(cjose_jwk_create_oct_spec(reinterpret_cast<const uint8_t*>(secret.data()),
                                          secret.size(), nullptr));
  CHECK(jwk != nullptr, "out of memory");
  keys_.push_back(std::make_shared<const Key>(Key{"", "HS256", std::move(jwk), kHmacBytes}));
  return {};
}

Result<std::string> KeySet::Open(std::string_view token, bool* is_key_unknown) const {
  const Status malformed = BadToken("the token is not a signed JWT");
  if (std::ranges::count(token, '.') != 2) return malformed;
  const std::optional<std::string> header_text = FromBase64Url(token.substr(0, token.find('.')));
  const std::optional<std::string> signature = FromBase64Url(token.substr(token.rfind('.') + 1));
  if (!header_text || !signature) return malformed;
  const nlohmann::json header = nlohmann::json::parse(*header_text, nullptr, false);
  if (!header.is_object()) return malformed;
  if (header.contains("crit"))
    return BadToken("the token needs an extension that is not supported");
  const std::string algorithm = TextOf(header, "alg");
  const std::string id = TextOf(header, "kid");

  size_t tried = 0;
  for (const std::shared_ptr<const Key>& key : keys_) {
    if (key->algorithm != algorithm || (!id.empty() && !key->id.empty() && key->id != id)) continue;
    if (++tried > kKeysTriedMax) break;
    if (signature->size() != key->signature_bytes) continue;
    const jose::Jws jws(cjose_jws_import(token.data(), token.size(), nullptr));
    if (jws == nullptr) return malformed;
    // The library picks the algorithm by its own reading of the header, which must agree with ours.
    const char* seen = cjose_header_get(cjose_jws_get_protected(jws.get()), "alg", nullptr);
    uint8_t* payload = nullptr;
    size_t size = 0;
    const bool is_signed = seen != nullptr && key->algorithm == seen &&
                           cjose_jws_verify(jws.get(), key->jwk.get(), nullptr) &&
                           cjose_jws_get_plaintext(jws.get(), &payload, &size, nullptr);
    ERR_clear_error();
    if (is_signed) return std::string(reinterpret_cast<const char*>(payload), size);
  }
  *is_key_unknown = (algorithm == "ES256" || algorithm == "RS256") && (tried == 0 || id.empty());
  return BadToken(tried == 0 ? "no configured key has the token's algorithm and key id"
                             : "the token's signature is wrong");
}

}  // namespace homeport::core
