#include "core/config/processes.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>

#include "core/config/addresses.h"

namespace homeport::core {
namespace {

// Accepts HOST:PORT, an endpoint or a URL. Returns an empty string for anything else.
std::string HostOfAddress(std::string_view address) {
  if (const size_t scheme = address.find("://"); scheme != std::string_view::npos) {
    address.remove_prefix(scheme + 3);
  }
  const std::string authority(address.substr(0, address.find('/')));
  std::optional<HostAndPort> where = SplitHostPort(authority);
  if (!where && !authority.empty()) where = SplitHostPort(authority + ":443");
  return where ? where->host : "";
}

ProcessInfo NodeProcess(const RegionConfig& region, const NodeConfig& configured) {
  const NodeConfig node = WithListenAddresses(region, configured);
  return {Role::kNode,
          region.DirectoryName(),
          node.number,
          node.gateway,
          node.http,
          node.api,
          {node.gateway_listen, node.http_listen, node.api_listen}};
}

void AddCoordinator(const CoordinationConfig& store, const std::string& region,
                    std::vector<ProcessInfo>* processes) {
  if (store.kind != CoordinationKind::kEmbedded) return;
  processes->push_back({Role::kCoordinator,
                        region,
                        0,
                        store.endpoints.at(0),
                        store.http,
                        "",
                        {store.ListenEndpoint(), store.ListenHttp()}});
}

}  // namespace

std::string ProcessInfo::Name() const {
  return fmt::format("{}{}{}{}", region, region.empty() ? "" : "-", RoleName(role),
                     number == 0 ? "" : fmt::format("-{}", number));
}

PeerIdentity ProcessInfo::IdentityIn(const ClusterConfig& config) const {
  return {config.cluster, region, role, Name()};
}

NodeConfig WithListenAddresses(const RegionConfig& region, NodeConfig node) {
  if (node.gateway_listen.empty())
    node.gateway_listen = node.gateway == region.gateway ? region.ListenGateway() : node.gateway;
  if (node.http_listen.empty())
    node.http_listen = node.http == region.http ? region.ListenHttp() : node.http;
  if (node.api_listen.empty())
    node.api_listen = node.api == region.api ? region.ListenApi() : node.api;
  return node;
}

std::vector<ProcessInfo> ProcessesOf(const ClusterConfig& config) {
  std::vector<ProcessInfo> processes;
  AddCoordinator(config.coordination, "", &processes);
  for (const RegionConfig& region : config.regions) {
    if (region.nodes.empty()) {
      processes.push_back(NodeProcess(region, {0, "", region.gateway, region.http, region.api}));
    }
    for (const NodeConfig& node : region.nodes) processes.push_back(NodeProcess(region, node));
    for (size_t i = 0; i < region.replicas.size(); ++i) {
      const ReplicaConfig& replica = region.replicas[i];
      processes.push_back({Role::kReplica,
                           region.DirectoryName(),
                           region.NumberOfReplica(i),
                           replica.endpoint,
                           replica.http,
                           "",
                           {replica.ListenEndpoint(), replica.ListenHttp()}});
    }
    AddCoordinator(region.store, region.DirectoryName(), &processes);
    // A stateless gateway outlives the region's incarnations.
    processes.push_back({Role::kGateway, region.name});
  }
  return processes;
}

std::vector<std::string> HostsOf(const ClusterConfig& config, const ProcessInfo& process) {
  std::vector<std::string> addresses = {process.endpoint, process.http, process.api};
  const bool serves_clients = process.role == Role::kNode || process.role == Role::kGateway;
  for (const RegionConfig& region : config.regions) {
    const std::string& name = process.role == Role::kGateway ? region.name : region.DirectoryName();
    if (!serves_clients || name != process.region) continue;
    addresses.insert(addresses.end(), {region.gateway, region.api, region.api_url});
  }
  std::set<std::string> hosts = {"localhost", "127.0.0.1", "::1"};
  for (const std::string& address : addresses) {
    const std::string host = HostOfAddress(address);
    if (!host.empty() && !IsWildcardHost(host)) hosts.insert(host);
  }
  return {hosts.begin(), hosts.end()};
}

std::string ExposureOf(const ClusterConfig& config, const ProcessInfo& process) {
  const auto exposed = std::ranges::find_if(process.listens, [](const std::string& address) {
    return !address.empty() && !IsLoopbackHost(HostOfAddress(address));
  });
  const bool lacks_tls = config.security.tls != TlsMode::kRequire;
  const bool lacks_tokens = !config.security.auth.is_on() &&
                            (process.role == Role::kNode || process.role == Role::kGateway);
  if (exposed == process.listens.end() || (!lacks_tls && !lacks_tokens)) return "";
  return fmt::format(
      "{} listens on {} without {}{}{}, so anybody who reaches it can read and change data; see "
      "docs/operate/security.md",
      process.Name(), *exposed, lacks_tls ? "requiring TLS" : "",
      lacks_tls && lacks_tokens ? " or " : "", lacks_tokens ? "authentication" : "");
}

}  // namespace homeport::core
