#include "cli/upgrade/upgrade_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/admin/status_problems.h"
#include "cli/common/http_get.h"
#include "cli/nodes/zone_check.h"
#include "daemon/coordination/region_coordination.h"
#include "daemon/node/node_host.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::milliseconds kUpgradeProbeTimeout{1000};
constexpr std::chrono::seconds kUpgradeCallTimeout{3};

// A region without nodes has no spare daemon, so all that can be checked is its queue.
std::string WhyQueueCannotSpare(const core::RegionConfig& region, const std::string& zone,
                                const RegionProbe& probe) {
  for (size_t i = 0; i < region.replicas.size(); ++i) {
    const ReplicaProbe& replica = probe.replicas[i];
    if (!replica.is_in_use || region.replicas[i].zone == zone) continue;
    if (replica.up && !replica.is_full) continue;
    return fmt::format("replica {} of {} is not in service", region.NumberOfReplica(i),
                       region.name);
  }
  return "";
}

}  // namespace

std::string WhyNotNow(const Globals& globals, const ClusterConfig& config,
                      const UpgradeStep& step) {
  if (step.region == nullptr || step.is_of_failed_region) return "";
  const Result<Connection> connection = ConnectCluster(globals, kUpgradeCallTimeout);
  const Result<router::Client*> client =
      connection.ok() ? Result<router::Client*>(connection->client.get()) : connection.status();
  if (!step.region->nodes.empty() && !step.zone.empty()) {
    return FailuresOf(CheckZoneLoss(config, *step.region, step.zone, client));
  }
  return WhyQueueCannotSpare(*step.region, step.zone, ProbeRegion(config, *step.region, client));
}

std::string WhyNotBack(const ClusterConfig& config, const ProcessVersion& before,
                       const UpgradeGoal& goal) {
  const std::string name = before.process.Name();
  const ProcessVersion now = AskVersion(config, before.process);
  if (!now.is_up) return fmt::format("{} is down: {}", name, now.why_not);
  if (now.version != goal.version) {
    return fmt::format("{} runs version {}, not {}", name, Printable(now.version), goal.version);
  }
  if (now.started_ms != 0 && now.started_ms == before.started_ms)
    return name + " has not restarted";
  if (!now.differs.empty()) {
    return fmt::format("the configuration of {} {}", name, now.DescribeConfig());
  }
  const Result<HttpAnswer> ready = HttpGet(before.process.http, "/readyz", kUpgradeProbeTimeout);
  if (!ready.ok()) return ready.status().message();
  if (ready->code == 200 || ready->body.starts_with(router::kOutOfService)) return "";
  return fmt::format("{} is not ready: {}", name, ready->body.substr(0, ready->body.find('\n')));
}

ClusterHealth AskHealth(const Globals& globals, const ClusterConfig& config) {
  const std::vector<RegionProbe> probes = ProbeAll(globals, config);
  ClusterHealth health;
  health.failovers = TakeoversOf(probes);
  for (const core::RegionConfig& region : config.regions) {
    health.has_unreconciled_entries |= health.failovers.IsDead(region.incarnation) &&
                                       LookAtTail(probes, region.incarnation).left > 0;
  }
  core::Context context;
  const Result<core::TakeoverState> stored = router::ReadFailovers(context, config);
  health.has_failover_in_progress = stored.ok() && stored->attempt.has_value();
  for (const ClusterProblem& problem : ProblemsOf(config, probes)) {
    health.problems[{problem.region, problem.cause}] = problem.detail;
  }
  return health;
}

}  // namespace homeport::cli
