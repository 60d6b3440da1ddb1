#include "daemon/node/conversion.h"

#include <fmt/format.h>

#include <charconv>
#include <filesystem>
#include <system_error>
#include <utility>

#include "core/io/directories.h"
#include "core/io/log.h"
#include "core/messaging/model/keys.h"
#include "daemon/region/region_directory.h"
#include "quorum_queue/client/local_grant_store.h"
#include "quorum_queue/keeper/life_store.h"

namespace homeport::router {

namespace fs = std::filesystem;
namespace qq = quorum_queue;
using core::Result;
using core::Status;
using replicator::CopyId;
using replicator::RegionRecord;

namespace {

// It holds the id of the node's copy, and exists from the last check to the last step.
std::string MarkOf(const std::string& node_dir) {
  return node_dir + "/CONVERTING";
}

Result<CopyId> ReadMark(const std::string& node_dir) {
  ASSIGN_OR_RETURN(const std::string text, core::ReadFile(MarkOf(node_dir)));
  uint64_t copy = 0;
  std::from_chars(text.data(), text.data() + text.size(), copy);
  if (copy == 0) return Status::Corrupt(MarkOf(node_dir) + " does not hold the id of a copy");
  return CopyId(copy);
}

// Opens the directory as the daemon would, which also gives the region a fresh block of epochs.
Status CheckMayBegin(core::Context& context, const core::ClusterConfig& config,
                     const core::RegionConfig& region, RecordStore* store) {
  ASSIGN_OR_RETURN(const std::optional<RegionRecord> record, store->Read());
  if (record) {
    return Status::BadRequest(fmt::format(
        "region {} was converted to nodes before, so {} is an old copy. Move its GRANTS, store and "
        "relay away, and the node copies its rows from another node",
        region.name, config.DirectoryOf(region)));
  }
  ASSIGN_OR_RETURN(const RegionDirectory daemon,
                   OpenRegionDirectory(context, config, region, [] {}));
  if (!daemon.store->Get(core::FreezeKey())) return {};
  return Status::BadRequest(fmt::format(
      "region {} takes part in a failover that has not ended. Run it as a daemon, without "
      "[[region.node]], until `homeport status` shows none, and convert it then",
      region.name));
}

// A directory that cannot be renamed, such as a mount point, stays where it is behind a link.
Status MoveInto(const std::string& region_dir, const std::string& node_dir,
                const std::string& name) {
  const fs::path from = fs::path(region_dir) / name;
  const fs::path to = fs::path(node_dir) / name;
  std::error_code error;
  if (!fs::exists(from, error) || fs::is_symlink(to, error)) return {};
  const bool is_link = fs::is_symlink(from, error);
  if (!is_link) fs::rename(from, to, error);
  if (is_link || error) {
    fs::remove(to, error);  // It can only be an empty directory.
    const bool is_beside = fs::equivalent(fs::path(node_dir) / "..", region_dir, error);
    fs::create_directory_symlink(is_beside ? fs::path("..") / name : from, to, error);
  }
  if (error) {
    return Status::Io(
        fmt::format("cannot move {} to {}: {}", from.string(), to.string(), error.message()));
  }
  RETURN_IF_ERROR(core::SyncDirectory(region_dir));
  return core::SyncDirectory(node_dir);
}

}  // namespace

bool NeedsConversion(const core::ClusterConfig& config, const core::RegionConfig& region,
                     const core::NodeConfig& node) {
  if (core::Exists(MarkOf(config.DirectoryOf(region, node)))) return true;
  const std::string grants = config.DirectoryOf(region) + "/GRANTS";
  return node.number == region.nodes.front().number && core::Exists(grants) &&
         !qq::LocalGrantStore::IsSealed(grants);
}

Status Convert(core::Context& context, const core::ClusterConfig& config,
               const core::RegionConfig& region, const core::NodeConfig& node, RecordStore* store,
               NodeDirectory* directory) {
  const std::string region_dir = config.DirectoryOf(region);
  const std::string& node_dir = directory->path();
  if (!qq::LocalGrantStore::IsSealed(region_dir + "/GRANTS")) {
    RETURN_IF_ERROR(CheckMayBegin(context, config, region, store));
    RETURN_IF_ERROR(
        core::WriteFileAtomically(MarkOf(node_dir), std::to_string(core::RandomBits() | 1)));
  }
  ASSIGN_OR_RETURN(const auto lock, core::DirectoryLock::Take(region_dir));
  replicator::NodeEntry own = EntryOf(node);
  ASSIGN_OR_RETURN(own.copy, ReadMark(node_dir));

  // From here on no daemon starts on this directory, of this build or an earlier one.
  RegionRecord record;
  ASSIGN_OR_RETURN(record.grants, qq::LocalGrantStore::Seal(region_dir + "/GRANTS"));
  ASSIGN_OR_RETURN(record.lives,
                   qq::LocalLifeStore(region_dir + "/LIVES", region.incarnation).Read());
  for (const core::NodeConfig& one : region.nodes) {
    ASSIGN_OR_RETURN(record, replicator::WithNode(std::move(record), EntryOf(one)));
  }
  ASSIGN_OR_RETURN(record, replicator::WithCopy(std::move(record), own));
  ASSIGN_OR_RETURN(record, store->Create(std::move(record)));

  RETURN_IF_ERROR(MoveInto(region_dir, node_dir, "store"));
  RETURN_IF_ERROR(MoveInto(region_dir, node_dir, "relay"));
  RETURN_IF_ERROR(directory->SaveRecord(record));
  RETURN_IF_ERROR(directory->SetCopy(own.copy));
  std::error_code error;
  if (!fs::remove(MarkOf(node_dir), error)) {
    return Status::Io(fmt::format("cannot remove {}: {}", MarkOf(node_dir), error.message()));
  }
  core::LogInfo("region_converted", {{"region", region.name}, {"dir", node_dir}});
  return core::SyncDirectory(node_dir);
}

}  // namespace homeport::router
