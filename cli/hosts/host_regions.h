// Adds a region, or a new incarnation of one, to a cluster on separate hosts.
#pragma once

#include <string>

#include "cli/common/cluster.h"

namespace homeport::cli {

// Returns whether a command must work through bundles, and not through a local supervisor.
bool IsOnHosts(const ClusterConfig& config, const std::string& topology_file);

// Both give the new incarnation a number and addresses, write it into the configuration file, and
// return the new configuration. `from` is the region whose snapshot it starts from.
Result<ClusterConfig> PlanNewRegion(ClusterConfig config, const std::string& topology_file,
                                    const std::string& region, const std::string& from);
// Without a topology file the region stays on its hosts. Wherever it does, the new incarnation gets
// the addresses that clients know, and the former one serves its tail on new ports.
Result<ClusterConfig> PlanNextIncarnation(ClusterConfig config, const std::string& topology_file,
                                          const std::string& region, const std::string& from);

// Writes the bundles, tells the running nodes about the region, and sets up its hosts. Each step
// can be repeated.
Status AnnounceAndSetUp(const ClusterConfig& config, const std::string& region,
                        const std::string& hook);

}  // namespace homeport::cli
