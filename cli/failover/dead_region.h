// The names under which the commands use daemon/failover/dead_region.h.
#pragma once

#include "cli/common/cluster.h"
#include "cli/failover/failover_plan.h"
#include "daemon/failover/dead_region.h"

namespace homeport::cli {

using router::AskItsReplicas;
using router::CloseStreams;
using router::NobodyListens;
using router::StreamWriters;

}  // namespace homeport::cli
