#include "core/config/config.h"

#include <fmt/format.h>
#include <toml++/toml.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <limits>
#include <map>
#include <utility>

#include "core/config/addresses.h"
#include "core/config/membership.h"
#include "core/config/names_config.h"
#include "core/config/nodes_config.h"
#include "core/config/security_keys.h"
#include "core/config/table_reader.h"
#include "core/config/uniqueness.h"

namespace homeport::core {
namespace {

constexpr size_t kNameBytesMax = 16;
constexpr size_t kClusterBytesMax = 64;

constexpr std::string_view kEndpointExpected = "a string like \"tcp://127.0.0.1:7101\"";
constexpr std::string_view kHttpExpected = "a string like \"127.0.0.1:7102\"";

bool IsName(std::string_view text, size_t bytes_max) {
  return !text.empty() && text.size() <= bytes_max &&
         std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
         });
}

std::string_view WithoutTcp(std::string_view endpoint) {
  constexpr std::string_view kTcp = "tcp://";
  return endpoint.starts_with(kTcp) ? endpoint.substr(kTcp.size()) : std::string_view();
}

bool IsRegionName(std::string_view text) {
  return IsName(text, kNameBytesMax);
}
bool IsClusterName(std::string_view text) {
  return IsName(text, kClusterBytesMax);
}
bool IsSecret(std::string_view text) {
  return text.size() == kSecretDigits &&
         text.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
}
bool IsPath(std::string_view text) {
  return !text.empty() && text.find('\0') == std::string_view::npos;
}
bool IsEntries(std::string_view text) {
  return text == "plain" || text == "zstd";
}
bool IsOrigins(std::string_view text) {
  return text.find_first_of("\r\n") == std::string_view::npos;
}

// `path` names the table. A regional store has no fence.
Result<CoordinationConfig> ReadCoordination(const toml::table& table, const std::string& file,
                                            const std::string& path, Uniqueness* uniqueness);

Result<ReplicaConfig> ReadReplica(const toml::table& table, const std::string& file,
                                  const std::string& path, Uniqueness* uniqueness) {
  TableReader reader(table, file, path);
  ReplicaConfig replica;
  replica.endpoint = reader.Text("endpoint", kEndpointExpected, IsEndpoint);
  replica.http = reader.Text("http", kHttpExpected, IsHostPort);
  replica.listen = reader.OptionalText("listen", kEndpointExpected, IsEndpoint);
  replica.http_listen = reader.OptionalText("http_listen", kHttpExpected, IsHostPort);
  replica.zone = reader.Text("zone", "a zone name of [a-z0-9-]{1,16}", IsRegionName);
  if (reader.Has("group")) {
    replica.group = static_cast<uint8_t>(reader.Integer(
        "group", 1, kGroupNumberMax, fmt::format("an integer from 1 to {}", kGroupNumberMax)));
  }
  RETURN_IF_ERROR(reader.Finish());
  RETURN_IF_ERROR(uniqueness->Add("host and port", std::string(WithoutTcp(replica.endpoint)),
                                  reader.Path("endpoint")));
  RETURN_IF_ERROR(uniqueness->Add("host and port", replica.http, reader.Path("http")));
  return replica;
}

// Three per group, in order, each in a zone of its own.
Status ReadReplicas(const std::vector<const toml::table*>& tables, const std::string& file,
                    const std::string& path, Uniqueness* uniqueness, RegionConfig* region) {
  region->replicas.clear();
  Uniqueness zones(file);
  for (size_t i = 0; i < tables.size(); ++i) {
    const std::string name = fmt::format("{}.replica[{}]", path, i + 1);
    ASSIGN_OR_RETURN(ReplicaConfig replica, ReadReplica(*tables[i], file, name, uniqueness));
    const uint8_t before = i == 0 ? 0 : region->replicas.back().group;
    const bool is_first = i % 3 == 0;
    if (is_first ? replica.group <= before : replica.group != before) {
      return Status::BadRequest(
          fmt::format("{}: key {}.group: expected three replicas per group, in ascending order of "
                      "groups, found a replica of group {} after one of group {}",
                      file, name, replica.group, before));
    }
    if (is_first) zones = Uniqueness(file);
    RETURN_IF_ERROR(zones.Add("zone", replica.zone, name + ".zone"));
    region->replicas.push_back(std::move(replica));
  }
  return {};
}

