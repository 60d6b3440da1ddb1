// MakeCluster: a new cluster on one machine: its configuration and the formatted directories of all
// regions and replicas. All of it appears at once, by a rename: a crash leaves no half-made
// cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/config/config.h"
#include "core/status.h"

namespace homeport::cli {

struct MakeClusterOptions {
  std::string data;  // absolute; must not exist or be empty
  std::vector<std::string> regions = {"sh", "hk", "ca"};
  uint16_t shards = 8;
  uint16_t groups = 1;  // of three replicas, per region
  // The first of 3 + 6 * groups ports per region, of the coordinator's 2, and of the doors; 0:
  // found.
  uint16_t base_port = 0;
  bool irc_names = false;  // [names] allows all that are nicks on IRC
  bool wan = false;        // regions see one another through a WAN box (tests/wan)
  uint16_t nodes = 0;      // Per region, each in a zone of its own. 0: each region is one daemon.
  core::Placement placement = core::Placement::kSpread;
  bool secure = false;  // It requires TLS and tokens, and gets a CA and a key for tokens.
  uint32_t user_rate = core::AuthConfig().user_rate;  // Only if it is secure.
  uint32_t api_rate = core::ClusterConfig().api_rate;
};

// In a cluster's directory: what its WAN box is told. There is one if and only if this file is.
inline constexpr const char* kWanConfigName = "wan.toml";

// Answers the configuration, written to data/cluster.toml.
core::Result<core::ClusterConfig> MakeCluster(const MakeClusterOptions& options);

// Gives the configuration a new cluster id and a new secret.
void GiveNewIdentity(core::ClusterConfig* config);
// Returns the table [auth] of a cluster whose tokens `homeport token` signs.
core::AuthConfig OwnTokensOf(const core::ClusterConfig& config);
// Records, beside a new cluster.toml, that the cluster needs no `upgrade finalize`.
core::Status WriteFormatFile(const std::string& dir);

inline constexpr size_t kPortsPerNode = 3;
// Ports that a region with so many groups of replicas needs. Its first node has the region's own
// ports, and its regional store needs two.
constexpr size_t PortsPerRegion(size_t groups, size_t nodes = 0) {
  return 3 + 6 * groups + (nodes > 0 ? 2 + kPortsPerNode * (nodes - 1) : 0);
}
// A region of this machine, with ports from `next_port` on, which goes on to the first that is not
// given.
core::RegionConfig NewRegion(const std::string& name, core::Incarnation incarnation,
                             uint16_t groups, int* next_port);
// Gives a new region `count` nodes and an embedded regional store, with ports as in NewRegion.
void AddNewNodes(core::RegionConfig* region, size_t count, int* next_port);
core::NodeConfig NewNode(uint8_t number, std::string zone, int* next_port);
// Returns kBadRequest unless `count` is a valid value of --nodes.
core::Status CheckNodeCount(size_t count);
// Ok when a region may be called so; the message does not say where the name was given.
core::Status CheckRegionName(const std::string& name);
// Makes the directories of one region and its replicas below config.data.
core::Status FormatRegionDirectories(const core::ClusterConfig& config,
                                     const core::RegionConfig& region);

// The first of `count` consecutive ports of 127.0.0.1 on which no one listens at this moment. Below
// the range from which the system takes ports for outgoing connections: a connection must not take
// a daemon's port while that is restarted (and one to a dead daemon's port must not be connected to
// itself). Later calls, in any process, avoid these ports for a minute.
core::Result<uint16_t> FindFreePorts(size_t count);
// Also avoids the ports in `config`, whose processes may be stopped at the moment.
core::Result<uint16_t> FindFreePorts(const core::ClusterConfig& config, size_t count);

}  // namespace homeport::cli
