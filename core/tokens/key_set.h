// KeySet holds the keys with which tokens are verified.
//
// Each key has exactly one algorithm, which follows from its type: ES256 for a key on P-256, RS256
// for an RSA key, and HS256 for a secret. A token's header only selects among these keys. It can
// never supply one, or change a key's algorithm.
//
// A KeySet is thread safe once it is filled.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/status.h"

namespace homeport::core {

class KeySet {
 public:
  static constexpr size_t kKeysMax = 64;
  static constexpr size_t kSecretBytesMin = 32;

  // Adds the public keys in a JWKS, in a single JWK, or in PEM text. Keys of other types or uses
  // are skipped. Returns kBadRequest, naming `source`, if no key is left.
  Status AddPublicKeys(std::string_view text, const std::string& source);
  Status AddSecret(std::string_view secret, const std::string& source);
  bool empty() const { return keys_.empty(); }

  // Returns the payload of a compact JWS that one of the keys has signed, or kUnauthenticated. Sets
  // `*is_key_unknown` if newer keys might accept the token.
  Result<std::string> Open(std::string_view token, bool* is_key_unknown) const;

 private:
  struct Key;
  std::vector<std::shared_ptr<const Key>> keys_;
};

}  // namespace homeport::core
