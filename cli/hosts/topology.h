// The topology file, in which an operator names the regions, zones and hosts of a cluster. See
// docs/operate/deployment.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/cluster.h"

namespace homeport::cli {

struct TopologyZone {
  std::string name;
  std::string host;
};
struct TopologyRegion {
  std::string name;
  std::vector<TopologyZone> zones;  // At least three, sorted by name.
  uint16_t groups = 1;
  std::string api_url = {};
};
struct Topology {
  static constexpr uint16_t kBasePort = 7100;

  std::string file;
  std::optional<uint16_t> shards = {};
  std::string data = "/var/lib/homeport";
  bool secure = true;
  core::CoordinationKind store = core::CoordinationKind::kEtcd;
  uint16_t base_port = kBasePort;
  std::vector<std::string> coordination_hosts = {};  // Empty: they are chosen.
  std::vector<TopologyRegion> regions = {};
  // The keys of [settings], and the tables [auth] and [names], in the form of cluster.toml.
  std::string settings = {};

  // Returns kBadRequest, naming the file, if there is no such region.
  Result<TopologyRegion> Find(const std::string& region) const;
};

// Errors name the file, the key and what was expected.
Result<Topology> ParseTopology(const std::string& text, const std::string& file);
Result<Topology> LoadTopology(const std::string& file);

// Returns `config` with the topology's settings in place of its own.
Result<ClusterConfig> WithSettings(const ClusterConfig& config, const Topology& topology);

// Returns whether `text` is a DNS name or an IP address that others can connect to.
bool IsHostName(std::string_view text);

}  // namespace homeport::cli
