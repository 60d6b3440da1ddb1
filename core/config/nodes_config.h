// Reads and writes the keys of cluster.toml that give a region nodes. See docs/configuration.md.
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

}  // namespace homeport::core
