#include "cli/hosts/host_regions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cli/hosts/layout.h"
#include "cli/hosts/membership.h"
#include "cli/hosts/plan.h"
#include "cli/local/make_region.h"
#include "cli/local/up_state.h"
#include "cli/security/cert_store.h"

namespace homeport::cli {
namespace {

Result<core::RegionConfig> PlanIncarnation(const ClusterConfig& config, const Topology& topology,
                                           const std::string& name, const std::string& from) {
  RETURN_IF_ERROR(CheckFinalized(config, "changing the regions without a restart"));
  ASSIGN_OR_RETURN(const TopologyRegion wanted, topology.Find(name));
  if (config.security.tls != core::TlsMode::kOff && !CertStore(config).HasAuthorityKey()) {
    return Status::BadRequest(
        "the region needs new certificates, so run this in the plan directory, which has the CA's "
        "key; with a CA of your own, see docs/operate/operations.md");
  }
  ASSIGN_OR_RETURN(const core::Incarnation number, ClaimRegionNumber(config, name));
  ASSIGN_OR_RETURN(core::RegionConfig region, LayOutRegion(config, topology, wanted, number));
  region.bootstrap_from = from;
  // The hosts may still have the directory of an earlier region of this name.
  const auto had_name = [&](const core::RegionConfig* one) {
    return one->name == name || one->name.starts_with(name + '-');
  };
  if (std::ranges::any_of(config.AllIncarnations(), had_name)) {
    region.directory = NumberedName(config, name, number);
  }
  return region;
}

void TakeAddressesOfFirstNode(core::RegionConfig* region) {
  region->gateway = region->nodes.front().gateway;
  region->http = region->nodes.front().http;
  region->api = region->nodes.front().api;
  region->gateway_listen = region->http_listen = region->api_listen = "";
}

}  // namespace

bool IsOnHosts(const ClusterConfig& config, const std::string& topology_file) {
  return !topology_file.empty() || (IsPlan(config) && !IsUp(config.data));
}

Result<ClusterConfig> PlanNewRegion(ClusterConfig config, const std::string& topology_file,
                                    const std::string& region, const std::string& from) {
  if (topology_file.empty()) {
    return Status::BadRequest(fmt::format(
        "add a [[region]] with the hosts of {} to the topology file, and name that with --topology",
        region));
  }
  ASSIGN_OR_RETURN(const Topology topology, LoadTopology(topology_file));
  ASSIGN_OR_RETURN(core::RegionConfig added, PlanIncarnation(config, topology, region, from));
  config.regions.push_back(std::move(added));
  RETURN_IF_ERROR(WriteRegions(config));
  return config;
}

Result<ClusterConfig> PlanNextIncarnation(ClusterConfig config, const std::string& topology_file,
                                          const std::string& region, const std::string& from) {
  const auto place = std::ranges::find(config.regions, region, &core::RegionConfig::name);
  core::RegionConfig former = *place;
  if (former.nodes.empty()) {
    return Status::BadRequest(fmt::format(
        "{} has no nodes, so it rejoins by hand; see docs/operate/operations.md", region));
  }
  ASSIGN_OR_RETURN(const Topology topology,
                   topology_file.empty() ? TopologyOf(former) : LoadTopology(topology_file));
  ASSIGN_OR_RETURN(core::RegionConfig next, PlanIncarnation(config, topology, region, from));
  next.placement = former.placement;
  for (size_t i = 0; i < std::min(next.nodes.size(), former.nodes.size()); ++i) {
    core::NodeConfig& old_node = former.nodes[i];
    core::NodeConfig& new_node = next.nodes[i];
    if (HostIn(old_node.gateway) != HostIn(new_node.gateway)) continue;
    std::swap(old_node, new_node);
    std::swap(old_node.number, new_node.number);
    std::swap(old_node.zone, new_node.zone);
  }
  TakeAddressesOfFirstNode(&former);
  TakeAddressesOfFirstNode(&next);
  former.directory = former.DirectoryName();
  former.name = NumberedName(config, region, former.incarnation);
  former.api_url.clear();
  *place = std::move(next);
  config.regions.push_back(std::move(former));
  RETURN_IF_ERROR(WriteRegions(config));
  return config;
}

Status AnnounceAndSetUp(const ClusterConfig& config, const std::string& region,
                        const std::string& hook) {
  RETURN_IF_ERROR(WriteBundles(config));
  RETURN_IF_ERROR(PublishMembership(config));
  return DeliverBundles(config, HostNamesOf(config, config.FindRegion(region)), hook);
}

}  // namespace homeport::cli
