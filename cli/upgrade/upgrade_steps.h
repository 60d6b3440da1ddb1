// Divides a rolling upgrade into steps. The steps follow from what the processes report, so an
// interrupted upgrade resumes without any state of its own. It does no I/O.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "cli/common/versions.h"
#include "core/messaging/values/takeover.h"

namespace homeport::cli {

struct UpgradeGoal {
  std::string version;
  bool restarts_all = false;  // Even a process that has the version and the configuration.
};

// The processes of one zone, or a region's daemon, or an embedded store.
struct UpgradeStep {
  const core::RegionConfig* region = nullptr;  // Null for the coordinator.
  std::string zone;                            // Empty unless it is a zone.
  std::vector<ProcessVersion> processes;       // Replicas before the node.
  bool is_of_failed_region = false;

  std::string Name() const;
  bool is_all_up() const { return std::ranges::all_of(processes, &ProcessVersion::is_up); }
};

bool NeedsRestart(const ProcessVersion& process, const UpgradeGoal& goal);

// Returns the steps that are left, region by region and then the coordinator. In each region a step
// with a process that is down comes first, because the region can spare no other zone. A failed
// region's processes are included only if they run. The steps point into `config`.
std::vector<UpgradeStep> PlanUpgradeSteps(const ClusterConfig& config,
                                          const std::vector<ProcessVersion>& versions,
                                          const core::Takeovers& failovers,
                                          const UpgradeGoal& goal);

}  // namespace homeport::cli
