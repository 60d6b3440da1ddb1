#include "cli/local/make_cluster.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>

#include "cli/common/cluster.h"
#include "cli/common/versions.h"
#include "cli/local/port_reservation.h"
#include "cli/local/staged_directory.h"
#include "cli/security/cert_store.h"
#include "coordination/backends/coordination_server.h"
#include "coordination/backends/open.h"
#include "core/io/files.h"
#include "daemon/region/region_host.h"
#include "quorum_queue/server/identity.h"

namespace homeport::cli {
namespace {

using core::ClusterConfig;
using core::Result;
using core::Status;

// All logs of all regions lie on one disk here, each with segments written ahead: smaller ones than
// a production disk of its own gets.
constexpr uint64_t kSegmentBytes = 16 << 20;

// Gateway with its HTTP and its API, and replicas, each with its HTTP; the coordinator with its
// HTTP; for a WAN box the port for its commands and a door from every other region to each gateway
// and replica.
size_t PortsFor(const MakeClusterOptions& options) {
  const size_t regions = options.regions.size();
  const size_t own = regions * PortsPerRegion(options.groups, options.nodes) + 2;
  const size_t gateways = std::max<size_t>(1, options.nodes);
  const size_t doors = regions * (regions - 1) * (gateways + 3 * size_t{options.groups});
  return options.wan ? own + 1 + doors : own;
}

// Where the range of ports for outgoing connections begins.
uint64_t FirstOutgoingPort() {
  constexpr uint64_t kUsual = 32768;
  std::ifstream range("/proc/sys/net/ipv4/ip_local_port_range");
  uint64_t first = 0;
  return range >> first ? first : kUsual;
}

// That a server could bind it now.
bool IsFree(uint16_t port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const int on = 1;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  const bool is_free = ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
                       ::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  ::close(fd);
  return is_free;
}

// Directories beside the regions'.
bool IsTaken(const std::string& name) {
  return name == "coordination" || name == "logs";
}

bool IsRegionName(const std::string& name) {
  return !name.empty() && name.size() <= 16 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
}

Status CheckOptions(const MakeClusterOptions& options) {
  if (options.shards == 0 || options.shards > core::kShardsMax) {
    return Status::BadRequest(fmt::format("--shards {}: expected a number from 1 to {}",
                                          options.shards, core::kShardsMax));
  }
  if (options.regions.empty())
    return Status::BadRequest("--regions: expected names, as in sh,hk,ca");
  if (options.regions.size() > core::kRegionsMax) {
    return Status::BadRequest(fmt::format("--regions: {} were given; expected at most {}",
                                          options.regions.size(), core::kRegionsMax));
  }
  std::set<std::string> seen;
  for (const std::string& region : options.regions) {
    if (const Status bad = CheckRegionName(region); !bad.ok()) {
      return Status::BadRequest("--regions: " + bad.message());
    }
    if (!seen.insert(region).second) {
      return Status::BadRequest(fmt::format("--regions: {} is named twice", region));
    }
  }
  if (options.groups == 0 || options.groups > core::kGroupsPerRegionMax) {
    return Status::BadRequest(fmt::format("--groups {}: expected a number from 1 to {}",
                                          options.groups, core::kGroupsPerRegionMax));
  }
  RETURN_IF_ERROR(CheckNodeCount(options.nodes));
  const size_t last_port = options.base_port + PortsFor(options) - 1;
  if (options.base_port > 0 && last_port > 65535) {
    return Status::BadRequest(
        fmt::format("--base-port {}: {} ports are needed, up to {}, but the highest port is 65535",
                    options.base_port, PortsFor(options), last_port));
  }
  ASSIGN_OR_RETURN(const auto file, FindFileInTheWay(options.data, kConfigName));
  if (!file) return {};
  if (*file == kConfigName) {
    return Status::BadRequest(
        fmt::format("{} already holds a cluster; `homeport up --data {}` starts it", options.data,
                    options.data));
  }
  return Status::BadRequest(
      fmt::format("{} is not empty and is not a cluster (it contains {}); name a new directory",
                  options.data, *file));
}

// A path through a door of its own from every region to all that listens in the others.
std::vector<core::PathConfig> PathsThroughWan(const ClusterConfig& config, int port) {
  std::vector<core::PathConfig> paths;
  for (const core::RegionConfig& from : config.regions) {
    for (const core::RegionConfig& to : config.regions) {
      if (from.name == to.name) continue;
      const auto add = [&](const std::string& endpoint) {
        paths.push_back({from.name, endpoint, fmt::format("tcp://127.0.0.1:{}", port++)});
      };
      add(to.gateway);
      for (const core::NodeConfig& node : to.nodes) {
        if (node.gateway != to.gateway) add(node.gateway);
      }
      for (const core::ReplicaConfig& replica : to.replicas) add(replica.endpoint);
    }
  }
  return paths;
}

std::string WanConfig(int control_port) {
  return fmt::format(
      "# The WAN box between the regions of this cluster: tests/wan/README.md. Its doors are the\n"
      "# [[path]]s of cluster.toml. Without more its links are: sh-hk 15 ms, sh-ca 100 ms,\n"
      "# hk-ca 90 ms, others 50 ms one way, 100 Mbit/s each way.\n"
      "control = \"127.0.0.1:{}\"\n",
      control_port);
}

// `next_port` goes on to the first that is not given.
ClusterConfig ConfigFor(const MakeClusterOptions& options, int* next_port) {
  int& port = *next_port;
  ClusterConfig config;
  config.file = options.data + '/' + kConfigName;
  GiveNewIdentity(&config);
  config.api_rate = options.api_rate;
  config.shards = options.shards;
  config.data = options.data;
  config.segment_bytes = kSegmentBytes;
  config.messaging.pack_entries = true;
  config.messaging.format = core::kChatFormat;
  for (const std::string& name : options.regions) {
    const core::Incarnation number(static_cast<uint16_t>(config.regions.size() + 1));
    config.regions.push_back(NewRegion(name, number, options.groups, &port));
    AddNewNodes(&config.regions.back(), options.nodes, &port);
    config.regions.back().placement = options.placement;
  }
  config.messaging.handles.born_in = static_cast<uint16_t>(config.regions.size());
  if (options.irc_names) {
    core::NameRules& rules = config.messaging.handles.rules;
    rules.length_min = 1;
    rules.length_max = core::kHandleBytesMax;
    rules.marks = "[]\\`_^{|}-";
    rules.letter_first = false;
  }
  if (options.secure) {
    config.security.tls = core::TlsMode::kRequire;
    config.security.auth = OwnTokensOf(config);
    config.security.auth.user_rate = options.user_rate;
  }
  config.coordination.kind = core::CoordinationKind::kEmbedded;
  config.coordination.endpoints = {fmt::format("tcp://127.0.0.1:{}", port++)};
  config.coordination.http = fmt::format("127.0.0.1:{}", port++);
  return config;
}

}  // namespace

void GiveNewIdentity(ClusterConfig* config) {
  config->cluster = fmt::format("{:016x}", core::RandomBits());
  config->secret.clear();
  while (config->secret.size() < core::kSecretDigits) {
    config->secret += fmt::format("{:016x}", core::RandomBits());
  }
}

core::AuthConfig OwnTokensOf(const ClusterConfig& config) {
  return {.issuer = "homeport:" + config.cluster,
          .audience = "homeport",
          .keys = config.security.certs + '/' + kTokenKeysFile,
          .operator_tokens = true};
}

Status WriteFormatFile(const std::string& dir) {
  return core::WriteFileAtomically(dir + '/' + kFormatFile, fmt::format("{}\n", kFormatVersion));
}

Status CheckRegionName(const std::string& name) {
  if (!IsRegionName(name)) {
    return Status::BadRequest(
        fmt::format("{} is not a valid region name; expected 1 to 16 characters of a-z, 0-9 and -",
                    Printable(name)));
  }
  if (!IsTaken(name)) return {};
  return Status::BadRequest(
      fmt::format("{} is the name of another directory of the cluster", name));
}

core::RegionConfig NewRegion(const std::string& name, core::Incarnation incarnation,
                             uint16_t groups, int* next_port) {
  int& port = *next_port;
  core::RegionConfig region;
  region.name = name;
  region.incarnation = incarnation;
  region.gateway = fmt::format("tcp://127.0.0.1:{}", port++);
  region.http = fmt::format("127.0.0.1:{}", port++);
  region.api = fmt::format("127.0.0.1:{}", port++);
  region.replicas.resize(3 * size_t{groups});
  for (size_t i = 0; i < region.replicas.size(); ++i) {
    region.replicas[i].group = static_cast<uint8_t>(i / 3 + 1);
    region.replicas[i].endpoint = fmt::format("tcp://127.0.0.1:{}", port++);
    region.replicas[i].http = fmt::format("127.0.0.1:{}", port++);
    region.replicas[i].zone = std::string(1, static_cast<char>('a' + i % 3));
  }
  return region;
}

Status CheckNodeCount(size_t count) {
  constexpr size_t kZoneLetters = 26;
  if (count <= kZoneLetters) return {};
  return Status::BadRequest(
      fmt::format("--nodes {}: expected a number from 0 to {}", count, kZoneLetters));
}

core::NodeConfig NewNode(uint8_t number, std::string zone, int* next_port) {
  const int port = std::exchange(*next_port, *next_port + static_cast<int>(kPortsPerNode));
  return {number, std::move(zone), fmt::format("tcp://127.0.0.1:{}", port),
          fmt::format("127.0.0.1:{}", port + 1), fmt::format("127.0.0.1:{}", port + 2)};
}

void AddNewNodes(core::RegionConfig* region, size_t count, int* next_port) {
  if (count == 0) return;
  region->nodes = {{1, "a", region->gateway, region->http, region->api}};
  for (size_t i = 1; i < count; ++i) {
    const std::string zone(1, static_cast<char>('a' + i));
    region->nodes.push_back(NewNode(static_cast<uint8_t>(i + 1), zone, next_port));
  }
  region->store.kind = core::CoordinationKind::kEmbedded;
  region->store.endpoints = {fmt::format("tcp://127.0.0.1:{}", (*next_port)++)};
  region->store.http = fmt::format("127.0.0.1:{}", (*next_port)++);
}

Status FormatRegionDirectories(const ClusterConfig& config, const core::RegionConfig& region) {
  std::vector<core::DiskId> disks;
  for (size_t i = 0; i < region.replicas.size(); ++i) disks.push_back(quorum_queue::NewDiskId());
  RETURN_IF_ERROR(router::FormatRegion(config, region.name, disks));
  for (size_t i = 0; i < disks.size(); ++i) {
    quorum_queue::Identity identity;
    identity.cluster = config.cluster;
    identity.region = region.DirectoryName();
    identity.incarnation = region.incarnation;
    identity.replica = region.NumberOfReplica(i);
    identity.disk = disks[i];
    identity.shards = config.shards;
    RETURN_IF_ERROR(quorum_queue::FormatReplica(
        fmt::format("{}/replica-{}", config.DirectoryOf(region), i + 1), identity));
  }
  if (region.store.kind != core::CoordinationKind::kEmbedded) return {};
  return coordination::FormatCoordination(coordination::CoordinationDirectory(config, region),
                                          config.cluster);
}

Result<ClusterConfig> MakeCluster(const MakeClusterOptions& options) {
  RETURN_IF_ERROR(CheckOptions(options));
  uint16_t base_port = options.base_port;
  if (base_port == 0) {
    ASSIGN_OR_RETURN(base_port, FindFreePorts(PortsFor(options)));
  }
  int port = base_port;
  ClusterConfig config = ConfigFor(options, &port);
  const int wan_control_port = port++;
  if (options.wan) config.paths = PathsThroughWan(config, port);

  const auto fill = [&](const std::string& staging) -> Status {
    ClusterConfig staged = config;
    staged.data = staging + "/cluster";
    for (const core::RegionConfig& region : staged.regions) {
      RETURN_IF_ERROR(FormatRegionDirectories(staged, region));
    }
    RETURN_IF_ERROR(coordination::FormatCoordination(coordination::CoordinationDirectory(staged),
                                                     staged.cluster));
    if (options.secure) {
      staged.file = staged.data + '/' + kConfigName;
      RETURN_IF_ERROR(CertStore(staged).CreateMissing(kCertificateLifetime).status());
      RETURN_IF_ERROR(CertStore(staged).CreateTokenKey());
    }
    RETURN_IF_ERROR(WriteFormatFile(staged.data));
    if (options.wan) {
      RETURN_IF_ERROR(core::WriteFileAtomically(staged.data + '/' + kWanConfigName,
                                                WanConfig(wan_control_port)));
    }
    return core::WriteFileAtomically(staged.data + '/' + kConfigName,
                                     core::FormatClusterConfig(config), core::Readers::kOwner);
  };
  RETURN_IF_ERROR(CreateStaged(options.data, "cluster", kConfigName, fill));
  return config;
}

Result<uint16_t> FindFreePorts(size_t count) {
  return FindFreePorts({}, count);
}

Result<uint16_t> FindFreePorts(const ClusterConfig& config, size_t count) {
  const std::string configured = core::FormatClusterConfig(config);
  const auto is_usable = [&](uint64_t port) {
    return configured.find(fmt::format(":{}\"", port)) == std::string::npos &&
           IsFree(static_cast<uint16_t>(port));
  };
  constexpr uint64_t kLowest = 10000;
  constexpr int kTries = 1000;
  const uint64_t end = FirstOutgoingPort();
  if (end < kLowest + count) {
    return Status::Unavailable(
        fmt::format("the system uses all ports from {} on for outgoing connections; name others "
                    "with --base-port",
                    end));
  }
  std::optional<uint16_t> free_base;
  for (int i = 0; i < kTries; ++i) {
    const uint64_t base = kLowest + core::RandomBits() % (end - kLowest - count + 1);
    uint64_t port = base;
    while (port < base + count && is_usable(port)) ++port;
    if (port < base + count) continue;
    free_base = static_cast<uint16_t>(base);
    if (ReservePorts(*free_base, count)) break;
  }
  // If no range could be reserved, one that is merely free will usually do.
  if (free_base) return *free_base;
  return Status::Unavailable(fmt::format(
      "there are no {} consecutive free ports on 127.0.0.1; name others with --base-port", count));
}

}  // namespace homeport::cli
