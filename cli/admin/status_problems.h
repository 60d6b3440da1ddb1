// Lists everything in a cluster that needs an operator, for `homeport status`.
#pragma once

#include <string>
#include <vector>

#include "cli/admin/status_probes.h"

namespace homeport::cli {

struct ClusterProblem {
  std::string region;  // Empty if the problem concerns the whole cluster.
  std::string cause;   // A fixed word. docs/operate/monitoring.md lists them.
  std::string detail;  // A sentence that names the region.
};

// Returns the problems that the probes show.
std::vector<ClusterProblem> ProblemsOf(const ClusterConfig& config,
                                       const std::vector<RegionProbe>& probes);

// Asks the coordination store and the regions for what the probes do not show: a store or member
// that is down, and unresolved conflicts.
std::vector<ClusterProblem> AskForMoreProblems(const Globals& globals, const ClusterConfig& config,
                                               const std::vector<RegionProbe>& probes);

}  // namespace homeport::cli
