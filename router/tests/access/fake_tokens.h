// FakeTokens is an identity provider and its verifier in one, without signatures. The test moves
// its clock.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "core/security/audit_record.h"
#include "core/security/claims.h"

namespace homeport::router {

class FakeTokens : public core::Authenticator {
 public:
  // Returns a token that is issued now.
  std::string Issue(core::Claims claims, core::WallMs lifetime = std::chrono::hours(1)) {
    claims.issued_at = now_;
    claims.expires_at = now_ + lifetime;
    std::string token = "token-" + std::to_string(issued_.size());
    issued_[token] = std::make_shared<const core::Claims>(std::move(claims));
    return token;
  }
  std::string IssueToUser(const std::string& subject,
                          core::WallMs lifetime = std::chrono::hours(1)) {
    core::Claims claims;
    claims.subject = subject;
    return Issue(claims, lifetime);
  }
  std::string IssueToService(const std::string& subject) {
    core::Claims claims;
    claims.subject = subject;
    claims.is_service = true;
    return Issue(claims);
  }
  void Pass(core::WallMs span) { now_ += span; }

  core::Result<core::ClaimsPtr> Verify(std::string_view token) override {
    if (token.empty()) return core::TokenMissing();
    const auto found = issued_.find(std::string(token));
    if (found == issued_.end()) return core::Unauthenticated(core::Refusal::kBadToken, "unknown");
    if (found->second->expires_at <= now_) return core::TokenExpired();
    return found->second;
  }
  core::WallMs Now() const override { return now_; }

 private:
  core::WallMs now_ = std::chrono::seconds(1'000'000);
  std::map<std::string, core::ClaimsPtr> issued_;
};

}  // namespace homeport::router
