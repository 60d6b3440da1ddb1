#include "cli/common/credentials.h"

#include <cstdlib>
#include <utility>

#include "core/input.h"
#include "core/io/files.h"
#include "core/tls/cluster_tls.h"
#include "core/tls/security.h"

namespace homeport::cli {
namespace {

std::string OrEnvironment(const std::string& given, const char* variable) {
  const char* value = std::getenv(variable);
  return given.empty() && value != nullptr ? value : given;
}

Result<std::string> TokenOf(const Globals& globals) {
  // A stale token in the environment must not replace a certificate that was asked for.
  if (globals.token_file.empty())
    return globals.cert.empty() ? OrEnvironment("", "HOMEPORT_TOKEN") : "";
  ASSIGN_OR_RETURN(const std::string text,
                   core::ReadTextFile(globals.token_file, 4 * core::kTokenTextMax));
  const std::vector<core::TextLine> lines = core::LinesOf(text);
  if (lines.size() != 1) {
    return Status::BadRequest(globals.token_file + ": expected one line with a token");
  }
  return std::string(core::Trimmed(lines.front().text));
}

}  // namespace

Status UseCredentials(const Globals& globals, const ClusterConfig& config) {
  core::Security security;
  if (config.security.auth.is_on()) {
    ASSIGN_OR_RETURN(security.token, TokenOf(globals));
  }
  if (config.security.tls >= core::TlsMode::kPrefer) {
    std::string cert = OrEnvironment(globals.cert, "HOMEPORT_CERT");
    const std::string usual = core::CertsDirectory(config) + '/' + kDefaultCertificate + ".crt";
    if (cert.empty() && security.token.empty() && core::Exists(usual)) cert = usual;
    // NAME.crt has its key in NAME.key. Any other file holds both.
    std::string key = OrEnvironment(globals.key, "HOMEPORT_KEY");
    if (key.empty()) key = cert.ends_with(".crt") ? cert.substr(0, cert.rfind('.')) + ".key" : cert;
    ASSIGN_OR_RETURN(security.tls, core::Tls::Open(core::ClusterTlsOptions(config, cert, key)));
  }
  core::SetProcessSecurity(std::move(security));
  return {};
}

Result<ClusterConfig> LoadConfigOnly(const Globals& globals) {
  ASSIGN_OR_RETURN(const std::string file, FindConfigFile(globals));
  return core::LoadClusterConfig(file);
}

}  // namespace homeport::cli