Result<RegionConfig> ReadRegion(const toml::table& table, const std::string& file, size_t number,
                                Uniqueness* uniqueness) {
  TableReader reader(table, file, fmt::format("region[{}]", number));
  RegionConfig region;
  region.name = reader.Text("name", "a region name of [a-z0-9-]{1,16}", IsRegionName);
  RETURN_IF_ERROR(reader.status());
  const std::string path = fmt::format("region.{}", region.name);
  RETURN_IF_ERROR(uniqueness->Add("name", region.name, reader.Path("name")));
  reader.set_path(path);
  region.incarnation = Incarnation(
      static_cast<uint16_t>(reader.Integer("incarnation", 1, 65535, "an integer from 1 to 65535")));
  region.gateway = reader.Text("gateway", kEndpointExpected, IsEndpoint);
  region.http = reader.Text("http", kHttpExpected, IsHostPort);
  if (reader.Has("api")) region.api = reader.Text("api", kHttpExpected, IsHostPort);
  region.gateway_listen = reader.OptionalText("gateway_listen", kEndpointExpected, IsEndpoint);
  region.http_listen = reader.OptionalText("http_listen", kHttpExpected, IsHostPort);
  region.api_listen = reader.OptionalText("api_listen", kHttpExpected, IsHostPort);
  region.api_url =
      reader.OptionalText("api_url", "a URL like \"https://sh.chat.example\"", IsPublicUrl);
  while (region.api_url.ends_with('/')) region.api_url.pop_back();
  if (region.api.empty() && !region.api_listen.empty() && region.api_url.empty()) {
    reader.Fail("api_listen", "api or api_url beside it, which clients are given", "neither");
  }
  if (reader.Has("directory")) {
    region.directory = reader.Text("directory", "a name of [a-z0-9-]{1,16}", IsRegionName);
  }
  region.bootstrap_from = reader.OptionalText("bootstrap_from", "a region name", IsRegionName);
  const std::string expected = fmt::format(
      "three tables [[region.replica]] per group, at most {} groups", kGroupsPerRegionMax);
  const auto replicas = reader.Tables("replica", 3, 3 * kGroupsPerRegionMax, expected);
  if (reader.status().ok() && replicas.size() % 3 != 0) {
    reader.Fail("replica", expected, fmt::to_string(replicas.size()));
  }
  const NodeTables nodes = TakeNodeTables(&reader, &region);
  RETURN_IF_ERROR(reader.Finish());
  RETURN_IF_ERROR(uniqueness->Add("incarnation", fmt::to_string(region.incarnation.value()),
                                  reader.Path("incarnation")));
  RETURN_IF_ERROR(uniqueness->Add("directory", region.DirectoryName(), reader.Path("directory")));
  RETURN_IF_ERROR(uniqueness->Add("host and port", std::string(WithoutTcp(region.gateway)),
                                  reader.Path("gateway")));
  RETURN_IF_ERROR(uniqueness->Add("host and port", region.http, reader.Path("http")));
  if (!region.api.empty()) {
    RETURN_IF_ERROR(uniqueness->Add("host and port", region.api, reader.Path("api")));
  }
  RETURN_IF_ERROR(ReadReplicas(replicas, file, path, uniqueness, &region));
  RETURN_IF_ERROR(ReadNodes(nodes.nodes, file, path, uniqueness, &region));
  if (nodes.store != nullptr) {
    ASSIGN_OR_RETURN(region.store,
                     ReadCoordination(*nodes.store, file, path + ".store", uniqueness));
  }
  return region;
}

Result<RegionConfig> ReadRemoved(const toml::table& table, const std::string& file, size_t number,
                                 Uniqueness* uniqueness) {
  TableReader reader(table, file, fmt::format("removed[{}]", number));
  RegionConfig region;
  region.replicas.clear();
  region.name = reader.Text("name", "a region name of [a-z0-9-]{1,16}", IsRegionName);
  region.incarnation = Incarnation(
      static_cast<uint16_t>(reader.Integer("incarnation", 1, 65535, "an integer from 1 to 65535")));
  region.bootstrap_from = reader.OptionalText("bootstrap_from", "a region name", IsRegionName);
  RETURN_IF_ERROR(reader.Finish());
  RETURN_IF_ERROR(uniqueness->Add("name", region.name, reader.Path("name")));
  RETURN_IF_ERROR(uniqueness->Add("incarnation", fmt::to_string(region.incarnation.value()),
                                  reader.Path("incarnation")));
  return region;
}

