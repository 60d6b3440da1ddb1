#include "cli/upgrade/upgrade_steps.h"

#include <algorithm>
#include <map>
#include <utility>

namespace homeport::cli {
namespace {

// Orders a region's steps: zones by name, then the daemon, then the embedded store.
std::pair<int, std::string> StepKeyOf(const core::RegionConfig& region,
                                      const core::ProcessInfo& process) {
  if (process.role == core::Role::kCoordinator) return {2, ""};
  if (process.number == 0) return {1, ""};
  if (process.role == core::Role::kNode) return {0, region.FindNode(process.number)->zone};
  return {0, region.replicas[region.FindReplica(process.number).value_or(0)].zone};
}

}  // namespace

std::string UpgradeStep::Name() const {
  return zone.empty() ? processes.front().process.Name() : region->name + '/' + zone;
}

bool NeedsRestart(const ProcessVersion& process, const UpgradeGoal& goal) {
  return goal.restarts_all || !process.is_up || process.version != goal.version ||
         !process.differs.empty();
}

std::vector<UpgradeStep> PlanUpgradeSteps(const ClusterConfig& config,
                                          const std::vector<ProcessVersion>& versions,
                                          const core::Takeovers& failovers,
                                          const UpgradeGoal& goal) {
  std::vector<UpgradeStep> steps;
  for (const core::RegionConfig& region : config.regions) {
    const bool is_failed = failovers.IsDead(region.incarnation);
    std::map<std::pair<int, std::string>, std::vector<ProcessVersion>> parts;
    for (const ProcessVersion& one : versions) {
      if (one.process.region != region.DirectoryName() || !NeedsRestart(one, goal)) continue;
      if (one.is_up || !is_failed) parts[StepKeyOf(region, one.process)].push_back(one);
    }
    const auto first = static_cast<ptrdiff_t>(steps.size());
    for (auto& [key, processes] : parts) {
      std::stable_partition(processes.begin(), processes.end(), [](const auto& one) {
        return one.process.role == core::Role::kReplica;
      });
      steps.push_back({&region, key.second, std::move(processes), is_failed});
    }
    std::stable_partition(steps.begin() + first, steps.end(),
                          [](const UpgradeStep& step) { return !step.is_all_up(); });
  }
  for (const ProcessVersion& one : versions) {
    if (one.process.region.empty() && NeedsRestart(one, goal))
      steps.push_back({nullptr, "", {one}});
  }
  return steps;
}

}  // namespace homeport::cli
