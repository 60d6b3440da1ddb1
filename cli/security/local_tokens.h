// LocalTokens signs tokens with the key in a cluster's directory of certificates, which
// `homeport up --secure` and `homeport cert create --token-key` put there.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "core/config/config.h"
#include "core/tokens/token_signer.h"

namespace homeport::cli {

class LocalTokens {
 public:
  // Returns kBadRequest if the cluster has no [auth], or gets its tokens from elsewhere.
  static core::Result<LocalTokens> Open(const core::ClusterConfig& config);

  // Sets the times in `claims`, and returns the token.
  std::string Sign(core::Claims* claims, std::chrono::seconds lifetime) const;

 private:
  LocalTokens(core::AuthConfig auth, core::TokenSigner signer)
      : auth_(std::move(auth)), signer_(std::move(signer)) {}

  core::AuthConfig auth_;
  core::TokenSigner signer_;
};

}  // namespace homeport::cli
