#include "core/tokens/jose.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>

#include <algorithm>
#include <array>

#include "core/text.h"

namespace homeport::core::jose {
namespace {

constexpr int kCoordinateBytes = 32;

std::string ParameterOf(const EVP_PKEY* key, const char* name, int bytes_min) {
  BIGNUM* raw = nullptr;
  if (EVP_PKEY_get_bn_param(key, name, &raw) != 1) return "";
  const openssl::Owned<BIGNUM, BN_clear_free> number(raw);
  const int size = std::max(bytes_min, BN_num_bytes(raw));
  std::string bytes(static_cast<size_t>(size), '\0');
  BN_bn2binpad(raw, reinterpret_cast<unsigned char*>(bytes.data()), size);
  return Base64Url(bytes);
}

}  // namespace

nlohmann::json JwkOf(const EVP_PKEY* key, bool with_private_part) {
  if (EVP_PKEY_is_a(key, "RSA") == 1) {
    return {{"kty", "RSA"},
            {"n", ParameterOf(key, OSSL_PKEY_PARAM_RSA_N, 0)},
            {"e", ParameterOf(key, OSSL_PKEY_PARAM_RSA_E, 0)}};
  }
  std::array<char, 64> curve{};
  if (EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr) != 1 ||
      std::string_view(curve.data()) != SN_X9_62_prime256v1) {
    return nullptr;
  }
  nlohmann::json jwk = {{"kty", "EC"},
                        {"crv", "P-256"},
                        {"x", ParameterOf(key, OSSL_PKEY_PARAM_EC_PUB_X, kCoordinateBytes)},
                        {"y", ParameterOf(key, OSSL_PKEY_PARAM_EC_PUB_Y, kCoordinateBytes)}};
  if (with_private_part) jwk["d"] = ParameterOf(key, OSSL_PKEY_PARAM_PRIV_KEY, kCoordinateBytes);
  return jwk;
}

Jwk Import(const nlohmann::json& jwk) {
  const std::string text = jwk.dump();
  return Jwk(cjose_jwk_import(text.data(), text.size(), nullptr));
}

std::string TextOf(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

}  // namespace homeport::core::jose
