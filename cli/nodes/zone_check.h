// Decides whether a region can lose a zone at this moment.
#pragma once

#include <string>
#include <vector>

#include "cli/admin/status_probes.h"

namespace homeport::cli {

struct ZoneFinding {
  std::string check;  // "queue", "store", "nodes", "lag" or "load".
  bool ok = false;
  std::string detail;
};

// Judges facts that the caller has collected. It does no I/O.
std::vector<ZoneFinding> JudgeZoneLoss(const core::RegionConfig& region, const std::string& zone,
                                       const RegionProbe& probe,
                                       const Result<coordination::StoreStatus>& store);
// Collects the facts and judges them. It changes nothing.
std::vector<ZoneFinding> CheckZoneLoss(const ClusterConfig& config,
                                       const core::RegionConfig& region, const std::string& zone,
                                       const Result<router::Client*>& client);
// Returns the details of the failed checks as one text, which is empty if all have passed.
std::string FailuresOf(const std::vector<ZoneFinding>& findings);

}  // namespace homeport::cli
