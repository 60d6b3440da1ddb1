// The half of config.h that touches the disk.
#include <algorithm>
#include <filesystem>

#include "core/config/config.h"
#include "core/config/membership.h"
#include "core/io/files.h"
#include "core/io/log.h"

namespace homeport::core {
namespace {

Result<ClusterConfig> ReadConfig(const std::string& file) {
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(file, kConfigBytesMax));
  return ParseClusterConfig(text, file);
}

bool HoldsRegionOf(const ClusterConfig& config, const std::filesystem::path& dir) {
  return std::any_of(config.regions.begin(), config.regions.end(), [&](const RegionConfig& region) {
    return Exists((dir / region.DirectoryName() / "IDENTITY").string());
  });
}

// `homeport init` puts cluster.toml into the data directory and writes that directory's absolute
// path into it. If the file now lies beside a region's data elsewhere, the directory was moved (the
// path is gone) or copied (the path has the original, which still names itself). An empty
// directory at that path may be a volume that is not mounted, so it is not taken for a move.
bool WasMovedOrCopiedTo(const ClusterConfig& config, const std::filesystem::path& dir) {
  std::error_code ignored;
  if (!HoldsRegionOf(config, dir) || std::filesystem::equivalent(dir, config.data, ignored))
    return false;
  if (!Exists(config.data)) return true;
  const Result<ClusterConfig> original = ReadConfig(config.data + "/cluster.toml");
  return original.ok() && original->data == config.data;
}

}  // namespace

Result<ClusterConfig> LoadClusterConfig(const std::string& file) {
  ASSIGN_OR_RETURN(ClusterConfig config, ReadConfig(file));
  const std::filesystem::path path = std::filesystem::absolute(file).lexically_normal();
  std::error_code ignored;
  for (const auto& dir :
       {path.parent_path(), std::filesystem::canonical(path, ignored).parent_path()}) {
    if (dir.empty() || !WasMovedOrCopiedTo(config, dir)) continue;
    LogInfo("data_relocated", {{"configured", config.data}, {"used", dir.string()}});
    config.data = dir.string();
    break;
  }
  if (const std::string learned = config.data + '/' + kMembershipFile; Exists(learned)) {
    ASSIGN_OR_RETURN(const std::string membership, ReadTextFile(learned, kConfigBytesMax));
    // An operator's machine may hold the data of one cluster and the plan of another.
    const Result<ClusterConfig> saved = ParseClusterConfig(membership, learned);
    if (saved.ok() && saved->cluster != config.cluster) return config;
    RETURN_IF_ERROR(MergeMembership(membership, learned, &config).status());
  }
  return config;
}

}  // namespace homeport::core
