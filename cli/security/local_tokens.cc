#include "cli/security/local_tokens.h"

#include <fmt/format.h>

#include "cli/security/cert_store.h"
#include "core/io/clock.h"
#include "core/io/files.h"

namespace homeport::cli {

core::Result<LocalTokens> LocalTokens::Open(const core::ClusterConfig& config) {
  constexpr uint64_t kKeyBytesMax = 64 << 10;
  const core::AuthConfig& auth = config.security.auth;
  if (!auth.is_on()) {
    return core::Status::BadRequest(config.file + " has no [auth], so it needs no token");
  }
  const std::string file = CertStore(config).directory() + '/' + kTokenKeyFile;
  if (!core::Exists(file)) {
    return core::Status::BadRequest(
        fmt::format("{} does not exist; this cluster's tokens come from {}", file, auth.issuer));
  }
  ASSIGN_OR_RETURN(const std::string key, core::ReadTextFile(file, kKeyBytesMax));
  ASSIGN_OR_RETURN(core::TokenSigner signer, core::TokenSigner::FromKey(key, file));
  return LocalTokens(auth, std::move(signer));
}

std::string LocalTokens::Sign(core::Claims* claims, std::chrono::seconds lifetime) const {
  claims->issued_at = std::chrono::floor<std::chrono::seconds>(core::WallNow());
  claims->expires_at = claims->issued_at + lifetime;
  return signer_.Sign(*claims, auth_);
}

}  // namespace homeport::cli
