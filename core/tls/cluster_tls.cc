#include "core/tls/cluster_tls.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/io/files.h"

namespace homeport::core {
namespace {

// The region's next incarnation takes over these addresses, so they expect its plain name.
ExpectedPeer ExpectedGateway(const RegionConfig& region) {
  const bool has_rejoined = region.DirectoryName().starts_with(region.name + '-');
  return {ExpectedPeer::Kind::kGateway, has_rejoined ? region.name : region.DirectoryName()};
}

ExpectedPeer ExpectedAt(const ClusterConfig& config, const ProcessInfo& process) {
  using Kind = ExpectedPeer::Kind;
  if (process.role == Role::kReplica) return {Kind::kReplica, process.region};
  if (process.role == Role::kCoordinator) return {Kind::kCoordinator, process.region};
  return ExpectedGateway(
      *std::ranges::find(config.regions, process.region, &RegionConfig::DirectoryName));
}

}  // namespace

std::string CertsDirectory(const ClusterConfig& config) {
  return config.PathOf(config.security.certs);
}

TlsOptions ClusterTlsOptions(const ClusterConfig& config, const std::string& cert,
                             const std::string& key) {
  const std::string directory = CertsDirectory(config) + '/';
  TlsOptions options{
      {directory + kCaFile, cert, key, directory + kDenyFile}, config.security.tls, config.cluster};
  for (const ProcessInfo& process : ProcessesOf(config)) {
    if (!process.endpoint.empty()) options.servers[process.endpoint] = ExpectedAt(config, process);
    if (!process.http.empty()) options.servers[process.http] = ExpectedAt(config, process);
  }
  for (const RegionConfig& region : config.regions) {
    options.servers[region.gateway] = ExpectedGateway(region);
  }
  for (const PathConfig& path : config.paths) {
    const auto known = options.servers.find(path.to);
    if (known != options.servers.end()) options.servers.try_emplace(path.via, known->second);
  }
  return options;
}

std::string CertificateStemOf(const ClusterConfig& config, const ProcessInfo& process) {
  const std::string own = CertsDirectory(config) + '/' + process.Name();
  const std::string shared =
      CertsDirectory(config) + '/' + ProcessInfo{process.role, process.region}.Name();
  return !Exists(own + ".crt") && Exists(shared + ".crt") ? shared : own;
}

Result<std::shared_ptr<Tls>> OpenProcessTls(const ClusterConfig& config,
                                            const ProcessInfo& process) {
  if (config.security.tls == TlsMode::kOff) return std::shared_ptr<Tls>();
  const std::string stem = CertificateStemOf(config, process);
  if (!Exists(stem + ".crt")) {
    return Status::BadRequest(fmt::format(
        "{} has tls = \"{}\", but {}.crt does not exist; `homeport cert create` makes it",
        config.file, TlsModeName(config.security.tls), stem));
  }
  ASSIGN_OR_RETURN(auto tls, Tls::Open(ClusterTlsOptions(config, stem + ".crt", stem + ".key")));
  const PeerIdentity identity = tls->identity().value_or(PeerIdentity());
  if (identity.role != process.role || identity.region != process.region) {
    return Status::BadRequest(fmt::format("{}.crt is for {}, but this process needs one like {}",
                                          stem, FormatIdentity(identity),
                                          FormatIdentity(process.IdentityIn(config))));
  }
  return tls;
}

Result<std::shared_ptr<Tls>> OpenPublicTls(const ClusterConfig& config) {
  const std::string stem = CertsDirectory(config) + '/' + kPublicCertificate;
  if (config.security.tls == TlsMode::kOff || !Exists(stem + ".crt")) return std::shared_ptr<Tls>();
  TlsOptions options = ClusterTlsOptions(config, stem + ".crt", stem + ".key");
  options.is_public = true;
  return Tls::Open(std::move(options));
}

}  // namespace homeport::core
