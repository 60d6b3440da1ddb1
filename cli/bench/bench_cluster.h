// The cluster that a benchmark measures.
#pragma once

#include <memory>

#include "cli/common/cluster.h"
#include "cli/local/local_cluster.h"

namespace homeport::cli {

// The one that the command line names; a temporary one when it names none.
Result<ClusterConfig> ClusterToMeasure(const Globals& globals, bool wan,
                                       std::unique_ptr<TemporaryCluster>* temporary);

// Starts a temporary cluster that requires TLS and tokens.
Result<ClusterConfig> SecureClusterToMeasure(const Globals& globals, bool wan,
                                             std::unique_ptr<TemporaryCluster>* temporary);

// Starts a temporary cluster of one region without rate limits.
Result<ClusterConfig> StartRegionToMeasure(bool secure, uint16_t nodes,
                                           std::unique_ptr<TemporaryCluster>* temporary);

// Until no region has anything left to replay or to compact. kUnavailable after half an hour.
Status AwaitSettled(const ClusterConfig& config);

}  // namespace homeport::cli
