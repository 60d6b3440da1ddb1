// Reads and writes the keys of cluster.toml that give a region nodes and size them.
// See docs/reference/configuration.md.
#pragma once

#include <string>
#include <vector>

#include "core/config/config.h"
#include "core/config/table_reader.h"
#include "core/config/uniqueness.h"

namespace homeport::core {

struct NodeTables {
  std::vector<const toml::table*> nodes;
  const toml::table* store = nullptr;
};

// Takes `node`, `store` and `placement` from a region's table. Errors go to the reader.
NodeTables TakeNodeTables(TableReader* reader, RegionConfig* region);
// Reads the [[region.node]] tables. A node may have the addresses of the region itself.
Status ReadNodes(const std::vector<const toml::table*>& tables, const std::string& file,
                 const std::string& path, Uniqueness* uniqueness, RegionConfig* region);
std::string FormatNodes(const std::vector<NodeConfig>& nodes);

// Reads the keys that size each node or daemon. Errors go to the reader.
void ReadCapacityKeys(TableReader* reader, ClusterConfig* config);
// Returns a line for each key that does not have its default value.
std::string FormatCapacityKeys(const ClusterConfig& config);

}  // namespace homeport::core
