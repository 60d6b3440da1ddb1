// CheckpointSource reads a checkpoint of one node's row store, file by file, through the node's
// gateway socket. The node keeps serving. Not thread safe.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "cli/common/cluster.h"
#include "core/config/processes.h"
#include "core/net/socket.h"
#include "daemon/bootstrap/snapshot_wire.h"

namespace homeport::cli {

class CheckpointSource {
 public:
  // `id` names the checkpoint. A command that uses the id of one that was killed thereby deletes
  // the checkpoint that the other left behind. Every call fails soon after `stop` is set.
  static Result<std::unique_ptr<CheckpointSource>> Connect(const ClusterConfig& config,
                                                           const core::ProcessInfo& node,
                                                           uint64_t id,
                                                           const std::atomic<bool>& stop);
  ~CheckpointSource();  // Deletes the checkpoint, if the node responds at once.
  CheckpointSource(const CheckpointSource&) = delete;
  CheckpointSource& operator=(const CheckpointSource&) = delete;

  const std::string& name() const { return name_; }
  // Replaces the checkpoint by a new one, and returns its files and positions.
  Result<router::SnapshotAnswer> Create();
  // Returns up to a page of the file, and nothing at its end.
  Result<std::string> Read(const std::string& file, uint64_t offset);

 private:
  CheckpointSource(const ClusterConfig& config, const core::ProcessInfo& node, uint64_t id,
                   const std::atomic<bool>& stop)
      : name_(node.Name()), shards_(config.shards), id_(id), stop_(stop) {}
  Result<router::SnapshotAnswer> Ask(router::SnapshotAsk ask, core::Duration within);

  const std::string name_;
  const uint16_t shards_;
  const uint64_t id_;
  const std::atomic<bool>& stop_;
  core::Context context_;
  std::unique_ptr<core::DealerSocket> socket_;
  uint64_t last_number_ = 0;
};

}  // namespace homeport::cli
