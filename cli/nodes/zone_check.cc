#include "cli/nodes/zone_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/admin/node_table.h"

namespace homeport::cli {
namespace {

constexpr size_t kQuorum = 2;
// A node that is busier than this cannot absorb a burst or catch up.
constexpr uint64_t kBusyPermilleMax = 900;

ZoneFinding JudgeQueue(const core::RegionConfig& region, const std::string& zone,
                       const RegionProbe& probe) {
  std::map<int, size_t> left;  // By group.
  for (size_t i = 0; i < region.replicas.size(); ++i) {
    const ReplicaProbe& replica = probe.replicas[i];
    if (!replica.is_in_use) continue;
    left[region.replicas[i].group] +=
        replica.up && !replica.is_full && region.replicas[i].zone != zone;
  }
  // If nodes and replicas name their zones differently, any replica may be in this one.
  const bool are_names_shared = std::ranges::any_of(region.replicas, [&](const auto& replica) {
    return replica.zone == zone ||
           std::ranges::count(region.nodes, replica.zone, &core::NodeConfig::zone) > 0;
  });
  for (auto& [group, count] : left) {
    if (!are_names_shared && count > 0) --count;
    if (count >= kQuorum) continue;
    return {"queue", false,
            fmt::format("replica group {} would have {} of the 2 replicas that a quorum needs",
                        group, count)};
  }
  return {"queue", true, "every replica group keeps a quorum"};
}

// The configuration does not say where the members are, so one that is up is assumed to be lost.
ZoneFinding JudgeStore(const core::RegionConfig& region,
                       const Result<coordination::StoreStatus>& store) {
  if (!store.ok())
    return {"store", false, "the regional store is down: " + store.status().message()};
  if (region.store.kind == core::CoordinationKind::kEmbedded) {
    return {"store", true, "the embedded regional store is up; it is assumed to be in no zone"};
  }
  const size_t up = std::ranges::count(store->members, true, &coordination::Member::up);
  const size_t majority = store->members.size() / 2 + 1;
  return {
      "store", up > majority,
      fmt::format("{} of {} members of the regional store are up, and it needs {} after the loss",
                  up, store->members.size(), majority)};
}

// Each node already applies every entry, so this overestimates the work that would move.
ZoneFinding JudgeLoad(const std::vector<NodeReport>& staying, uint64_t moving_permille) {
  const uint64_t busiest = std::ranges::max(staying, {}, &NodeReport::busy_permille).busy_permille;
  const uint64_t after = busiest + moving_permille / staying.size();
  return {"load", after <= kBusyPermilleMax,
          fmt::format("the busiest remaining node would be at most {}% busy, and the limit is {}%",
                      after / 10, kBusyPermilleMax / 10)};
}

}  // namespace

std::vector<ZoneFinding> JudgeZoneLoss(const core::RegionConfig& region, const std::string& zone,
                                       const RegionProbe& probe,
                                       const Result<coordination::StoreStatus>& store) {
  std::vector<ZoneFinding> findings = {JudgeQueue(region, zone, probe), JudgeStore(region, store)};
  if (!probe.report) {
    findings.push_back({"nodes", false, "the region does not respond: " + probe.why_not});
    return findings;
  }
  const std::string& blocked = probe.report->blocked_zone;
  std::vector<NodeReport> staying;
  uint64_t moving_permille = 0;
  for (const NodeReport& node : probe.report->nodes) {
    if (node.zone == zone) {
      moving_permille += node.primary_of.empty() ? 0 : node.busy_permille;
    } else if (node.is_up && !node.is_drained && node.zone != blocked) {
      staying.push_back(node);
    }
  }
  if (!blocked.empty() && blocked != zone) {
    findings.push_back(
        {"nodes", false,
         fmt::format("zone {} is blocked, and a region can spare only one zone", blocked)});
  } else {
    findings.push_back({"nodes", !staying.empty(),
                        fmt::format("nodes in service in other zones: {}", staying.size())});
  }
  if (staying.empty()) return findings;
  const auto behind = std::ranges::find(staying, false, &NodeReport::is_caught_up);
  findings.push_back(behind == staying.end()
                         ? ZoneFinding{"lag", true, "the remaining nodes are caught up"}
                         : ZoneFinding{"lag", false,
                                       fmt::format("node {} has not caught up: it lacks {} entries",
                                                   behind->number, behind->lag_entries)});
  findings.push_back(JudgeLoad(staying, moving_permille));
  return findings;
}

std::vector<ZoneFinding> CheckZoneLoss(const ClusterConfig& config,
                                       const core::RegionConfig& region, const std::string& zone,
                                       const Result<router::Client*>& client) {
  const RegionProbe probe = ProbeRegion(config, region, client);
  return JudgeZoneLoss(region, zone, probe, ProbeStore(config, region.store));
}

std::string FailuresOf(const std::vector<ZoneFinding>& findings) {
  std::string text;
  for (const ZoneFinding& finding : findings) {
    if (!finding.ok) text += (text.empty() ? "" : "; ") + finding.detail;
  }
  return text;
}

}  // namespace homeport::cli
