// Asks every region and replica of a cluster for its state, on behalf of `homeport status`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/common/verbs.h"
#include "coordination/protocol/coordination_store.h"
#include "core/messaging/model/operations.h"

namespace homeport::cli {

struct ReplicaProbe {
  bool up = false;
  std::string why_not;
  bool is_full = false;
  bool is_in_use = true;  // False if its group is configured, but retired or not yet added.
};
struct RegionProbe {
  std::optional<router::RegionReport> report;
  std::string why_not;    // Why there is no report.
  std::string readiness;  // If there is no report: the first line of its /readyz, if it has one.
  std::vector<ReplicaProbe> replicas;
};
struct Lag {
  std::string at;
  std::string of;
  uint64_t committed = 0;    // Committed entries, summed over all shards.
  uint64_t entries = 0;      // Committed entries that are not applied yet.
  double seconds = 0;        // The age of the newest applied entry, while newer ones exist.
  int64_t heard_ms_ago = 0;  // The longest silence of any stream, or -1 if one was never heard.
};

// The state of a failed region's tail: the entries beyond its cuts.
struct TailLook {
  bool told = false;   // The successor region reports on the tail.
  bool known = false;  // The failed region's replicas serve the tail, so its length is known.
  uint64_t left = 0;   // Entries that the successor has not reconciled.
};

// Returns the state of the global coordination store or of a regional store.
Result<coordination::StoreStatus> ProbeStore(const ClusterConfig& config,
                                             const core::CoordinationConfig& store);
// Returns the probe of one region. `client` is the outcome of connecting to the cluster.
RegionProbe ProbeRegion(const ClusterConfig& config, const core::RegionConfig& region,
                        const Result<router::Client*>& client);
// Returns one probe for each region, in the order of the configuration.
std::vector<RegionProbe> ProbeAll(const Globals& globals, const ClusterConfig& config);

// Returns the longest history of failovers that any region knows.
core::Takeovers TakeoversOf(const std::vector<RegionProbe>& probes);
// Returns the lag of each region that answers behind each other region that has not failed.
std::vector<Lag> LagsOf(const ClusterConfig& config, const std::vector<RegionProbe>& probes);
// Returns how far the successor of region `dead` has read the entries that only `dead` had.
TailLook LookAtTail(const std::vector<RegionProbe>& probes, core::Incarnation dead);
// Returns the blocks and drains that any region knows.
std::vector<core::RegionState> OrdersOf(const std::vector<RegionProbe>& probes);
// Returns the region's name, or its number if the configuration lacks it.
std::string NameOf(const ClusterConfig& config, core::Incarnation incarnation);

}  // namespace homeport::cli