bool Listens(const RegionConfig& region, const std::string& endpoint) {
  return region.gateway == endpoint ||
         std::ranges::count(region.nodes, endpoint, &NodeConfig::gateway) > 0 ||
         std::any_of(region.replicas.begin(), region.replicas.end(),
                     [&](const ReplicaConfig& replica) { return replica.endpoint == endpoint; });
}

Result<PathConfig> ReadPath(const toml::table& table, const ClusterConfig& config,
                            const std::string& name, Uniqueness* uniqueness) {
  TableReader reader(table, config.file, name);
  PathConfig path;
  path.from = reader.Text("from", "a region name of [a-z0-9-]{1,16}", IsRegionName);
  path.to = reader.Text("to", kEndpointExpected, IsEndpoint);
  path.via = reader.Text("via", kEndpointExpected, IsEndpoint);
  RETURN_IF_ERROR(reader.Finish());
  if (config.FindRegion(path.from) == nullptr) {
    reader.Fail("from", "a region of this file", Quoted(path.from));
  } else if (std::none_of(config.regions.begin(), config.regions.end(), [&](const auto& region) {
               return region.name != path.from && Listens(region, path.to);
             })) {
    reader.Fail("to", "the gateway or a replica's endpoint of another region", Quoted(path.to));
  }
  RETURN_IF_ERROR(reader.status());
  RETURN_IF_ERROR(uniqueness->Add("from and to", path.from + " " + path.to, reader.Path("to")));
  return path;
}

constexpr int64_t kDeliveredSecondsMax = 3600;
// A limit or time of the messaging core that may be set.
struct MessagingKey {
  std::string_view key;
  int64_t min;
  int64_t max;
  std::string_view unit;
  int64_t (*get)(const MessagingOptions&);
  void (*set)(MessagingOptions*, int64_t);
};
template <std::chrono::milliseconds MessagingOptions::*field>
constexpr MessagingKey SecondsKey(std::string_view key, int64_t min) {
  return {
      key,
      min,
      int64_t{kRetentionHoursMax} * 3600,
      "seconds",
      [](const MessagingOptions& options) -> int64_t { return (options.*field).count() / 1000; },
      [](MessagingOptions* options, int64_t n) { options->*field = std::chrono::seconds(n); }};
}
constexpr MessagingKey kMessagingKeys[] = {
    {"inbox_retention_hours", 0, kRetentionHoursMax, "hours",
     [](const MessagingOptions& options) -> int64_t {
       return std::chrono::duration_cast<std::chrono::hours>(options.inbox_retention).count();
     },
     [](MessagingOptions* options, int64_t n) {
       options->inbox_retention = std::chrono::hours(n);
     }},
    {"group_retention_days", 1, kGroupRetentionDaysMax, "days",
     [](const MessagingOptions& options) -> int64_t {
       return std::chrono::duration_cast<std::chrono::hours>(options.group_retention).count() / 24;
     },
     [](MessagingOptions* options, int64_t n) {
       options->group_retention = std::chrono::hours(24 * n);
     }},
    {"device_gone_after_days", 1, kDeviceGoneAfterDaysMax, "days",
     [](const MessagingOptions& options) -> int64_t {
       return std::chrono::duration_cast<std::chrono::hours>(options.device_gone_after).count() /
              24;
     },
     [](MessagingOptions* options, int64_t n) {
       options->device_gone_after = std::chrono::hours(24 * n);
     }},
    {"delivered_seconds", 0, kDeliveredSecondsMax, "seconds",
     [](const MessagingOptions& options) -> int64_t {
       return options.delivered_within.count() / 1000;
     },
     [](MessagingOptions* options, int64_t n) {
       options->delivered_within = std::chrono::seconds(n);
     }},
    {"recall_seconds", 0, kRecallSecondsMax, "seconds",
     [](const MessagingOptions& options) -> int64_t {
       return options.recall_within.count() / 1000;
     },
     [](MessagingOptions* options, int64_t n) {
       options->recall_within = std::chrono::seconds(n);
     }},
    {"group_members_max", 1, kGroupMembersLimitMax, "members",
     [](const MessagingOptions& options) -> int64_t {
       return static_cast<int64_t>(options.group_members_max);
     },
     [](MessagingOptions* options, int64_t n) {
       options->group_members_max = static_cast<uint64_t>(n);
     }},
    SecondsKey<&MessagingOptions::edit_within>("edit_seconds", 0),
    SecondsKey<&MessagingOptions::feed_retention>("feed_retention_seconds", 0),
    SecondsKey<&MessagingOptions::erase_within>("erase_seconds", 1),
};

