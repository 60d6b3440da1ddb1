#include "cli/hosts/topology.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <sstream>
#include <utility>

#include "cli/local/make_cluster.h"
#include "core/config/addresses.h"
#include "core/config/table_reader.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

constexpr uint64_t kTopologyBytesMax = 1 << 20;
constexpr size_t kHostNameMax = 240;
constexpr size_t kZonesMin = 3;
constexpr int64_t kBasePortMax = 60000;
constexpr std::string_view kHostExpected = "a host name or IP address without a port";
// The plan decides these.
constexpr std::array kPlannedKeys = {"cluster", "shards",  "secret",       "data",
                                     "region",  "removed", "coordination", "restored_from",
                                     "tls",     "certs",   "path"};

bool IsAnyText(std::string_view text) {
  return !text.empty() && text.find('\0') == std::string_view::npos;
}

Result<TopologyRegion> ReadTopologyRegion(const toml::table& table, const std::string& file,
                                          size_t number) {
  core::TableReader reader(table, file, fmt::format("region[{}]", number));
  TopologyRegion region;
  region.name =
      reader.Text("name", "a name of [a-z0-9-]{1,16} other than coordination and logs",
                  [](std::string_view name) { return CheckRegionName(std::string(name)).ok(); });
  RETURN_IF_ERROR(reader.status());
  reader.set_path("region." + region.name);
  const std::string expected = fmt::format(
      R"({} to {} zones with a host each, as in {{ a = "10.0.1.1", b = "10.0.1.2", c = "10.0.1.3" }})",
      kZonesMin, core::kNodeNumberMax);
  const toml::table* zones = reader.Table("zones", expected);
  if (reader.Has("groups")) {
    region.groups = static_cast<uint16_t>(
        reader.Integer("groups", 1, core::kGroupsPerRegionMax,
                       fmt::format("a number from 1 to {}", core::kGroupsPerRegionMax)));
  }
  region.api_url =
      reader.OptionalText("api_url", "a URL like \"https://sh.chat.example\"", core::IsPublicUrl);
  if (zones != nullptr && (zones->size() < kZonesMin || zones->size() > core::kNodeNumberMax)) {
    reader.Fail("zones", expected, std::to_string(zones->size()));
  }
  RETURN_IF_ERROR(reader.Finish());
  core::TableReader hosts(*zones, file, reader.Path("zones"));
  for (const auto& [zone, ignored] : *zones) {
    const std::string name(zone.str());
    if (!CheckRegionName(name).ok()) {
      reader.Fail("zones", "zone names of [a-z0-9-]{1,16}", core::Quoted(name));
    }
    std::string host = hosts.Text(name, kHostExpected, IsHostName);
    for (char& c : host) c = static_cast<char>(std::tolower(c));
    region.zones.push_back({name, std::move(host)});
  }
  RETURN_IF_ERROR(reader.status());
  RETURN_IF_ERROR(hosts.Finish());
  return region;
}

std::string TextOf(const toml::table& table) {
  std::ostringstream text;
  text << table;
  return text.str();
}

std::string TakeSettings(core::TableReader* reader) {
  toml::table settings;
  if (reader->Has("settings")) {
    if (const toml::table* given = reader->Table("settings", "a table [settings]")) {
      settings = *given;
    }
  }
  for (const char* key : kPlannedKeys) {
    if (settings.contains(key)) reader->Fail("settings", "no key that the plan sets itself", key);
  }
  for (const char* key : {"auth", "names"}) {
    if (!reader->Has(key)) continue;
    if (const toml::table* given = reader->Table(key, "a table")) {
      settings.insert_or_assign(key, *given);
    }
  }
  return TextOf(settings);
}

}  // namespace

bool IsHostName(std::string_view text) {
  const bool is_plain = std::ranges::all_of(text, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == ':' || c == '_';
  });
  return is_plain && !text.empty() && text.size() <= kHostNameMax && text.front() != '-' &&
         text.front() != '.' && !core::IsWildcardHost(text) &&
         core::SplitHostPort(core::JoinHostPort({std::string(text), 1})).has_value() &&
         std::ranges::count(text, ':') != 1;
}

Result<TopologyRegion> Topology::Find(const std::string& region) const {
  const auto found = std::ranges::find(regions, region, &TopologyRegion::name);
  if (found != regions.end()) return *found;
  return Status::BadRequest(
      fmt::format("{} has no [[region]] with the name {}", file, Printable(region)));
}

Result<Topology> ParseTopology(const std::string& text, const std::string& file) {
  ASSIGN_OR_RETURN(const toml::table table, core::ParseToml(text, file));
  core::TableReader reader(table, file, "");
  Topology topology{file};
  if (reader.Has("shards")) {
    topology.shards = static_cast<uint16_t>(reader.Integer(
        "shards", 1, core::kShardsMax, fmt::format("a number from 1 to {}", core::kShardsMax)));
  }
  if (reader.Has("data")) topology.data = reader.Text("data", "a directory", IsAnyText);
  if (reader.Has("secure")) topology.secure = reader.Flag("secure");
  const auto is_kind = [](std::string_view kind) { return kind == "etcd" || kind == "embedded"; };
  if (reader.OptionalText("store", R"("etcd" or "embedded")", is_kind) == "embedded") {
    topology.store = core::CoordinationKind::kEmbedded;
  }
  if (reader.Has("base_port")) {
    topology.base_port = static_cast<uint16_t>(reader.Integer(
        "base_port", 1024, kBasePortMax, fmt::format("a port from 1024 to {}", kBasePortMax)));
  }
  if (reader.Has("coordination_hosts")) {
    const size_t most =
        topology.store == core::CoordinationKind::kEtcd ? core::kCoordinationEndpointsMax : 1;
    topology.coordination_hosts =
        reader.Texts("coordination_hosts", 1, most,
                     fmt::format("a list of up to {}, each {}", most, kHostExpected), IsHostName);
  }
  topology.settings = TakeSettings(&reader);
  const auto regions = reader.Tables("region", 1, core::kRegionsMax,
                                     fmt::format("1 to {} tables [[region]]", core::kRegionsMax));
  RETURN_IF_ERROR(reader.Finish());
  for (const toml::table* one : regions) {
    ASSIGN_OR_RETURN(TopologyRegion region,
                     ReadTopologyRegion(*one, file, topology.regions.size() + 1));
    if (topology.Find(region.name).ok()) {
      return Status::BadRequest(fmt::format("{}: region {} is listed twice", file, region.name));
    }
    topology.regions.push_back(std::move(region));
  }
  return topology;
}

Result<Topology> LoadTopology(const std::string& file) {
  ASSIGN_OR_RETURN(const std::string text, core::ReadTextFile(file, kTopologyBytesMax));
  return ParseTopology(text, file);
}

Result<ClusterConfig> WithSettings(const ClusterConfig& config, const Topology& topology) {
  ASSIGN_OR_RETURN(toml::table merged, core::ParseToml(core::FormatClusterConfig(config), ""));
  ASSIGN_OR_RETURN(const toml::table settings, core::ParseToml(topology.settings, topology.file));
  for (const auto& [key, value] : settings) merged.insert_or_assign(key, value);
  // The first parse has the right name for errors, and the second the right directory for paths.
  RETURN_IF_ERROR(core::ParseClusterConfig(TextOf(merged), topology.file).status());
  ASSIGN_OR_RETURN(ClusterConfig next, core::ParseClusterConfig(TextOf(merged), config.file));
  next.data = config.data;
  next.messaging.handles.born_in = config.messaging.handles.born_in;
  return next;
}

}  // namespace homeport::cli
