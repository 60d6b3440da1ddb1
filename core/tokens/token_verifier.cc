#include "core/tokens/token_verifier.h"

#include <sodium/core.h>
#include <sodium/crypto_shorthash_siphash24.h>
#include <sodium/randombytes.h>

#include <filesystem>
#include <utility>

#include "core/input.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/security/audit_record.h"
#include "core/tokens/jwks_fetch.h"
#include "core/tokens/jwt.h"

namespace homeport::core {
namespace {

constexpr uint64_t kKeyFileBytesMax = 256 << 10;
constexpr Duration kReadFilesEvery = std::chrono::seconds(1);

// Logs a failure unless it is the same as the last one.
void NoteOutcome(const Status& outcome, std::string* last_failure) {
  if (std::exchange(*last_failure, outcome.message()) == outcome.message() || outcome.ok()) return;
  LogWarn("token_keys_not_updated", {{"why", outcome.message()}});
}

}  // namespace

Result<std::shared_ptr<TokenVerifier>> TokenVerifier::Open(TokenVerifierOptions options) {
  auto verifier = std::make_shared<TokenVerifier>(std::move(options));
  ASSIGN_OR_RETURN(Sources sources, verifier->ReadFiles());
  RETURN_IF_ERROR(verifier->Use(sources));
  const std::string& url = verifier->options_.config.jwks_url;
  // The first line names the URL, so that the keys of a former provider are not used.
  const Result<std::string> saved = ReadFile(verifier->options_.saved_jwks);
  if (!url.empty() && saved.ok() && saved->starts_with(url + '\n')) {
    sources.jwks = saved->substr(url.size() + 1);
    std::string failure;
    NoteOutcome(verifier->Use(sources), &failure);
  }
  verifier->thread_ = std::thread([self = verifier.get()] { self->Run(); });
  return verifier;
}

TokenVerifier::TokenVerifier(TokenVerifierOptions options) : options_(std::move(options)) {
  CHECK(sodium_init() >= 0, "libsodium starts");
  randombytes_buf(digest_key_.data(), digest_key_.size());
}

TokenVerifier::~TokenVerifier() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

WallMs TokenVerifier::Now() const {
  return WallNow();
}

Result<ClaimsPtr> TokenVerifier::Verify(std::string_view token) {
  if (token.empty()) return TokenMissing();
  if (token.size() > kTokenTextMax) {
    return Unauthenticated(Refusal::kBadToken, "the token has more than 8 KiB");
  }
  Digest digest{};
  static_assert(sizeof digest == crypto_shorthash_siphashx24_BYTES &&
                sizeof digest_key_ == crypto_shorthash_siphashx24_KEYBYTES);
  crypto_shorthash_siphashx24(reinterpret_cast<unsigned char*>(digest.data()),
                              reinterpret_cast<const unsigned char*>(token.data()), token.size(),
                              digest_key_.data());
  Remembered forgotten;  // It is freed after the lock is released.
  std::shared_ptr<const KeySet> keys;
  {
    const std::lock_guard lock(mutex_);
    ClaimsPtr known;
    if (const auto found = recent_.find(digest); found != recent_.end()) {
      known = found->second;
    } else if (const auto old = older_.extract(digest)) {
      known = old.mapped();
      Remember(digest, known, &forgotten);
    }
    if (known != nullptr) {
      RETURN_IF_ERROR(CheckNotExpired(known->expires_at, Now()));
      return known;
    }
    keys = keys_;
  }
  if (keys->empty()) {
    return Status::Unavailable("the identity provider's keys have not been fetched yet; try again");
  }
  ++signatures_checked_;
  bool is_key_unknown = false;
  const Result<std::string> payload = keys->Open(token, &is_key_unknown);
  if (is_key_unknown) {
    const std::lock_guard lock(mutex_);
    if (!std::exchange(wants_fetch_, true)) changed_.notify_one();
  }
  RETURN_IF_ERROR(payload.status());
  ASSIGN_OR_RETURN(Claims read, ReadClaims(*payload, options_.config, Now()));
  const ClaimsPtr claims = std::make_shared<const Claims>(std::move(read));
  const std::lock_guard lock(mutex_);
  if (keys == keys_) Remember(digest, claims, &forgotten);
  return claims;
}

void TokenVerifier::Remember(const Digest& digest, ClaimsPtr claims, Remembered* forgotten) {
  if (2 * recent_.size() >= options_.remembered_max) {
    *forgotten = std::exchange(older_, std::exchange(recent_, {}));
  }
  recent_.emplace(digest, std::move(claims));
}

Result<TokenVerifier::Sources> TokenVerifier::ReadFiles() const {
  const AuthConfig& config = options_.config;
  Sources sources = sources_;
  if (!config.keys.empty()) {
    ASSIGN_OR_RETURN(sources.keys, ReadTextFile(config.keys, kKeyFileBytesMax));
  }
  if (!config.hs256_secret_file.empty()) {
    ASSIGN_OR_RETURN(const std::string text,
                     ReadTextFile(config.hs256_secret_file, kKeyFileBytesMax));
    sources.secret = Trimmed(std::string_view(text).substr(0, text.find_last_not_of('\n') + 1));
  }
  return sources;
}

Status TokenVerifier::Use(const Sources& sources) {
  const AuthConfig& config = options_.config;
  auto keys = std::make_shared<KeySet>();
  if (!config.keys.empty()) RETURN_IF_ERROR(keys->AddPublicKeys(sources.keys, config.keys));
  if (!config.hs256_secret_file.empty()) {
    RETURN_IF_ERROR(keys->AddSecret(sources.secret, config.hs256_secret_file));
  }
  if (!sources.jwks.empty()) {
    RETURN_IF_ERROR(keys->AddPublicKeys(sources.jwks, WithoutSecrets(config.jwks_url)));
  }
  sources_ = sources;
  // A key may have been withdrawn, so every token must be verified again.
  std::array<Remembered, 2> forgotten;
  const std::lock_guard lock(mutex_);
  keys_ = std::move(keys);
  forgotten[0].swap(recent_);
  forgotten[1].swap(older_);
  return {};
}

Status TokenVerifier::Fetch() {
  const AuthConfig& config = options_.config;
  Sources sources = sources_;
  ASSIGN_OR_RETURN(sources.jwks, FetchJwks(config.jwks_url, config.jwks_ca, stop_));
  if (sources.jwks.empty()) return Status::Unavailable("the JWKS URL returned an empty body");
  if (sources != sources_) {
    RETURN_IF_ERROR(Use(sources));
    LogInfo("token_keys_fetched", {{"url", WithoutSecrets(config.jwks_url)}});
  }
  const std::string text = config.jwks_url + '\n' + sources.jwks;
  if (const auto saved = ReadFile(options_.saved_jwks); saved.ok() && *saved == text) return {};
  RETURN_IF_ERROR(MakeDirectories(std::filesystem::path(options_.saved_jwks).parent_path()));
  return WriteFileAtomically(options_.saved_jwks, text, Readers::kOwner);
}

void TokenVerifier::Run() {
  std::string file_failure;
  std::string fetch_failure;
  Instant fetch_at;
  Instant may_fetch_at;
  std::unique_lock lock(mutex_);
  while (!stop_) {
    const Instant now = SteadyNow();
    const bool fetches = !options_.config.jwks_url.empty() &&
                         (now >= fetch_at || (wants_fetch_ && now >= may_fetch_at));
    if (fetches) wants_fetch_ = false;
    lock.unlock();
    const Result<Sources> read = ReadFiles();
    NoteOutcome(read.ok() && *read != sources_ ? Use(*read) : read.status(), &file_failure);
    if (fetches) {
      NoteOutcome(Fetch(), &fetch_failure);
      may_fetch_at = SteadyNow() + options_.fetch_again_after;
      fetch_at = fetch_failure.empty() ? now + options_.fetch_every : may_fetch_at;
    }
    has_trouble_ = !file_failure.empty() || !fetch_failure.empty();
    lock.lock();
    if (!stop_) changed_.wait_for(lock, kReadFilesEvery);
  }
}

}  // namespace homeport::core
