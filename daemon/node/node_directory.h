// A node's directory, <data>/<region>/node-<number>:
//
//   LOCK, IDENTITY   the owner; `disk` is the id of the copy, and `recovering` asks for a rebuild
//   RECORD           the last record of the region that the node has seen
//   OVER             present only if this node found that the region must never serve again
//   store/           the row store
//   CONVERTING       present while the directory of a daemon is being converted
//   relay/, IMPORTED the daemon's relay log, and the mark that the relay streams hold all of it
//
// Not thread safe.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/config/config.h"
#include "core/io/files.h"
#include "quorum_queue/server/identity.h"
#include "replicator/node/region_record.h"

namespace homeport::router {

class NodeDirectory {
 public:
  // Creates the directory if it is missing, and locks it. Returns kBadRequest if it belongs to
  // another node, region or cluster, or holds files that are not a node's.
  static core::Result<std::unique_ptr<NodeDirectory>> Open(const core::ClusterConfig& config,
                                                           const core::RegionConfig& region,
                                                           const core::NodeConfig& node);

  const std::string& path() const { return path_; }
  // Returns the id of the copy of the rows, or 0 if the directory holds no complete copy.
  replicator::CopyId copy() const;
  core::Status SetCopy(replicator::CopyId copy);
  // From now on the copy counts as incomplete. Its rows stay until a rebuild begins.
  core::Status GiveUpCopy();

  // Returns nullopt if no record is saved, or it cannot be read.
  std::optional<replicator::RegionRecord> SavedRecord() const;
  core::Status SaveRecord(const replicator::RegionRecord& record);

 private:
  NodeDirectory(std::string path, std::unique_ptr<core::DirectoryLock> lock,
                quorum_queue::Identity identity)
      : path_(std::move(path)), lock_(std::move(lock)), identity_(std::move(identity)) {}

  const std::string path_;
  const std::unique_ptr<core::DirectoryLock> lock_;
  quorum_queue::Identity identity_;
};

}  // namespace homeport::router
