#include "cli/hosts/layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cli/local/make_cluster.h"
#include "coordination/backends/open.h"
#include "core/config/addresses.h"
#include "core/tls/cluster_tls.h"

namespace homeport::cli {
namespace {

using core::CoordinationConfig;
using core::CoordinationKind;
using core::RegionConfig;

// Offsets from the base port. Each store and each replica has two ports.
constexpr int kGatewayOffset = 1;
constexpr int kHttpOffset = 2;
constexpr int kApiOffset = 3;
constexpr int kRegionalStoreOffset = 4;
constexpr int kGlobalStoreOffset = 6;
constexpr int kReplicaOffset = 10;
// A port that is taken on its host is tried again this much higher.
constexpr int kPortStep = 100;
constexpr size_t kStoreMembers = 3;

std::string_view WithoutScheme(std::string_view address) {
  const size_t scheme = address.find("://");
  return scheme == std::string_view::npos ? address : address.substr(scheme + 3);
}

class PortAllocator {
 public:
  PortAllocator(const ClusterConfig& config, uint16_t base)
      : configured_(core::FormatClusterConfig(config)), base_(base) {}

  // Returns HOST:PORT. If the host has no port left, the address is invalid.
  std::string Take(const std::string& host, int offset) {
    for (int port = base_ + offset; port <= UINT16_MAX; port += kPortStep) {
      std::string address = core::JoinHostPort({host, static_cast<uint16_t>(port)});
      const bool is_configured = configured_.find(fmt::format("\"{}\"", address)) != npos ||
                                 configured_.find(fmt::format("/{}\"", address)) != npos;
      if (!is_configured && taken_.insert(address).second) return address;
    }
    return host;
  }

