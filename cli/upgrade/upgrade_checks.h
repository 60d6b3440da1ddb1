// What a rolling upgrade asks of the cluster before and after each step.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "cli/upgrade/upgrade_steps.h"

namespace homeport::cli {

// Returns why the cluster cannot spare the step's processes now, or an empty string if it can. For
// a zone of a region with nodes, these are the checks of `homeport zone check`.
std::string WhyNotNow(const Globals& globals, const ClusterConfig& config, const UpgradeStep& step);

// Returns why the process has not come back as planned, or an empty string. `before` is how it was.
std::string WhyNotBack(const ClusterConfig& config, const ProcessVersion& before,
                       const UpgradeGoal& goal);

struct ClusterHealth {
  core::Takeovers failovers;
  bool has_failover_in_progress = false;
  bool has_unreconciled_entries = false;
  // The details, by region and cause.
  std::map<std::pair<std::string, std::string>, std::string> problems;
};
ClusterHealth AskHealth(const Globals& globals, const ClusterConfig& config);

}  // namespace homeport::cli
