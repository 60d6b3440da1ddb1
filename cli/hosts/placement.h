// Finds what is unsafe in a valid configuration. It reads no file and asks no process.
#pragma once

#include <string>
#include <vector>

#include "cli/common/cluster.h"

namespace homeport::cli {

struct ConfigWarning {
  std::string check;  // A fixed word. docs/reference/cli.md lists them.
  std::string detail;
};

std::vector<ConfigWarning> JudgePlacement(const ClusterConfig& config);

}  // namespace homeport::cli
