// The half of config.h that touches the disk.
#include <algorithm>
#include <filesystem>

#include "core/config/config.h"
#include "core/io/files.h"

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
// path has no data) or copied (the path has the original, which still names itself).
bool WasMovedOrCopied(const ClusterConfig& config, const std::filesystem::path& file) {
  std::error_code ignored;
  if (file.filename() != "cluster.toml" || !HoldsRegionOf(config, file.parent_path()) ||
      std::filesystem::equivalent(file.parent_path(), config.data, ignored)) {
    return false;
  }
  if (!HoldsRegionOf(config, config.data)) return true;
  const Result<ClusterConfig> original = ReadConfig(config.data + "/cluster.toml");
  return original.ok() && original->data == config.data;
}

}  // namespace

Result<ClusterConfig> LoadClusterConfig(const std::string& file) {
  ASSIGN_OR_RETURN(ClusterConfig config, ReadConfig(file));
  const std::filesystem::path path = std::filesystem::absolute(file).lexically_normal();
  if (WasMovedOrCopied(config, path)) config.data = path.parent_path().string();
  return config;
}

}  // namespace homeport::core
