// Decides which conditions of a region need an operator. The result feeds /readyz, the metrics and
// `homeport status`, so that all three name the same cause.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "core/status.h"
#include "replicator/region.h"
#include "router/wire/views.h"

namespace homeport::router {

inline constexpr std::string_view kLoopStuck = "loop_stuck";
inline constexpr std::array<std::string_view, 8> kProblemCauses = {
    "store_failing", "relay_log_full", "replicas_full", "no_quorum",
    "lease_lost",    kLoopStuck,       "clock",         "regional_store"};

// What the daemon knows beyond the state of the protocols.
struct HostConditions {
  core::Status store;  // The last error from writing or flushing the row store, or ok.
  core::Status lease;  // Why the region may not accept writes, or ok.
  bool relay_log_is_full = false;
};

// Returns at most one problem for each cause, in the order of kProblemCauses. A stuck loop cannot
// report itself; Pulse detects it.
std::vector<RegionReport::Problem> ProblemsOf(const replicator::RegionStatus& status,
                                              const HostConditions& host);

// Returns whether any of the problems keeps the region from committing or applying writes.
bool StopsWrites(const std::vector<RegionReport::Problem>& problems);

}  // namespace homeport::router
