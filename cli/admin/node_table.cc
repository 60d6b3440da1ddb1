#include "cli/admin/node_table.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace homeport::cli {

using router::RegionReport;

std::vector<NodeReport> NodesOf(const core::RegionConfig& region,
                                const std::optional<RegionReport>& report) {
  if (report) return report->nodes;
  std::vector<NodeReport> nodes;
  nodes.reserve(region.nodes.size());
  for (const core::NodeConfig& node : region.nodes) {
    nodes.push_back({node.number, node.zone, node.gateway, node.api, node.http});
  }
  return nodes;
}

std::string StateOf(const NodeReport& node, const std::string& blocked_zone) {
  if (!node.is_up) return "down";
  if (node.zone == blocked_zone) return "blocked";
  if (node.is_drained) return "drained";
  return node.is_caught_up ? "ready" : "catching up";
}

Json NodesAsJson(const core::RegionConfig& region, const std::optional<RegionReport>& report) {
  Json nodes = Json::array();
  for (const NodeReport& node : NodesOf(region, report)) {
    nodes.push_back({{"node", node.number},
                     {"zone", node.zone},
                     {"up", node.is_up},
                     {"state", StateOf(node, report ? report->blocked_zone : "")},
                     {"gateway", node.gateway},
                     {"api", node.api},
                     {"http", node.http},
                     {"primary_of", node.primary_of},
                     {"lag_entries", node.lag_entries},
                     {"caught_up", node.is_caught_up},
                     {"busy", node.busy_permille / 1000.0}});
  }
  return nodes;
}

Table NewNodeTable() {
  return Table({"REGION", "NODE", "ZONE", "STATE", "PRIMARY OF", "LAG", "BUSY", "GATEWAY"});
}

void AddNodeRows(const core::RegionConfig& region, const std::optional<RegionReport>& report,
                 Table* table) {
  for (const NodeReport& node : NodesOf(region, report)) {
    table->Add({region.name, std::to_string(node.number), node.zone,
                StateOf(node, report ? report->blocked_zone : ""),
                node.primary_of.empty() ? "-" : fmt::format("{}", fmt::join(node.primary_of, ",")),
                node.is_up ? FormatCount(node.lag_entries) : "-",
                node.is_up ? fmt::format("{}%", node.busy_permille / 10) : "-", node.gateway});
  }
}

}  // namespace homeport::cli
