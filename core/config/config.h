// ClusterConfig: what every process of a cluster must know, read from one TOML file
// (docs/reference/configuration.md).
//
// The file is made by `homeport init` or `homeport up`. Errors name the file, the key and what was
// expected.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/options.h"
#include "core/config/security_config.h"
#include "core/ids.h"
#include "core/status.h"

namespace homeport::core {

struct ReplicaConfig {
  std::string endpoint;  // "tcp://127.0.0.1:7110": queue protocol
  std::string http;      // "127.0.0.1:7111": /metrics, /healthz, /readyz
  std::string zone;      // "a", "b", "c"
  uint8_t group = 1;     // of the queue; three replicas each
  // The addresses to listen on, if they differ from `endpoint` and `http`, which others connect to.
  std::string listen = {};
  std::string http_listen = {};

  const std::string& ListenEndpoint() const { return listen.empty() ? endpoint : listen; }
  const std::string& ListenHttp() const { return http_listen.empty() ? http : http_listen; }
};

enum class CoordinationKind : uint8_t { kNone, kEmbedded, kEtcd };
// What a region that is cut off does (docs/internals/coordination.md, "Fence").
enum class Fence : uint8_t {
  kOperator,  // it works on; an operator decides
  kLease,     // it accepts writes only while it holds its lease
};

// Where the cluster's coordination store is (docs/internals/coordination.md).
struct CoordinationConfig {
  CoordinationKind kind = CoordinationKind::kNone;  // made before there was one
  // Embedded: one, "tcp://127.0.0.1:7100". etcd: of its members, "http://127.0.0.1:2379".
  std::vector<std::string> endpoints;
  std::string http;  // of our own: "127.0.0.1:7101": /metrics, /healthz, /readyz
  Fence fence = Fence::kOperator;
  uint32_t lease_seconds = 10;  // kLease: the time of a region's lease
  // kLease: a region that has had no lease for so long is taken over; 0: by an operator only.
  uint32_t failover_seconds = 0;
  uint32_t failover_max_missing = 0;  // but not by an heir that knows of more entries that it lacks
  // Embedded only: the addresses to listen on, if they differ from `endpoints` and `http`.
  std::string listen = {};
  std::string http_listen = {};
  EtcdAccess etcd = {};
  // etcd only: the peer URL of each member in `endpoints`, if `homeport host` runs the members.
  std::vector<std::string> peers = {};

  const std::string& ListenEndpoint() const { return listen.empty() ? endpoints.at(0) : listen; }
  const std::string& ListenHttp() const { return http_listen.empty() ? http : http_listen; }
  bool operator==(const CoordinationConfig&) const = default;
};
std::string_view KindName(CoordinationKind kind);  // "none", "embedded", "etcd"
std::string_view FenceName(Fence fence);           // "operator", "lease"

// One of the processes that run a region, each with a full copy of its rows
// (docs/internals/nodes.md).
struct NodeConfig {
  uint8_t number = 0;  // From 1. It names the node's directory.
  std::string zone;
  std::string gateway;  // For clients, other regions and the other nodes.
  std::string http;
  std::string api = {};  // Empty: the node serves no HTTP clients.
  // The addresses to listen on, if they differ from those that others connect to.
  std::string gateway_listen = {};
  std::string http_listen = {};
  std::string api_listen = {};
};

// Whether the shards' primaries are spread over the nodes, or kept on one.
enum class Placement : uint8_t { kSpread, kTogether };

struct RegionConfig {
  std::string name;         // "sh"; [a-z0-9-]{1,16}
  Incarnation incarnation;  // number of this life of the region
  std::string gateway;      // "tcp://127.0.0.1:7101": clients
  std::string http;
  std::string api;        // "127.0.0.1:7103": clients, HTTP and WebSocket; empty: none
  std::string directory;  // under the cluster's data; empty: as its name. docs/internals/return.md
  // Three per group, groups ascending; in a group the three slots.
  std::vector<ReplicaConfig> replicas = std::vector<ReplicaConfig>(3);
  // The addresses to listen on, if they differ from `gateway`, `http` and `api`, which others
  // connect to.
  std::string gateway_listen = {};
  std::string http_listen = {};
  std::string api_listen = {};
  std::string api_url = {};  // The API's public URL, without a trailing slash. Empty: http://<api>.
  std::vector<NodeConfig> nodes = {};  // Ascending by number. Empty: the region is one daemon.
  Placement placement = Placement::kSpread;
  CoordinationConfig store = {};  // The regional store, if there are nodes.
  // The region whose snapshot this one starts from when `homeport host` formats its directories.
  std::string bootstrap_from = {};