 private:
  static constexpr size_t npos = std::string::npos;
  const std::string configured_;
  const int base_;
  std::set<std::string> taken_;
};

std::string ListenKeyOf(const std::string& address) {
  std::string bound = BindAddressOf(address);
  return bound == address ? "" : bound;
}

CoordinationConfig LayOutStore(const ClusterConfig& config, CoordinationKind kind,
                               const std::vector<std::string>& hosts, int offset,
                               PortAllocator* ports) {
  CoordinationConfig store;
  store.kind = kind;
  if (kind == CoordinationKind::kEmbedded) {
    store.endpoints = {"tcp://" + ports->Take(hosts.front(), offset)};
    store.http = ports->Take(hosts.front(), offset + 1);
    store.listen = ListenKeyOf(store.endpoints.front());
    store.http_listen = ListenKeyOf(store.http);
    return store;
  }
  const bool is_secure = config.security.tls != core::TlsMode::kOff;
  const std::string scheme = is_secure ? "https://" : "http://";
  for (const std::string& host : hosts) {
    store.endpoints.push_back(scheme + ports->Take(host, offset));
    store.peers.push_back(scheme + ports->Take(host, offset + 1));
  }
  if (is_secure) {
    const std::string certs = core::CertsDirectory(config) + '/' + kEtcdCertsDirectory;
    store.etcd = {certs + "/ca.crt", certs + "/client.crt", certs + "/client.key"};
  }
  return store;
}

// Takes one host from each region in turn, so that no region has a majority if that can be helped.
std::vector<std::string> ChooseCoordinationHosts(const Topology& topology) {
  if (!topology.coordination_hosts.empty()) return topology.coordination_hosts;
  std::vector<std::string> hosts;
  for (size_t i = 0; i < kStoreMembers; ++i) {
    const size_t regions = topology.regions.size();
    hosts.push_back(topology.regions[i % regions].zones[i].host);
  }
  return hosts;
}

void AddEtcdMembers(const ClusterConfig& config, const RegionConfig* region,
                    std::vector<HostProcess>* processes) {
  const CoordinationConfig& store = region != nullptr ? region->store : config.coordination;
  for (size_t i = 0; i < store.peers.size(); ++i) {
    const std::string name = EtcdMemberName(region, i);
    processes->push_back({.name = name,
                          .host = HostIn(store.peers[i]),
                          .directory = fmt::format("{}/_etcd/{}", config.data, name),
                          .region = region,
                          .etcd = &store,
                          .member = i});
  }
}

std::string DirectoryOfProcess(const ClusterConfig& config, const RegionConfig* region,
                               const core::ProcessInfo& process) {
  if (region == nullptr) return coordination::CoordinationDirectory(config);
  if (process.role == core::Role::kCoordinator) {
    return coordination::CoordinationDirectory(config, *region);
  }
  if (process.number == 0) return config.DirectoryOf(*region);
  return fmt::format("{}/{}-{}", config.DirectoryOf(*region), core::RoleName(process.role),
                     process.number);
}

}  // namespace

std::string HostIn(std::string_view address) {
  const auto where = core::SplitHostPort(WithoutScheme(address));
  return where ? where->host : "";
}

std::string BindAddressOf(const std::string& address) {
  const std::string_view rest = WithoutScheme(address);
  const auto where = core::SplitHostPort(rest);
  const bool is_numeric = !where || where->host.find(':') != std::string::npos ||
                          where->host.find_first_not_of("0123456789.") == std::string::npos;
  if (is_numeric || where->host == "localhost") return address;
  return fmt::format("{}0.0.0.0:{}", address.substr(0, address.size() - rest.size()), where->port);
}

Result<RegionConfig> LayOutRegion(const ClusterConfig& config, const Topology& topology,
                                  const TopologyRegion& region, core::Incarnation number) {
  PortAllocator ports(config, topology.base_port);
  RegionConfig laid;
  laid.name = region.name;
  laid.incarnation = number;
  laid.api_url = region.api_url;
  std::vector<std::string> store_hosts;
  for (const TopologyZone& zone : region.zones) {
    core::NodeConfig node{static_cast<uint8_t>(laid.nodes.size() + 1), zone.name,
                          "tcp://" + ports.Take(zone.host, kGatewayOffset),
                          ports.Take(zone.host, kHttpOffset), ports.Take(zone.host, kApiOffset)};
    node.gateway_listen = ListenKeyOf(node.gateway);
    node.http_listen = ListenKeyOf(node.http);
    node.api_listen = ListenKeyOf(node.api);
    laid.nodes.push_back(std::move(node));
    if (store_hosts.size() < kStoreMembers) store_hosts.push_back(zone.host);
  }
  laid.gateway = laid.nodes.front().gateway;
  laid.http = laid.nodes.front().http;
  laid.api = laid.nodes.front().api;
  laid.store = LayOutStore(config, topology.store, store_hosts, kRegionalStoreOffset, &ports);
  laid.replicas.clear();
  for (size_t i = 0; i < 3 * size_t{region.groups}; ++i) {
    const TopologyZone& zone = region.zones[i % region.zones.size()];
    const int offset = kReplicaOffset + 2 * static_cast<int>(i / 3);
    core::ReplicaConfig replica{"tcp://" + ports.Take(zone.host, offset),
                                ports.Take(zone.host, offset + 1), zone.name,
                                static_cast<uint8_t>(i / 3 + 1)};
    replica.listen = ListenKeyOf(replica.endpoint);
    replica.http_listen = ListenKeyOf(replica.http);
    laid.replicas.push_back(std::move(replica));
  }
  if (HostIn(laid.replicas.back().http).empty()) {
    return Status::BadRequest(
        fmt::format("the hosts of {} have no ports left; choose a lower base_port", region.name));
  }
  return laid;
}

Result<ClusterConfig> LayOutCluster(ClusterConfig base, const Topology& topology,
                                    core::Incarnation first) {
  ClusterConfig config = std::move(base);
  GiveNewIdentity(&config);
  config.data = topology.data;
  config.security.tls = topology.secure ? core::TlsMode::kRequire : core::TlsMode::kOff;
  if (topology.secure && !config.security.auth.is_on()) config.security.auth = OwnTokensOf(config);
  PortAllocator ports(config, topology.base_port);
  config.coordination = LayOutStore(config, topology.store, ChooseCoordinationHosts(topology),
                                    kGlobalStoreOffset, &ports);
  for (const TopologyRegion& region : topology.regions) {
    const core::Incarnation number(static_cast<uint16_t>(first.value() + config.regions.size()));
    ASSIGN_OR_RETURN(RegionConfig laid, LayOutRegion(config, topology, region, number));
    config.regions.push_back(std::move(laid));
  }
  return WithSettings(config, topology);
}

Topology TopologyOf(const RegionConfig& region) {
  Topology topology;
  if (region.store.kind != CoordinationKind::kNone) topology.store = region.store.kind;
  if (const auto gateway = core::SplitEndpoint(region.gateway)) {
    topology.base_port = static_cast<uint16_t>(gateway->port - kGatewayOffset);
  }
  TopologyRegion same{
      region.name, {}, static_cast<uint16_t>(region.replicas.size() / 3), region.api_url};
  for (const core::NodeConfig& node : region.nodes) {
    same.zones.push_back({node.zone, HostIn(node.gateway)});
  }
  topology.regions = {std::move(same)};
  return topology;
}

std::string EtcdMemberName(const RegionConfig* region, size_t member) {
  return fmt::format("{}etcd-{}", region != nullptr ? region->DirectoryName() + '-' : "",
                     member + 1);
}

std::vector<HostProcess> HostProcessesOf(const ClusterConfig& config, const std::string& host) {
  std::vector<HostProcess> processes;
  AddEtcdMembers(config, nullptr, &processes);
  for (const RegionConfig& region : config.regions) AddEtcdMembers(config, &region, &processes);
  for (const core::Role role :
       {core::Role::kCoordinator, core::Role::kReplica, core::Role::kNode}) {
    for (const core::ProcessInfo& process : core::ProcessesOf(config)) {
      if (process.role != role) continue;
      const auto of =
          std::ranges::find(config.regions, process.region, &RegionConfig::DirectoryName);
      const RegionConfig* region = of != config.regions.end() ? &*of : nullptr;
      processes.push_back({process.Name(), HostIn(process.endpoint),
                           DirectoryOfProcess(config, region, process), region, process});
    }
  }
  std::erase_if(processes,
                [&](const HostProcess& one) { return !host.empty() && one.host != host; });
  return processes;
}

std::set<std::string> HostNamesOf(const ClusterConfig& config, const RegionConfig* region) {
  std::set<std::string> hosts;
  for (const HostProcess& process : HostProcessesOf(config)) {
    if (region == nullptr ||
        (process.region != nullptr && process.region->incarnation == region->incarnation)) {
      hosts.insert(process.host);
    }
  }
  return hosts;
}

bool IsFormerIncarnation(const RegionConfig& region) {
  // A later incarnation has a directory that is named after it, and a former one keeps its
  // directory and gets that number into its name.
  const std::string number = fmt::format("-{}", region.incarnation.value());
  const std::string_view name = region.name;
  return !region.directory.empty() &&
         name.substr(0, name.find_last_not_of('x') + 1).ends_with(number);
}

}  // namespace homeport::cli
