#include "cli/local/make_region.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>

#include "cli/local/make_cluster.h"
#include "cli/local/staged_directory.h"
#include "cli/local/up_state.h"
#include "coordination/backends/blocking.h"
#include "coordination/registry/registry.h"
#include "core/config/membership.h"
#include "core/config/nodes_config.h"
#include "core/config/processes.h"
#include "core/io/clock.h"
#include "core/io/directories.h"
#include "core/io/files.h"
#include "daemon/bootstrap/bootstrap.h"

namespace homeport::cli {

using core::ClusterConfig;
using core::Incarnation;
using core::RegionConfig;
using core::Result;
using core::Status;

namespace {

constexpr std::chrono::seconds kClaimTimeout{10};
constexpr std::chrono::seconds kTurnTimeout{60};
constexpr std::chrono::milliseconds kLookEvery{100};

}  // namespace

Result<std::unique_ptr<core::DirectoryLock>> AwaitTurn(const std::string& data) {
  if (!IsUp(data)) return std::unique_ptr<core::DirectoryLock>();
  const std::string dir = data + "/CHANGE";  // which no region is called
  RETURN_IF_ERROR(core::MakeDirectories(dir));
  const core::Instant end = core::SteadyNow() + kTurnTimeout;
  while (true) {
    auto turn = core::DirectoryLock::Take(dir);
    const bool is_held = !turn.ok() && turn.status().code() == core::Code::kUnavailable;
    if (!is_held || core::SteadyNow() > end) return turn;
    std::this_thread::sleep_for(kLookEvery);
  }
}

Result<Incarnation> ClaimRegionNumber(const ClusterConfig& config, const std::string& region) {
  Incarnation highest;
  for (const auto* one : config.AllIncarnations()) highest = std::max(highest, one->incarnation);
  core::Context context;
  ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context, config));
  coordination::BlockingStore store(std::move(client));
  coordination::ClaimIncarnation claim(region, core::WallNow(),
                                       coordination::Token(core::RandomBits() | 1), highest + 1);
  RETURN_IF_ERROR(store.Run(claim, kClaimTimeout));
  return claim.number();
}

namespace {

constexpr const char* kIdentityName = "IDENTITY";

// As tables [[region]], and nothing else.
std::string TablesOf(const ClusterConfig& config, std::vector<RegionConfig> regions) {
  ClusterConfig alone = config;
  alone.regions = std::move(regions);
  alone.paths.clear();
  alone.removed.clear();
  const std::string formatted = core::FormatClusterConfig(alone);
  return formatted.substr(formatted.find("\n[[region]]"));
}

// The text of a region's tables, from its [[region]] on; `number` counts from 0.
std::pair<size_t, size_t> PlaceOfRegion(const std::string& text, size_t number) {
  constexpr std::string_view kRegion = "\n[[region]]";
  size_t begin = text.find(kRegion);
  for (; number > 0 && begin != std::string::npos; --number) begin = text.find(kRegion, begin + 1);
  if (begin == std::string::npos) return {begin, begin};
  size_t end = text.find("\n[", begin + 1);
  while (end != std::string::npos &&
         (text.compare(end, 10, "\n[[region.") == 0 || text.compare(end, 9, "\n[region.") == 0)) {
    end = text.find("\n[", end + 1);
  }
  end = std::min(end, text.size());
  // What people wrote above the next table is about that one.
  while (true) {
    const size_t line = text.rfind('\n', end - 1);
    if (line == std::string::npos || line <= begin || text.compare(line, 2, "\n#") != 0) break;
    end = line;
  }
  return {begin, end};
}

// Erases the [[path]] tables that name `endpoint`.
void ErasePathsTo(const std::string& endpoint, std::string* text) {
  constexpr std::string_view kPath = "\n[[path]]";
  for (size_t at = text->find(kPath); at != std::string::npos; at = text->find(kPath, at)) {
    const size_t size = std::min(text->find("\n[", at + 1), text->size()) - at;
    if (text->substr(at, size).find('"' + endpoint + '"') != std::string::npos) {
      text->erase(at, size);
    } else {
      at += size;
    }
  }
}

Status WriteConfig(const ClusterConfig& config, const std::string& text) {
  RETURN_IF_ERROR(core::ParseClusterConfig(text, config.file).status());
  std::error_code failed;  // If the file is a symbolic link, it stays one.
  const std::string target = std::filesystem::canonical(config.file, failed).string();
  return core::WriteFileAtomically(failed ? config.file : target, text, core::Readers::kOwner);
}

Status MakeDirectoriesOf(const ClusterConfig& config, const RegionConfig& region,
                         const std::string& from) {
  const std::string dir = config.DirectoryOf(region);
  // It is left from an addition that ended before the region was in the configuration.
  if (router::IsBootstrapping(dir)) RETURN_IF_ERROR(core::RemoveFiles(dir));
  return CreateStaged(dir, region.DirectoryName(), kIdentityName, [&](const std::string& staging) {
    ClusterConfig staged = config;
    staged.regions.push_back(region);
    staged.data = staging;
    RETURN_IF_ERROR(FormatRegionDirectories(staged, region));
    return router::AskForBootstrap(staged.DirectoryOf(region), from);
  });
}

}  // namespace

