#include "core/config/membership.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "core/config/table_reader.h"

namespace homeport::core {
namespace {

constexpr size_t kRegionNameMax = 16;

void Relativize(const std::filesystem::path& directory, EtcdAccess* access) {
  for (std::string* path :
       {&access->ca_file, &access->cert_file, &access->key_file, &access->password_file}) {
    const std::string relative = std::filesystem::path(*path).lexically_relative(directory);
    if (!relative.empty() && !relative.starts_with("..")) *path = relative;
  }
}

// Returns whether the list has a later incarnation under the name of `region`.
bool IsSuperseded(const RegionConfig& region, const ClusterConfig& by) {
  const RegionConfig* same_name = by.FindRegion(region.name);
  return same_name != nullptr && same_name->incarnation > region.incarnation;
}

}  // namespace

ClusterConfig WithRelativePaths(ClusterConfig config) {
  const auto directory = std::filesystem::absolute(config.file).parent_path().lexically_normal();
  Relativize(directory, &config.coordination.etcd);
  for (RegionConfig& region : config.regions) Relativize(directory, &region.store.etcd);
  return config;
}

std::string FormatMembership(const ClusterConfig& config) {
  ClusterConfig membership;
  membership.cluster = config.cluster;
  membership.shards = config.shards;
  membership.secret = std::string(kSecretDigits, '0');
  membership.data = ".";
  membership.regions = WithRelativePaths(config).regions;
  membership.removed = config.removed;
  const std::string text = FormatClusterConfig(membership);
  return "# The regions of the cluster. Homeport writes this file; edit cluster.toml instead." +
         text.substr(text.find('\n'));
}

Result<bool> MergeMembership(const std::string& membership, const std::string& source,
                             ClusterConfig* config) {
  // The paths in it are relative to the configuration file.
  const Result<ClusterConfig> other = ParseClusterConfig(membership, config->file);
  if (!other.ok()) {
    return Status::BadRequest(fmt::format("{} is invalid: {}", source, other.status().message()));
  }
  if (other->cluster != config->cluster) {
    return Status::BadRequest(fmt::format("{} belongs to cluster {}, but {} describes cluster {}",
                                          source, other->cluster, config->file, config->cluster));
  }
  ClusterConfig merged = *config;
  std::vector<RegionConfig>& regions = merged.regions;
  for (const RegionConfig& gone : other->removed) {
    if (merged.IsRemoved(gone.incarnation)) continue;
    std::erase_if(regions, [&](const auto& one) { return one.incarnation == gone.incarnation; });
    merged.removed.push_back(gone);
  }
  for (const RegionConfig& region : other->regions) {
    if (merged.IsRemoved(region.incarnation)) continue;
    const auto known = std::ranges::find(regions, region.incarnation, &RegionConfig::incarnation);
    if (known == regions.end()) {
      // A new incarnation goes before the former one, because commands ask the first region first.
      regions.insert(std::ranges::find(regions, region.name, &RegionConfig::name), region);
    } else if (IsSuperseded(*known, *other)) {
      regions.erase(known);
      regions.push_back(region);
    }
  }
  if (FormatMembership(merged) == FormatMembership(*config)) return false;
  if (const auto valid = ParseClusterConfig(FormatMembership(merged), config->file); !valid.ok()) {
    return Status::BadRequest(fmt::format("{} contradicts {}", source, valid.status().message()));
  }
  *config = std::move(merged);
  return true;
}

std::string FormatRemoved(const RegionConfig& region) {
  std::string table = fmt::format("\n[[removed]]\nname = {}\nincarnation = {}\n",
                                  Quoted(region.name), region.incarnation.value());
  if (region.bootstrap_from.empty()) return table;
  return table + fmt::format("bootstrap_from = {}\n", Quoted(region.bootstrap_from));
}

void RemoveRegion(Incarnation incarnation, ClusterConfig* config) {
  const auto region = std::ranges::find(config->regions, incarnation, &RegionConfig::incarnation);
  CHECK(region != config->regions.end(), "only a configured region is removed", incarnation);
  const std::string name = region->name;
  config->regions.erase(region);
  const auto is_taken = [&](const std::string& wanted) {
    return std::ranges::any_of(config->AllIncarnations(),
                               [&](const RegionConfig* one) { return one->name == wanted; });
  };
  RegionConfig gone;
  gone.replicas.clear();
  gone.incarnation = incarnation;
  std::string end = fmt::format("-{}", incarnation.value());
  if (name.ends_with(end)) gone.name = name;
  for (; gone.name.empty() || is_taken(gone.name); end += 'x') {
    gone.name = name.substr(0, kRegionNameMax - std::min(end.size(), kRegionNameMax)) + end;
  }
  config->removed.push_back(std::move(gone));
}

}  // namespace homeport::core