void ReadMessaging(TableReader* reader, MessagingOptions* options) {
  for (const MessagingKey& key : kMessagingKeys) {
    if (!reader->Has(key.key)) continue;
    key.set(options, reader->Integer(
                         key.key, key.min, key.max,
                         fmt::format("a number of {} from {} to {}", key.unit, key.min, key.max)));
  }
  if (reader->Has("keep_history")) options->keeps_history = reader->Flag("keep_history");
  if (reader->Has("format")) {
    options->format =
        static_cast<uint32_t>(reader->Integer("format", kChatFormat - 1, kChatFormat, "5 or 6"));
  }
  if (reader->Has("entries")) {
    options->pack_entries = reader->Text("entries", "\"plain\" or \"zstd\"", IsEntries) == "zstd";
  }
}

std::string FormatMessaging(const MessagingOptions& options) {
  std::string text;
  for (const MessagingKey& key : kMessagingKeys) {
    if (key.get(options) == key.get({})) continue;
    text += fmt::format("{} = {}\n", key.key, key.get(options));
  }
  if (options.keeps_history) text += "keep_history = true\n";
  if (options.format >= kChatFormat) text += fmt::format("format = {}\n", options.format);
  if (options.pack_entries) text += "entries = \"zstd\"\n";
  return text;
}

struct FollowKey {
  std::string_view key;
  uint32_t ClusterConfig::*value;
  uint32_t min;
  uint32_t max;
};
constexpr FollowKey kFollowKeys[] = {
    {"follow_writes", &ClusterConfig::follow_writes, 0, kFollowWritesMax},
    {"follow_stay_seconds", &ClusterConfig::follow_stay_seconds, 0, kFollowStaySecondsMax},
    {"follow_rate", &ClusterConfig::follow_rate, 1, kRateMax}};

template <class Config>
auto RatesOf(Config* config) {
  return std::array{std::pair{"api_rate", &config->api_rate},
                    std::pair{"connection_rate", &config->connection_rate},
                    std::pair{"user_rate", &config->user_rate}};
}

constexpr std::pair<CoordinationKind, std::string_view> kCoordinationKinds[] = {
    {CoordinationKind::kEmbedded, "embedded"}, {CoordinationKind::kEtcd, "etcd"}};

bool IsCoordinationKind(std::string_view text) {
  return std::any_of(std::begin(kCoordinationKinds), std::end(kCoordinationKinds),
                     [&](const auto& kind) { return kind.second == text; });
}
constexpr std::pair<Fence, std::string_view> kFences[] = {{Fence::kOperator, "operator"},
                                                          {Fence::kLease, "lease"}};

bool IsFence(std::string_view text) {
  return std::any_of(std::begin(kFences), std::end(kFences),
                     [&](const auto& fence) { return fence.second == text; });
}
// One that others can connect to.
bool IsReachable(std::string_view host_port) {
  return IsHostPort(host_port) && !host_port.starts_with("*:");
}
bool IsReachableEndpoint(std::string_view text) {
  return IsReachable(WithoutTcp(text));
}
std::string_view WithoutHttp(std::string_view url) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (url.starts_with(scheme)) return url.substr(scheme.size());
  }
  return {};
}
bool IsHttpUrl(std::string_view text) {
  return IsReachable(WithoutHttp(text));
}

void ReadFence(TableReader* reader, CoordinationConfig* config) {
  if (reader->Has("fence")) {
    const std::string found = reader->Text("fence", "\"operator\" or \"lease\"", IsFence);
    for (const auto& [value, name] : kFences) {
      if (name == found) config->fence = value;
    }
  }
  const auto seconds = [&](const char* key, uint32_t min, uint32_t max, uint32_t* value) {
    if (!reader->Has(key)) return;
    *value = static_cast<uint32_t>(
        reader->Integer(key, min, max, fmt::format("a number of seconds from {} to {}", min, max)));
  };
  seconds("lease_seconds", kLeaseSecondsMin, kLeaseSecondsMax, &config->lease_seconds);
  seconds("failover_seconds", 0, kFailoverSecondsMax, &config->failover_seconds);
  if (reader->Has("failover_max_missing")) {
    config->failover_max_missing = static_cast<uint32_t>(
        reader->Integer("failover_max_missing", 0, UINT32_MAX,
                        fmt::format("a number of entries up to {}", UINT32_MAX)));
  }
  const bool is_sound =
      config->failover_seconds == 0 ||
      (config->fence == Fence::kLease && config->failover_seconds >= config->lease_seconds);
  if (is_sound) return;
  reader->Fail("failover_seconds",
               fmt::format("0, or fence = \"lease\" and at least its lease_seconds ({})",
                           config->lease_seconds),
               std::to_string(config->failover_seconds));
}