  const std::string& ListenGateway() const {
    return gateway_listen.empty() ? gateway : gateway_listen;
  }
  const std::string& ListenHttp() const { return http_listen.empty() ? http : http_listen; }
  const std::string& ListenApi() const { return api_listen.empty() ? api : api_listen; }

  // Replicas are numbered from 1, three to a group: those of group 2 are 4, 5 and 6. A number names
  // a directory (replica-4), and stays when other groups come and go.
  uint8_t NumberOfReplica(size_t index) const {
    return static_cast<uint8_t>(3 * (replicas[index].group - 1) + index % 3 + 1);
  }
  const std::string& DirectoryName() const { return directory.empty() ? name : directory; }
  // Its index; nullopt when there is none with this number.
  std::optional<size_t> FindReplica(uint64_t number) const;
  // Returns null if there is no node with this number.
  const NodeConfig* FindNode(uint64_t number) const;
  // Returns the addresses that serve /readyz for the region: its nodes', or else its daemon's.
  std::vector<std::string> HttpAddresses() const;
};

// [[path]]: where processes of region `from` connect to reach the ones that listen at `to`, in
// another region: a relay, a tunnel, a translated address.
struct PathConfig {
  std::string from;  // region
  std::string to;    // "tcp://127.0.0.1:7110": a gateway or replica of another region
  std::string via;   // "tcp://127.0.0.1:7300"
};

struct ClusterConfig {
  std::string file;     // where it was read from
  std::string cluster;  // random hex, given at creation
  uint16_t shards = 8;  // fixed at creation
  // 64 hex digits, given at creation. Seals what clients bring back to us; never told to one.
  std::string secret;
  std::string data;  // absolute; directories below: <data>/<region>/{store,relay,replica-1..3 ..}
  std::vector<RegionConfig> regions;
  std::vector<PathConfig> paths;       // few regions need one
  uint64_t replica_log_bytes_max = 0;  // 0: no limit but the disk's
  // Of the replicas' and relay logs' segments, which are written ahead, three at a time. A multiple
  // of 4096.
  uint64_t segment_bytes = 64 << 20;
  // A region's store is made durable this often while there is something new; only what is durable
  // everywhere is trimmed.
  uint32_t flush_seconds = 10;
  // The longest that a write waits for others to share its syncs; 0: none waits.
  uint32_t linger_ms = 3;
  // What one stream keeps for a region that does not follow, and for how long; 0: for ever.
  uint64_t retention_bytes = uint64_t{16} << 30;
  uint32_t retention_hours = 7 * 24;
  MessagingOptions messaging;
  // Requests per second, twice that at once; 0: no limit. Of one connection to an `api`, of one to
  // a `gateway`, and commands of one user at its home.
  uint32_t api_rate = 100;
  uint32_t connection_rate = 0;
  uint32_t user_rate = 0;
  // A user's home follows it when so many writes in a row came from one other region; 0: never. No
  // sooner than so many seconds after it came, and at most so many users a second.
  uint32_t follow_writes = 0;
  uint32_t follow_stay_seconds = 60;
  uint32_t follow_rate = 10;
  CoordinationConfig coordination;
  // Of which sites' pages may use an `api`, with commas: "https://chat.example". "*": of all.
  std::string api_origins;
  SecurityConfig security = {};
  // Incarnations that were failed over and have no machines any more. Only their names and numbers
  // are set. Their streams still count, and so does their share of the account names.
  std::vector<RegionConfig> removed = {};
  std::string restored_from = {};  // The id of the cluster from whose backup this one was made.
  bool overload_control = true;    // See docs/internals/overload.md.
  uint32_t api_threads = 0;        // The threads of each HTTP frontend. 0 means half of the cores.
  // A node or daemon sizes its caches and write buffers to stay below this.
  uint64_t memory_bytes = uint64_t{2} << 30;