Status CheckUnused(const std::string& dir) {
  ASSIGN_OR_RETURN(const auto file, FindFileInTheWay(dir, kIdentityName));
  if (!file) return {};
  return Status::BadRequest(fmt::format("{} is not empty (it has {})", dir, *file));
}

Status MakeRegionDirectories(const ClusterConfig& config, const RegionConfig& region,
                             const std::string& from) {
  const std::string dir = config.DirectoryOf(region);
  if (Status used = CheckUnused(dir); !used.ok()) {
    return Status(used.code(), fmt::format("{} already exists, so nothing was created: {}", dir,
                                           used.message()));
  }
  return MakeDirectoriesOf(config, region, from);
}

// Only its table is added: what people wrote into the file stays.
Status MakeRegion(const ClusterConfig& config, const RegionConfig& region,
                  const std::string& from) {
  RETURN_IF_ERROR(MakeDirectoriesOf(config, region, from));
  ASSIGN_OR_RETURN(const std::string text, core::ReadTextFile(config.file, core::kConfigBytesMax));
  return WriteConfig(config, text + TablesOf(config, {region}));
}

Status WriteRegions(const ClusterConfig& config) {
  ASSIGN_OR_RETURN(const std::string text, core::ReadTextFile(config.file, core::kConfigBytesMax));
  ASSIGN_OR_RETURN(const ClusterConfig before, core::ParseClusterConfig(text, config.file));
  std::vector<std::string> tables;  // Of each region in the file.
  std::string next;
  size_t copied = 0;
  for (size_t i = 0; i < before.regions.size(); ++i) {
    const auto [begin, end] = PlaceOfRegion(text, i);
    if (begin == std::string::npos) {
      return Status::BadRequest(fmt::format("{} does not list {} as a table [[region]]",
                                            config.file, before.regions[i].name));
    }
    next += text.substr(copied, begin - copied);
    tables.push_back(text.substr(begin, end - begin));
    copied = end;
  }
  const ClusterConfig portable = core::WithRelativePaths(config);
  for (const RegionConfig& region : portable.regions) {
    const RegionConfig* same = before.FindRegion(region.name);
    const bool is_unchanged = same != nullptr && same->incarnation == region.incarnation;
    next += is_unchanged ? tables[static_cast<size_t>(same - before.regions.data())]
                         : TablesOf(config, {region});
  }
  next += text.substr(copied);
  for (const RegionConfig& gone : config.removed) {
    if (!before.IsRemoved(gone.incarnation)) next += core::FormatRemoved(gone);
  }
  const std::vector<core::ProcessInfo> processes = core::ProcessesOf(config);
  for (const core::PathConfig& path : before.paths) {
    const bool is_used = config.FindRegion(path.from) != nullptr &&
                         std::ranges::count(processes, path.to, &core::ProcessInfo::endpoint) > 0;
    if (!is_used) ErasePathsTo(path.via, &next);
  }
  return WriteConfig(config, next);
}

