#include "core/tokens/token_signer.h"

#include <fmt/format.h>

#include <utility>

#include "core/check.h"
#include "core/json.h"
#include "core/tokens/jose.h"
#include "core/tokens/jwt.h"

namespace homeport::core {

struct TokenSigner::Key {
  jose::Jwk private_key;
  nlohmann::json public_key;
  std::string id;
};

std::string TokenSigner::NewKey() {
  return openssl::PemOf(openssl::NewKey().get());
}

Result<TokenSigner> TokenSigner::FromKey(std::string_view pem, const std::string& file) {
  constexpr size_t kIdLetters = 12;
  ASSIGN_OR_RETURN(const openssl::Key parsed, openssl::ParsePrivateKey(pem, file));
  const nlohmann::json jwk = jose::JwkOf(parsed.get(), true);
  Key key{jwk.contains("d") ? jose::Import(jwk) : nullptr, jose::JwkOf(parsed.get(), false),
          jose::TextOf(jwk, "x").substr(0, kIdLetters)};
  if (key.private_key == nullptr) {
    return Status::BadRequest(fmt::format("{} is not a key on the curve P-256", file));
  }
  key.public_key.update({{"kid", key.id}, {"alg", "ES256"}, {"use", "sig"}});
  TokenSigner signer;
  signer.key_ = std::make_shared<const Key>(std::move(key));
  return signer;
}

std::string TokenSigner::PublicKeys() const {
  return nlohmann::json({{"keys", nlohmann::json::array({key_->public_key})}}).dump(2) + '\n';
}

std::string TokenSigner::Sign(const Claims& claims, const AuthConfig& config) const {
  const auto seconds = [](WallMs time) {
    return std::chrono::floor<std::chrono::seconds>(time).count();
  };
  Json payload = {{"iss", config.issuer},
                  {"aud", config.audience},
                  {"sub", claims.subject},
                  {"iat", seconds(claims.issued_at)},
                  {"exp", seconds(claims.expires_at)}};
  if (claims.device != DeviceNumber()) payload["homeport_device"] = claims.device.value();
  std::string scope;
  const auto add = [&](std::string_view name) {
    scope += fmt::format("{}{}{}", scope.empty() ? "" : " ", kScopePrefix, name);
  };
  if (claims.is_service) add(RoleName(Role::kService));
  if (claims.operator_role) add(RoleName(*claims.operator_role));
  if (claims.may_read_bodies) add("bodies");
  if (!scope.empty()) payload["scope"] = scope;
  return Sign(ToText(payload));
}

std::string TokenSigner::Sign(std::string_view payload) const {
  const openssl::Owned<cjose_header_t, cjose_header_release> header(cjose_header_new(nullptr));
  CHECK(header != nullptr && cjose_header_set(header.get(), "alg", "ES256", nullptr) &&
            cjose_header_set(header.get(), "kid", key_->id.c_str(), nullptr),
        "out of memory");
  const jose::Jws jws(cjose_jws_sign(key_->private_key.get(), header.get(),
                                     reinterpret_cast<const uint8_t*>(payload.data()),
                                     payload.size(), nullptr));
  const char* text = nullptr;
  CHECK(jws != nullptr && cjose_jws_export(jws.get(), &text, nullptr), "an imported key signs");
  return text;
}

}  // namespace homeport::core
