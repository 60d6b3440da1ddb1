#include "cli/hosts/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/hosts/layout.h"
#include "core/config/addresses.h"

namespace homeport::cli {
namespace {

using Warnings = std::vector<ConfigWarning>;

// Returns a host that more than `most` of the addresses name, or an empty string.
std::string SharedHost(const std::vector<std::string>& addresses, size_t most = 1) {
  std::map<std::string, size_t> counts;
  for (const std::string& address : addresses) {
    if (++counts[HostIn(address)] > most) return HostIn(address);
  }
  return "";
}

void JudgeStorePlacement(const core::CoordinationConfig& store, const std::string& name,
                         Warnings* warnings) {
  const size_t members = store.endpoints.size();
  const auto warn = [&](const std::string& detail) {
    warnings->push_back({"store", fmt::format("{} {}", name, detail)});
  };
  if (store.kind == core::CoordinationKind::kEmbedded) {
    warn(fmt::format("is embedded, so it is lost with {}; use etcd", HostIn(store.endpoints[0])));
  } else if (members < 3) {
    warn("has fewer than three endpoints, so it may stop when one is lost");
  } else if (const std::string host = SharedHost(store.endpoints, (members - 1) / 2);
             !host.empty()) {
    warn(fmt::format("loses its majority with {}", host));
  }
}

void JudgeRegion(const core::RegionConfig& region, Warnings* warnings) {
  for (size_t first = 0; first < region.replicas.size(); first += 3) {
    const auto& replicas = region.replicas;
    const std::string host = SharedHost(
        {replicas[first].endpoint, replicas[first + 1].endpoint, replicas[first + 2].endpoint});
    if (host.empty()) continue;
    warnings->push_back(
        {"replicas", fmt::format("replica group {} of {} has two replicas on the same host, {}, so "
                                 "losing it can lose acknowledged writes",
                                 replicas[first].group, region.name, host)});
  }
  if (region.nodes.size() < 2) {
    warnings->push_back({"nodes", fmt::format("{} has one daemon or node, so it stops with {}",
                                              region.name, HostIn(region.gateway))});
  }
  std::vector<std::string> nodes;
  for (const core::NodeConfig& node : region.nodes) nodes.push_back(node.gateway);
  if (const std::string host = SharedHost(nodes); !host.empty()) {
    warnings->push_back({"nodes", fmt::format("{} has nodes of two zones on the same host, {}",
                                              region.name, host)});
  }
  if (!region.nodes.empty()) {
    JudgeStorePlacement(region.store, "the regional store of " + region.name, warnings);
  }
}

void JudgeAcrossRegions(const ClusterConfig& config, Warnings* warnings) {
  const std::vector<std::string>& members = config.coordination.endpoints;
  std::map<std::string, std::string> region_of_host;
  for (const core::RegionConfig& region : config.regions) {
    if (IsFormerIncarnation(region)) continue;
    const std::set<std::string> hosts = HostNamesOf(config, &region);
    const size_t here = std::ranges::count_if(
        members, [&](const std::string& member) { return hosts.contains(HostIn(member)); });
    if (config.regions.size() > 1 && here > 0 && 2 * here >= members.size()) {
      warnings->push_back(
          {"store", fmt::format("the coordination store stops with {0}, so {0} could not be failed "
                                "over; put members on hosts outside it",
                                region.name)});
    }
    for (const std::string& host : hosts) {
      const auto [other, is_first] = region_of_host.emplace(host, region.name);
      if (is_first) continue;
      warnings->push_back({"regions", fmt::format("{} and {} share the same host, {}",
                                                  other->second, region.name, host)});
      break;
    }
  }
}

}  // namespace

std::vector<ConfigWarning> JudgePlacement(const ClusterConfig& config) {
  Warnings warnings;
  const std::set<std::string> hosts = HostNamesOf(config);
  const auto loopback = std::ranges::find_if(hosts, core::IsLoopbackHost);
  if (std::ranges::all_of(hosts, core::IsLoopbackHost) && hosts.size() == 1) {
    warnings.push_back({"one_host",
                        "every replica and every region is on the same host, this machine; that "
                        "is only for trials"});
  } else {
    if (loopback != hosts.end() && !std::ranges::all_of(hosts, core::IsLoopbackHost)) {
      warnings.push_back(
          {"loopback", fmt::format("other hosts cannot reach the processes at {}", *loopback)});
    }
    for (const core::RegionConfig& region : config.regions) {
      if (!IsFormerIncarnation(region)) JudgeRegion(region, &warnings);
    }
    if (config.coordination.kind == core::CoordinationKind::kNone) {
      warnings.push_back({"store", "there is no [coordination], so no region can be failed over"});
    } else {
      JudgeStorePlacement(config.coordination, "the coordination store", &warnings);
    }
    JudgeAcrossRegions(config, &warnings);
  }
  for (const core::ProcessInfo& process : core::ProcessesOf(config)) {
    const std::string exposure = core::ExposureOf(config, process);
    if (exposure.empty()) continue;
    warnings.push_back({"insecure", exposure});
    break;
  }
  return warnings;
}

}  // namespace homeport::cli
