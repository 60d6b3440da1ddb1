// The keys of cluster.toml that decide how much load a process takes, and with what resources.
#pragma once

#include <string>

#include "core/config/config.h"
#include "core/config/table_reader.h"

namespace homeport::core {

// Leaves any error in `reader`.
void ReadCapacityKeys(TableReader* reader, ClusterConfig* config);
// Returns a line for each key that does not have its default value.
std::string FormatCapacityKeys(const ClusterConfig& config);

}  // namespace homeport::core
