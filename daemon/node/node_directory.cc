#include "daemon/node/node_directory.h"

#include <fmt/format.h>

#include <utility>

#include "core/io/directories.h"
#include "daemon/region/region_directory.h"

namespace homeport::router {

namespace qq = quorum_queue;
using core::Result;
using core::Status;

namespace {

// A directory that has no IDENTITY may hold empty volumes, and what a crash in Open has left.
Status CheckEmpty(const std::string& path) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, core::ListContents(path));
  for (const std::string& name : names) {
    if (name == "LOCK" || name == "IDENTITY.tmp") continue;
    const auto file = core::FindAnyFile(fmt::format("{}/{}", path, name));
    const bool is_directory = core::ListDirectory(fmt::format("{}/{}", path, name)).ok();
    if (is_directory && file.ok() && !*file) continue;
    return Status::BadRequest(fmt::format(
        "{} has no IDENTITY file but holds {}, so it is not a node's directory. Empty it, and the "
        "node copies its rows from another node",
        path, name));
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<NodeDirectory>> NodeDirectory::Open(const core::ClusterConfig& config,
                                                           const core::RegionConfig& region,
                                                           const core::NodeConfig& node) {
  std::string path = config.DirectoryOf(region, node);
  RETURN_IF_ERROR(core::MakeDirectories(path));
  ASSIGN_OR_RETURN(auto lock, core::DirectoryLock::Take(path));
  qq::Identity identity;
  identity.cluster = config.cluster;
  identity.region = fmt::format("{}, node {}", region.DirectoryName(), node.number);
  identity.incarnation = region.incarnation;
  identity.shards = config.shards;
  if (core::Exists(path + "/IDENTITY")) {
    ASSIGN_OR_RETURN(const qq::Identity found, qq::ReadIdentity(path));
    if (const Status own = qq::CheckIdentity(path, identity, found); !own.ok()) {
      return Status(
          own.code(),
          own.message() +
              ". Mount the right disk, or start the node on an empty directory to rebuild it");
    }
    identity = found;
  } else {
    RETURN_IF_ERROR(CheckEmpty(path));
    identity.recovering = true;
    RETURN_IF_ERROR(qq::WriteIdentity(path, identity));
  }
  return std::unique_ptr<NodeDirectory>(
      new NodeDirectory(std::move(path), std::move(lock), std::move(identity)));
}

replicator::CopyId NodeDirectory::copy() const {
  // Without its store, as on a replaced volume, the node would start with no rows and claim them
  // all.
  const bool is_complete = !identity_.recovering && core::Exists(path_ + "/store/CURRENT");
  return replicator::CopyId(is_complete ? identity_.disk.value() : 0);
}

Status NodeDirectory::SetCopy(replicator::CopyId copy) {
  identity_.disk = core::DiskId(copy.value());
  identity_.recovering = false;
  return qq::WriteIdentity(path_, identity_);
}

Status NodeDirectory::GiveUpCopy() {
  identity_.recovering = true;
  return qq::WriteIdentity(path_, identity_);
}

std::optional<replicator::RegionRecord> NodeDirectory::SavedRecord() const {
  const auto bytes = core::ReadFile(path_ + '/' + kRecordFile);
  auto record = bytes.ok() ? replicator::DecodeRegionRecord(*bytes) : bytes.status();
  return record.ok() ? std::optional(std::move(record).value()) : std::nullopt;
}

Status NodeDirectory::SaveRecord(const replicator::RegionRecord& record) {
  return core::WriteFileAtomically(path_ + '/' + kRecordFile,
                                   replicator::EncodeRegionRecord(record));
}

}  // namespace homeport::router