Result<CoordinationConfig> ReadCoordination(const toml::table& table, const std::string& file,
                                            const std::string& path, Uniqueness* uniqueness) {
  TableReader reader(table, file, path);
  CoordinationConfig config;
  const std::string kind = reader.Text("kind", "\"embedded\" or \"etcd\"", IsCoordinationKind);
  RETURN_IF_ERROR(reader.status());
  for (const auto& [value, name] : kCoordinationKinds) {
    if (name == kind) config.kind = value;
  }
  if (path == "coordination") ReadFence(&reader, &config);
  if (config.kind == CoordinationKind::kEtcd) {
    config.endpoints = reader.Texts(
        "endpoints", 1, kCoordinationEndpointsMax,
        fmt::format("1 to {} strings like \"http://127.0.0.1:2379\"", kCoordinationEndpointsMax),
        IsHttpUrl);
    config.etcd = TakeEtcdAccess(&reader, file);
    if (reader.Has("peers")) {
      config.peers =
          reader.Texts("peers", config.endpoints.size(), config.endpoints.size(),
                       "one URL like \"https://10.0.0.1:7107\" for each endpoint", IsHttpUrl);
    }
    RETURN_IF_ERROR(reader.Finish());
    // Each incarnation has a record of its own, so regions may share an etcd with one another.
    Uniqueness beside_others = *uniqueness;
    if (path != "coordination") uniqueness = &beside_others;
    for (const std::string& endpoint : config.endpoints) {
      RETURN_IF_ERROR(uniqueness->Add("host and port", std::string(WithoutHttp(endpoint)),
                                      reader.Path("endpoints")));
    }
    return config;
  }
  config.endpoints =
      reader.Texts("endpoints", 1, 1, "an array of one string like \"tcp://127.0.0.1:7100\"",
                   IsReachableEndpoint);
  config.http = reader.Text("http", kHttpExpected, IsHostPort);
  config.listen = reader.OptionalText("listen", kEndpointExpected, IsEndpoint);
  config.http_listen = reader.OptionalText("http_listen", kHttpExpected, IsHostPort);
  RETURN_IF_ERROR(reader.Finish());
  RETURN_IF_ERROR(uniqueness->Add("host and port", std::string(WithoutTcp(config.endpoints[0])),
                                  reader.Path("endpoints")));
  RETURN_IF_ERROR(uniqueness->Add("host and port", config.http, reader.Path("http")));
  return config;
}

