// homeport zone drill: blocks each zone of a region in turn, and stops at the first harm.
#pragma once

#include <string>

#include "cli/nodes/traffic_meter.h"

namespace homeport::cli {

struct DrillOptions {
  std::string region;
  int seconds = 10;  // The length of the baseline, and of each block.
  HarmLimits limits;
};

// Returns the exit code. The zone is unblocked again unless the process is killed with SIGKILL or
// the regional store fails, which the result then says.
int RunDrill(const Globals& globals, const DrillOptions& options);

}  // namespace homeport::cli
