// TokenSigner issues ES256 tokens. It serves `homeport token`, benchmarks and tests. In production
// the application or its identity provider issues the tokens, and no server has the private key.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "core/config/security_config.h"
#include "core/security/claims.h"

namespace homeport::core {

class TokenSigner {
 public:
  // Returns a new private key as PEM text.
  static std::string NewKey();
  // Returns kBadRequest, naming `file`, unless `pem` is a private key on P-256.
  static Result<TokenSigner> FromKey(std::string_view pem, const std::string& file);

  // Returns the JWKS with which servers verify this signer's tokens.
  std::string PublicKeys() const;
  std::string Sign(const Claims& claims, const AuthConfig& config) const;
  // Signs any payload.
  std::string Sign(std::string_view payload) const;

 private:
  struct Key;
  std::shared_ptr<const Key> key_;
};

}  // namespace homeport::core