Status WriteNodes(const ClusterConfig& config, const RegionConfig& region,
                  const std::vector<core::NodeConfig>& nodes) {
  constexpr std::string_view kNode = "\n[[region.node]]";
  ASSIGN_OR_RETURN(std::string text, core::ReadTextFile(config.file, core::kConfigBytesMax));
  const auto index = static_cast<size_t>(config.FindRegion(region.name) - config.regions.data());
  const auto [begin, end] = PlaceOfRegion(text, index);
  std::string tables = begin != std::string::npos ? text.substr(begin, end - begin) : "";
  const size_t first = tables.find(kNode);
  if (first == std::string::npos) {
    return Status::BadRequest(
        fmt::format("{} does not list the nodes of {} as [[region.node]] tables; edit it by hand",
                    config.file, region.name));
  }
  for (size_t at = first; at != std::string::npos; at = tables.find(kNode, at)) {
    tables.erase(at, tables.find("\n[", at + 1) - at);
  }
  tables.insert(first, core::FormatNodes(nodes));
  text.replace(begin, end - begin, tables);
  for (const core::NodeConfig& node : region.nodes) {
    const bool stays = std::ranges::count(nodes, node.gateway, &core::NodeConfig::gateway) > 0;
    if (!stays && node.gateway != region.gateway) ErasePathsTo(node.gateway, &text);
  }
  return WriteConfig(config, text);
}

Status GiveNodes(const ClusterConfig& config, const RegionConfig& region, size_t count) {
  RETURN_IF_ERROR(CheckNodeCount(count));
  ASSIGN_OR_RETURN(const std::string text, core::ReadTextFile(config.file, core::kConfigBytesMax));
  const auto index = static_cast<size_t>(config.FindRegion(region.name) - config.regions.data());
  const size_t end = PlaceOfRegion(text, index).second;
  if (end == std::string::npos) {
    return Status::BadRequest(
        fmt::format("{} has no table [[region]] for {}", config.file, region.name));
  }
  // A port that is free now may belong to a process of this cluster that is not running.
  constexpr int kTries = 10;
  Status written;
  for (int tries = 0; tries < kTries; ++tries) {
    ASSIGN_OR_RETURN(int port, FindFreePorts(config, kPortsPerNode * count));
    RegionConfig next = region;
    AddNewNodes(&next, count, &port);
    next.replicas.clear();
    const std::string tables = TablesOf(config, {next});
    written =
        WriteConfig(config, text.substr(0, end) + tables.substr(tables.find("\n[region.store]")) +
                                text.substr(end));
    if (written.code() != core::Code::kBadRequest) break;
  }
  return written;
}

Status ReplaceRegion(const ClusterConfig& config, const RegionConfig& dead,
                     const RegionConfig& renamed, const RegionConfig& region,
                     const std::string& from) {
  const auto at = std::find_if(config.regions.begin(), config.regions.end(), [&](const auto& one) {
    return one.incarnation == dead.incarnation;
  });
  ClusterConfig next = config;
  next.regions[static_cast<size_t>(at - config.regions.begin())] = renamed;
  ASSIGN_OR_RETURN(std::string text, core::ReadTextFile(config.file, core::kConfigBytesMax));
  const auto [begin, end] = PlaceOfRegion(text, static_cast<size_t>(at - config.regions.begin()));
  if (begin == std::string::npos) {
    return Status::BadRequest(
        fmt::format("{} has no table [[region]] for {}", config.file, dead.name));
  }
  // The new one in its place: what is asked of any region is asked of the first.
  text.replace(begin, end - begin, TablesOf(config, {region}));
  text += TablesOf(config, {renamed});
  // Before anything is made, or removed to make room.
  RETURN_IF_ERROR(core::ParseClusterConfig(text, config.file).status());
  RETURN_IF_ERROR(MakeDirectoriesOf(next, region, from));
  return WriteConfig(config, text);
}

}  // namespace homeport::cli
