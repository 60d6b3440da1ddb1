// TokenVerifier is the Authenticator of a server.
//
// It remembers valid tokens by their hash, so a token's signature is checked once. A thread of its
// own reloads the key files and fetches the JWKS URL, so Verify never waits for a disk or a
// network. The last JWKS is kept on disk, which lets a process start while the identity provider is
// unreachable. Thread safe.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <unordered_map>

#include "core/config/security_config.h"
#include "core/security/claims.h"
#include "core/tokens/key_set.h"

namespace homeport::core {

struct TokenVerifierOptions {
  AuthConfig config;       // Its paths are absolute, or relative to the working directory.
  std::string saved_jwks;  // The file in which the last fetched JWKS is kept.
  size_t remembered_max = 1 << 20;
  Duration fetch_every = std::chrono::minutes(5);
  // The wait after a failed fetch, and the least time between fetches for unknown keys.
  Duration fetch_again_after = std::chrono::seconds(5);
};

class TokenVerifier final : public Authenticator {
 public:
  // Fails if a key file is missing or invalid. It does not wait for the JWKS URL.
  static Result<std::shared_ptr<TokenVerifier>> Open(TokenVerifierOptions options);
  explicit TokenVerifier(TokenVerifierOptions options);
  ~TokenVerifier() override;
  TokenVerifier(const TokenVerifier&) = delete;
  TokenVerifier& operator=(const TokenVerifier&) = delete;

  Result<ClaimsPtr> Verify(std::string_view token) override;
  WallMs Now() const override;
  bool HasKeyTrouble() const override { return has_trouble_; }

  // The number of tokens whose signature had to be checked.
  uint64_t signatures_checked() const { return signatures_checked_; }

 private:
  // SipHash with 128 bits of output. Its key never leaves the process, so nobody can construct a
  // text with the digest of a valid token.
  using Digest = std::array<uint64_t, 2>;
  struct DigestHash {
    size_t operator()(const Digest& digest) const { return digest[0]; }
  };
  using Remembered = std::unordered_map<Digest, ClaimsPtr, DigestHash>;
  struct Sources {
    std::string keys;
    std::string secret;
    std::string jwks;
    bool operator==(const Sources&) const = default;
  };

  Result<Sources> ReadFiles() const;
  Status Use(const Sources& sources);
  Status Fetch();
  void Run();
  void Remember(const Digest& digest, ClaimsPtr claims, Remembered* forgotten);

  const TokenVerifierOptions options_;
  std::array<unsigned char, 16> digest_key_{};
  Sources sources_;  // After Open, only the thread uses it.
  std::atomic<uint64_t> signatures_checked_ = 0;
  std::atomic<bool> has_trouble_ = false;
  std::atomic<bool> stop_ = false;
  std::mutex mutex_;  // It guards the members below.
  std::condition_variable changed_;
  std::shared_ptr<const KeySet> keys_;
  // When `recent_` is full it replaces `older_`. A token that is used again moves back.
  Remembered recent_;
  Remembered older_;
  bool wants_fetch_ = false;
  std::thread thread_;
};

}  // namespace homeport::core
