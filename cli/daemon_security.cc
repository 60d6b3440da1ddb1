#include "cli/daemon_security.h"

#include <utility>

#include "cli/common/credentials.h"
#include "core/io/log.h"
#include "core/tls/audit_log.h"
#include "core/tls/cluster_tls.h"
#include "core/tokens/token_verifier.h"

namespace homeport::cli {

Result<core::Security> OpenSecurity(const ClusterConfig& config, core::ProcessInfo process) {
  const std::string name = process.Name();
  for (const core::ProcessInfo& known : core::ProcessesOf(config)) {
    if (known.Name() == name && process.listens.empty()) process = known;
  }
  if (const std::string warning = core::ExposureOf(config, process); !warning.empty()) {
    core::LogWarn("insecure", {{"why", warning}});
  }
  core::Security security;
  if (!config.security.is_on()) return security;
  ASSIGN_OR_RETURN(security.tls, core::OpenProcessTls(config, process));
  ASSIGN_OR_RETURN(security.audit, core::AuditLog::Open(AuditFileOf(config, name), name));
  if (process.role != core::Role::kNode && process.role != core::Role::kGateway) return security;
  ASSIGN_OR_RETURN(security.public_tls, core::OpenPublicTls(config));
  if (!config.security.auth.is_on()) return security;
  core::TokenVerifierOptions options{config.security.auth, config.data + "/token-keys/" + name};
  for (std::string* path :
       {&options.config.keys, &options.config.jwks_ca, &options.config.hs256_secret_file}) {
    *path = config.PathOf(*path);
  }
  ASSIGN_OR_RETURN(security.tokens, core::TokenVerifier::Open(std::move(options)));
  return security;
}

}  // namespace homeport::cli
