// How `homeport status` and `homeport node list` show the nodes of a region.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/common/cluster.h"

namespace homeport::cli {

using NodeReport = router::RegionReport::Node;

// Returns the nodes in the report. Without a report, it returns the configured nodes as down.
std::vector<NodeReport> NodesOf(const core::RegionConfig& region,
                                const std::optional<router::RegionReport>& report);
// Returns "ready", "down", "catching up", "drained" or "blocked".
std::string StateOf(const NodeReport& node, const std::string& blocked_zone);
Json NodesAsJson(const core::RegionConfig& region,
                 const std::optional<router::RegionReport>& report);
Table NewNodeTable();
void AddNodeRows(const core::RegionConfig& region,
                 const std::optional<router::RegionReport>& report, Table* table);

}  // namespace homeport::cli