Result<ClusterConfig> ReadCluster(const toml::table& table, const std::string& file) {
  TableReader reader(table, file, "");
  ClusterConfig config;
  config.file = file;
  config.cluster = reader.Text("cluster", "a name of [a-z0-9-]{1,64}", IsClusterName);
  config.shards = static_cast<uint16_t>(
      reader.Integer("shards", 1, kShardsMax, fmt::format("an integer from 1 to {}", kShardsMax)));
  config.secret = reader.Secret("secret", "64 hex digits", IsSecret);
  for (char& digit : config.secret) digit = static_cast<char>(std::tolower(digit));
  config.data = reader.Text("data", "a directory", IsPath);
  if (reader.Has("replica_log_bytes_max")) {
    config.replica_log_bytes_max = static_cast<uint64_t>(
        reader.Integer("replica_log_bytes_max", 0, std::numeric_limits<int64_t>::max(),
                       "a number of bytes, 0 for no limit"));
  }
  if (reader.Has("segment_bytes")) {
    const std::string expected =
        fmt::format("a multiple of 4096 from {} to {}", kSegmentBytesMin, kSegmentBytesMax);
    config.segment_bytes = static_cast<uint64_t>(
        reader.Integer("segment_bytes", kSegmentBytesMin, kSegmentBytesMax, expected));
    if (config.segment_bytes % 4096 != 0) {
      return Status::BadRequest(fmt::format("{}: key segment_bytes: expected {}, found {}", file,
                                            expected, config.segment_bytes));
    }
  }
  if (reader.Has("linger_ms")) {
    config.linger_ms = static_cast<uint32_t>(
        reader.Integer("linger_ms", 0, kLingerMsMax,
                       fmt::format("a number of milliseconds from 0 to {}", kLingerMsMax)));
  }
  if (reader.Has("flush_seconds")) {
    config.flush_seconds = static_cast<uint32_t>(
        reader.Integer("flush_seconds", 1, kFlushSecondsMax,
                       fmt::format("a number of seconds from 1 to {}", kFlushSecondsMax)));
  }
  if (reader.Has("retention_bytes")) {
    config.retention_bytes = static_cast<uint64_t>(
        reader.Integer("retention_bytes", 0, std::numeric_limits<int64_t>::max(),
                       "a number of bytes, 0 for no limit"));
  }
  if (reader.Has("retention_hours")) {
    config.retention_hours = static_cast<uint32_t>(reader.Integer(
        "retention_hours", 0, kRetentionHoursMax,
        fmt::format("a number of hours up to {}, 0 for no limit", kRetentionHoursMax)));
  }
  ReadMessaging(&reader, &config.messaging);
  ReadCapacityKeys(&reader, &config);
  for (const auto& [key, rate] : RatesOf(&config)) {
    if (!reader.Has(key)) continue;
    *rate = static_cast<uint32_t>(reader.Integer(
        key, 0, kRateMax, fmt::format("a number per second up to {}, 0 for no limit", kRateMax)));
  }
  for (const FollowKey& key : kFollowKeys) {
    if (!reader.Has(key.key)) continue;
    config.*key.value = static_cast<uint32_t>(reader.Integer(
        key.key, key.min, key.max, fmt::format("a number from {} to {}", key.min, key.max)));
  }
  constexpr std::string_view kOriginsExpected = "a comma-separated list of origins";
  const auto origins =
      NormalizeOrigins(reader.OptionalText("api_origins", kOriginsExpected, IsOrigins));
  if (origins.ok()) {
    config.api_origins = *origins;
  } else {
    reader.Fail("api_origins", kOriginsExpected, origins.status().message());
  }
  const toml::table* auth = TakeSecurityKeys(&reader, &config.security);
  const toml::table* coordination =
      reader.Has("coordination") ? reader.Table("coordination", "a table [coordination]") : nullptr;
  const toml::table* names =
      reader.Has("names") ? reader.Table("names", "a table [names]") : nullptr;
  const auto regions = reader.Tables("region", 1, kRegionsMax,
                                     fmt::format("1 to {} tables [[region]]", kRegionsMax));
  config.restored_from = reader.OptionalText("restored_from", "a cluster's id", IsClusterName);
  std::vector<const toml::table*> removed;
  if (reader.Has("removed")) {
    removed = reader.Tables(
        "removed", 0, kRegionsMax - regions.size(),
        fmt::format("at most {} tables [[region]] and [[removed]] together", kRegionsMax));
  }
  std::vector<const toml::table*> paths;
  if (reader.Has("path")) {
    paths = reader.Tables("path", 0, kPathsMax, fmt::format("up to {} tables [[path]]", kPathsMax));
  }
  RETURN_IF_ERROR(reader.Finish());

  if (auth != nullptr) {
    ASSIGN_OR_RETURN(config.security.auth, ReadAuth(*auth, file));
  }
  if (names != nullptr) {
    ASSIGN_OR_RETURN(config.messaging.handles, ReadNames(*names, file));
  }
  Uniqueness uniqueness(file);
  if (coordination != nullptr) {
    ASSIGN_OR_RETURN(config.coordination,
                     ReadCoordination(*coordination, file, "coordination", &uniqueness));
  }
  for (size_t i = 0; i < regions.size(); ++i) {
    ASSIGN_OR_RETURN(RegionConfig region, ReadRegion(*regions[i], file, i + 1, &uniqueness));
    config.regions.push_back(std::move(region));
  }
  for (size_t i = 0; i < removed.size(); ++i) {
    ASSIGN_OR_RETURN(config.removed.emplace_back(),
                     ReadRemoved(*removed[i], file, i + 1, &uniqueness));
  }
  for (size_t i = 0; i < paths.size(); ++i) {
    ASSIGN_OR_RETURN(PathConfig path,
                     ReadPath(*paths[i], config, fmt::format("path[{}]", i + 1), &uniqueness));
    config.paths.push_back(std::move(path));
  }
  const std::filesystem::path directory = std::filesystem::absolute(file).parent_path();
  config.data = (directory / config.data).lexically_normal().string();
  return config;
}

