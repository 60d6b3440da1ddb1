// Waits until the entries that only a failed region had are reconciled. See
// docs/internals/return.md.
#pragma once

#include <cstdint>
#include <string>

#include "cli/failover/failover_facts.h"

namespace homeport::cli {

struct Tail {
  uint64_t entries = 0;   // The entries that the failed region had beyond the cuts.
  uint64_t left = 0;      // Those that its successor has not read yet.
  std::string waits_for;  // Empty if the whole tail is reconciled.
};

// Returns the state of the tail when it is reconciled, or else after `wait_s` seconds.
Result<Tail> AwaitTail(FailoverCluster& cluster, const core::RegionConfig& former, int wait_s);

}  // namespace homeport::cli
