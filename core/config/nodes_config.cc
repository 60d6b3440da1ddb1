#include "core/config/nodes_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/config/addresses.h"

namespace homeport::core {
namespace {

constexpr std::string_view kTcp = "tcp://";

bool IsPlacement(std::string_view text) {
  return text == "spread" || text == "together";
}
bool IsZone(std::string_view text) {
  return !text.empty() && text.size() <= 16 &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}
bool IsNodeEndpoint(std::string_view text) {
  const auto where = SplitEndpoint(text);
  return IsEndpoint(text) && where && !IsWildcardHost(where->host);
}

Result<NodeConfig> ReadNode(TableReader* reader, uint8_t default_number) {
  constexpr std::string_view kAddress = "a string like \"10.0.0.1:7102\"";
  NodeConfig node;
  node.number = default_number;
  if (reader->Has("node")) {
    node.number = static_cast<uint8_t>(reader->Integer(
        "node", 1, kNodeNumberMax, fmt::format("an integer from 1 to {}", kNodeNumberMax)));
  }
  node.zone = reader->Text("zone", "a zone name of [a-z0-9-]{1,16}", IsZone);
  node.gateway = reader->Text(
      "gateway", "an endpoint that other machines can reach, like \"tcp://10.0.0.1:7101\"",
      IsNodeEndpoint);
  node.http = reader->Text("http", kAddress, IsHostPort);
  node.api = reader->OptionalText("api", kAddress, IsHostPort);
  node.gateway_listen =
      reader->OptionalText("gateway_listen", "a string like \"tcp://0.0.0.0:7101\"", IsEndpoint);
  node.http_listen = reader->OptionalText("http_listen", kAddress, IsHostPort);
  node.api_listen = reader->OptionalText("api_listen", kAddress, IsHostPort);
  RETURN_IF_ERROR(reader->Finish());
  return node;
}

}  // namespace

NodeTables TakeNodeTables(TableReader* reader, RegionConfig* region) {
  constexpr std::string_view kStore =
      "a table [region.store] that says where the regional store is";
  NodeTables tables;
  if (reader->Has("node")) {
    tables.nodes = reader->Tables("node", 1, kNodeNumberMax,
                                  fmt::format("1 to {} tables [[region.node]]", kNodeNumberMax));
  }
  if (reader->Has("store") || !tables.nodes.empty()) tables.store = reader->Table("store", kStore);
  if (tables.store != nullptr && tables.nodes.empty()) {
    reader->Fail("store", "[[region.node]] tables beside it", "none");
  }
  if (reader->Has("placement") &&
      reader->Text("placement", "\"spread\" or \"together\"", IsPlacement) == "together") {
    region->placement = Placement::kTogether;
  }
  return tables;
}

Status ReadNodes(const std::vector<const toml::table*>& tables, const std::string& file,
                 const std::string& path, Uniqueness* uniqueness, RegionConfig* region) {
  Uniqueness in_region(file);
  for (const toml::table* table : tables) {
    TableReader reader(*table, file, fmt::format("{}.node[{}]", path, region->nodes.size() + 1));
    ASSIGN_OR_RETURN(NodeConfig node,
                     ReadNode(&reader, static_cast<uint8_t>(region->nodes.size() + 1)));
    RETURN_IF_ERROR(in_region.Add("number", std::to_string(node.number), reader.Path("node")));
    if (const Status own = in_region.Add("zone", node.zone, reader.Path("zone")); !own.ok()) {
      return Status::BadRequest(own.message() +
                                "; losing that zone would lose both nodes, so put "
                                "each node in a zone of its own");
    }
    const auto add = [&](const char* key, const std::string& address, bool is_the_regions) {
      if (address.empty()) return Status();
      RETURN_IF_ERROR(in_region.Add("host and port", address, reader.Path(key)));
      return is_the_regions ? Status()
                            : uniqueness->Add("host and port", address, reader.Path(key));
    };
    RETURN_IF_ERROR(
        add("gateway", node.gateway.substr(kTcp.size()), node.gateway == region->gateway));
    RETURN_IF_ERROR(add("http", node.http, node.http == region->http));
    RETURN_IF_ERROR(add("api", node.api, node.api == region->api));
    region->nodes.push_back(std::move(node));
  }
  std::ranges::sort(region->nodes, {}, &NodeConfig::number);
  return {};
}

std::string FormatNodes(const std::vector<NodeConfig>& nodes) {
  std::string text;
  for (const NodeConfig& node : nodes) {
    text += fmt::format("\n[[region.node]]\nnode = {}\n", node.number);
    for (const auto& [key, value] :
         {std::pair{"zone", &node.zone}, std::pair{"gateway", &node.gateway},
          std::pair{"http", &node.http}, std::pair{"api", &node.api},
          std::pair{"gateway_listen", &node.gateway_listen},
          std::pair{"http_listen", &node.http_listen}, std::pair{"api_listen", &node.api_listen}}) {
      if (!value->empty()) text += fmt::format("{} = {}\n", key, Quoted(*value));
    }
  }
  return text;
}

const NodeConfig* RegionConfig::FindNode(uint64_t number) const {
  const auto node = std::ranges::find(nodes, number, &NodeConfig::number);
  return node != nodes.end() ? &*node : nullptr;
}

std::vector<std::string> RegionConfig::HttpAddresses() const {
  if (nodes.empty()) return {http};
  std::vector<std::string> addresses;
  addresses.reserve(nodes.size());
  for (const NodeConfig& node : nodes) addresses.push_back(node.http);
  return addresses;
}

std::vector<std::string> ClusterConfig::NodesSeenFrom(std::string_view from,
                                                      const RegionConfig& region) const {
  std::vector<std::string> endpoints;
  endpoints.reserve(region.nodes.size());
  for (const NodeConfig& node : region.nodes) endpoints.push_back(SeenFrom(from, node.gateway));
  return endpoints;
}

void ReadCapacityKeys(TableReader* reader, ClusterConfig* config) {
  if (reader->Has("overload_control")) config->overload_control = reader->Flag("overload_control");
  if (reader->Has("api_threads")) {
    config->api_threads = static_cast<uint32_t>(reader->Integer(
        "api_threads", 0, 64, "a number of threads up to 64, or 0 for half of the cores"));
  }
  if (reader->Has("memory_bytes")) {
    config->memory_bytes = static_cast<uint64_t>(
        reader->Integer("memory_bytes", int64_t{512} << 20, int64_t{1} << 40,
                        "a number of bytes from 536870912 (512 MiB) to 1099511627776 (1 TiB)"));
  }
}

std::string FormatCapacityKeys(const ClusterConfig& config) {
  const ClusterConfig defaults;
  std::string text = config.overload_control ? "" : "overload_control = false\n";
  if (config.api_threads != defaults.api_threads) {
    text += fmt::format("api_threads = {}\n", config.api_threads);
  }
  if (config.memory_bytes != defaults.memory_bytes) {
    text += fmt::format("memory_bytes = {}\n", config.memory_bytes);
  }
  return text;
}

}  // namespace homeport::core