std::string FormatIfSet(std::string_view key, const std::string& value) {
  return value.empty() ? "" : fmt::format("{} = {}\n", key, Quoted(value));
}

std::string FormatCoordination(const CoordinationConfig& config, std::string_view table) {
  if (config.kind == CoordinationKind::kNone) return "";
  std::string endpoints;
  for (const std::string& endpoint : config.endpoints) {
    endpoints += fmt::format("{}{}", endpoints.empty() ? "" : ", ", Quoted(endpoint));
  }
  std::string text = fmt::format("\n[{}]\nkind = {}\nendpoints = [{}]\n", table,
                                 Quoted(KindName(config.kind)), endpoints);
  if (!config.http.empty()) text += fmt::format("http = {}\n", Quoted(config.http));
  text += FormatIfSet("listen", config.listen) + FormatIfSet("http_listen", config.http_listen);
  if (!config.peers.empty()) {
    text += fmt::format("peers = [\"{}\"]\n", fmt::join(config.peers, "\", \""));
  }
  text += FormatEtcdAccess(config.etcd);
  if (config.fence != Fence::kOperator) {
    text += fmt::format("fence = {}\nlease_seconds = {}\n", Quoted(FenceName(config.fence)),
                        config.lease_seconds);
  }
  if (config.failover_seconds != 0) {
    text += fmt::format("failover_seconds = {}\n", config.failover_seconds);
  }
  if (config.failover_max_missing != 0) {
    text += fmt::format("failover_max_missing = {}\n", config.failover_max_missing);
  }
  return text;
}

}  // namespace

std::string_view KindName(CoordinationKind kind) {
  for (const auto& [value, name] : kCoordinationKinds) {
    if (value == kind) return name;
  }
  return "none";
}

std::string_view FenceName(Fence fence) {
  for (const auto& [value, name] : kFences) {
    if (value == fence) return name;
  }
  return "unknown";
}

std::optional<size_t> RegionConfig::FindReplica(uint64_t number) const {
  for (size_t i = 0; i < replicas.size(); ++i) {
    if (NumberOfReplica(i) == number) return i;
  }
  return std::nullopt;
}

const RegionConfig* ClusterConfig::FindRegion(std::string_view name) const {
  for (const RegionConfig& region : regions) {
    if (region.name == name) return &region;
  }
  return nullptr;
}

const RegionConfig* ClusterConfig::FindRegion(Incarnation incarnation) const {
  for (const RegionConfig& region : regions) {
    if (region.incarnation == incarnation) return &region;
  }
  const auto gone = std::ranges::find(removed, incarnation, &RegionConfig::incarnation);
  return gone != removed.end() ? &*gone : nullptr;
}

bool ClusterConfig::IsRemoved(Incarnation incarnation) const {
  return std::ranges::count(removed, incarnation, &RegionConfig::incarnation) > 0;
}

std::vector<const RegionConfig*> ClusterConfig::AllIncarnations() const {
  std::vector<const RegionConfig*> all;
  for (const RegionConfig& region : regions) all.push_back(&region);
  for (const RegionConfig& region : removed) all.push_back(&region);
  return all;
}

std::string ClusterConfig::PathOf(const std::string& path) const {
  if (path.empty()) return path;
  return (std::filesystem::absolute(file).parent_path() / path).lexically_normal().string();
}

std::string ClusterConfig::SeenFrom(std::string_view from, const std::string& endpoint) const {
  for (const PathConfig& path : paths) {
    if (path.from == from && path.to == endpoint) return path.via;
  }
  return endpoint;
}

Result<ClusterConfig> ParseClusterConfig(const std::string& text, const std::string& file) {
  ASSIGN_OR_RETURN(const toml::table table, ParseToml(text, file));
  return ReadCluster(table, file);
}