  // Resolves a path that may be relative to the configuration file. An empty path stays empty.
  std::string PathOf(const std::string& path) const;
  std::string DirectoryOf(const RegionConfig& region) const {
    return data + '/' + region.DirectoryName();
  }
  std::string DirectoryOf(const RegionConfig& region, const NodeConfig& node) const {
    return DirectoryOf(region) + "/node-" + std::to_string(node.number);
  }
  const RegionConfig* FindRegion(std::string_view name) const;
  // Unlike the search by name, this also finds a removed incarnation.
  const RegionConfig* FindRegion(Incarnation incarnation) const;
  bool IsRemoved(Incarnation incarnation) const;
  // Returns the regions, followed by the removed incarnations.
  std::vector<const RegionConfig*> AllIncarnations() const;
  // Where a process of region `from` connects to reach what listens at `endpoint`; that endpoint
  // itself when no path is given. Clients are in no region: they connect to gateways as they are.
  std::string SeenFrom(std::string_view from, const std::string& endpoint) const;
  // Returns where a process of region `from` connects to reach each node of `region`.
  std::vector<std::string> NodesSeenFrom(std::string_view from, const RegionConfig& region) const;
};

inline constexpr uint64_t kConfigBytesMax = 16 << 20;
inline constexpr size_t kSecretDigits = 64;
inline constexpr uint16_t kShardsMax = 1024;
inline constexpr size_t kRegionsMax = 32;  // the dead included
inline constexpr size_t kCoordinationEndpointsMax = 9;
inline constexpr uint32_t kLeaseSecondsMin = 3;
inline constexpr uint32_t kLeaseSecondsMax = 3600;
inline constexpr uint32_t kFailoverSecondsMax = 24 * 3600;
inline constexpr uint8_t kNodeNumberMax = 31;
inline constexpr size_t kGroupsPerRegionMax = 21;
inline constexpr size_t kPathsMax = kRegionsMax * kRegionsMax * 3 * kGroupsPerRegionMax;
inline constexpr uint8_t kGroupNumberMax = 85;  // ever given in a region; replicas fit a byte
inline constexpr uint64_t kSegmentBytesMin = 16 << 20;
inline constexpr uint64_t kSegmentBytesMax = 1 << 30;
inline constexpr uint32_t kFlushSecondsMax = 3600;
inline constexpr uint32_t kLingerMsMax = 100;
inline constexpr uint32_t kRetentionHoursMax = 24 * 366;
inline constexpr uint32_t kDeviceGoneAfterDaysMax = 366;
inline constexpr uint32_t kGroupRetentionDaysMax = 3660;
inline constexpr uint32_t kRecallSecondsMax = 24 * 3600;
inline constexpr uint32_t kGroupMembersLimitMax = 50'000;
inline constexpr uint32_t kRateMax = 1000000;
inline constexpr uint32_t kFollowWritesMax = 1000;
inline constexpr uint32_t kFollowStaySecondsMax = 30 * 24 * 3600;

// kBadRequest: "<file>: key region.sh.gateway: expected ..., found ...". `file` names the file in
// errors, and a relative `data` begins at its directory.
Result<ClusterConfig> ParseClusterConfig(const std::string& text, const std::string& file);
// kIo when the file cannot be read. In homeport_io.
Result<ClusterConfig> LoadClusterConfig(const std::string& file);
std::string FormatClusterConfig(const ClusterConfig& config);  // TOML that parses back to the same

// "tcp://host:port"
bool IsEndpoint(std::string_view text);

// Fixed for ever: the shard of a user or group, and the partition of a name.
ShardId ShardOf(Uin uin, uint16_t shards);
ShardId ShardOfName(std::string_view name, uint16_t shards);

}  // namespace homeport::core