std::string FormatClusterConfig(const ClusterConfig& config) {
  std::string text = fmt::format(
      "# A Homeport cluster. Every process reads this file. `cluster` and `shards` never "
      "change.\n"
      "cluster = {}\nshards = {}\nsecret = {}\ndata = {}\n",
      Quoted(config.cluster), config.shards, Quoted(config.secret), Quoted(config.data));
  text += FormatIfSet("restored_from", config.restored_from);
  if (config.replica_log_bytes_max != 0) {
    text += fmt::format("replica_log_bytes_max = {}\n", config.replica_log_bytes_max);
  }
  if (config.segment_bytes != ClusterConfig().segment_bytes) {
    text += fmt::format("segment_bytes = {}\n", config.segment_bytes);
  }
  if (config.linger_ms != ClusterConfig().linger_ms) {
    text += fmt::format("linger_ms = {}\n", config.linger_ms);
  }
  if (config.flush_seconds != ClusterConfig().flush_seconds) {
    text += fmt::format("flush_seconds = {}\n", config.flush_seconds);
  }
  if (config.retention_bytes != ClusterConfig().retention_bytes) {
    text += fmt::format("retention_bytes = {}\n", config.retention_bytes);
  }
  if (config.retention_hours != ClusterConfig().retention_hours) {
    text += fmt::format("retention_hours = {}\n", config.retention_hours);
  }
  text += FormatMessaging(config.messaging) + FormatCapacityKeys(config);
  const ClusterConfig usual;
  const auto usual_rates = RatesOf(&usual);
  const auto rates = RatesOf(&config);
  for (size_t i = 0; i < rates.size(); ++i) {
    if (*rates[i].second == *usual_rates[i].second) continue;
    text += fmt::format("{} = {}\n", rates[i].first, *rates[i].second);
  }
  for (const FollowKey& key : kFollowKeys) {
    if (config.*key.value == usual.*key.value) continue;
    text += fmt::format("{} = {}\n", key.key, config.*key.value);
  }
  if (!config.api_origins.empty()) {
    text += fmt::format("api_origins = {}\n", Quoted(config.api_origins));
  }
  text += FormatSecurityKeys(config.security) + FormatAuth(config.security.auth);
  text += FormatNames(config.messaging.handles);
  text += FormatCoordination(config.coordination, "coordination");
  for (const RegionConfig& region : config.regions) {
    text += fmt::format("\n[[region]]\nname = {}\nincarnation = {}\ngateway = {}\nhttp = {}\n",
                        Quoted(region.name), region.incarnation.value(), Quoted(region.gateway),
                        Quoted(region.http));
    if (!region.api.empty()) text += fmt::format("api = {}\n", Quoted(region.api));
    text += FormatIfSet("gateway_listen", region.gateway_listen) +
            FormatIfSet("http_listen", region.http_listen) +
            FormatIfSet("api_listen", region.api_listen) + FormatIfSet("api_url", region.api_url);
    if (!region.directory.empty()) {
      text += fmt::format("directory = {}\n", Quoted(region.directory));
    }
    text += FormatIfSet("bootstrap_from", region.bootstrap_from);
    if (region.placement == Placement::kTogether) text += "placement = \"together\"\n";
    text += FormatCoordination(region.store, "region.store") + FormatNodes(region.nodes);
    for (const ReplicaConfig& replica : region.replicas) {
      text += fmt::format("\n[[region.replica]]\nendpoint = {}\nhttp = {}\nzone = {}\n",
                          Quoted(replica.endpoint), Quoted(replica.http), Quoted(replica.zone));
      text +=
          FormatIfSet("listen", replica.listen) + FormatIfSet("http_listen", replica.http_listen);
      if (replica.group != 1) text += fmt::format("group = {}\n", replica.group);
    }
  }
  for (const RegionConfig& region : config.removed) text += FormatRemoved(region);
  for (const PathConfig& path : config.paths) {
    text += fmt::format("\n[[path]]\nfrom = {}\nto = {}\nvia = {}\n", Quoted(path.from),
                        Quoted(path.to), Quoted(path.via));
  }
  return text;
}

bool IsEndpoint(std::string_view text) {
  return IsHostPort(WithoutTcp(text));
}

ShardId ShardOf(Uin uin, uint16_t shards) {
  CHECK(shards > 0, "a cluster has shards");
  unsigned char bytes[8];
  for (int i = 0; i < 8; ++i) bytes[i] = static_cast<unsigned char>(uin.value() >> (8 * i));
  return ShardId(static_cast<uint16_t>(XXH3_64bits(bytes, sizeof bytes) % shards));
}

ShardId ShardOfName(std::string_view name, uint16_t shards) {
  CHECK(shards > 0, "a cluster has shards");
  return ShardId(static_cast<uint16_t>(XXH3_64bits(name.data(), name.size()) % shards));
}

}  // namespace homeport::core
