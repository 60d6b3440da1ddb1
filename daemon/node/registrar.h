// Registrar does a node's work with the regional store on a thread of its own, so that the event
// loop never waits for that store. It follows the region's record, takes spare grants, reserves
// epochs in the global store when the region needs more, and unlists a copy that the leader has
// given up.
//
// Thread safe.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "daemon/node/record_store.h"

namespace homeport::router {

// Takes a grant above `seen`. If the region's block of epochs does not reach that far, it first
// reserves another, which fails with kFenced if the region has been failed over. The grant is the
// returned record's counter and groups.
core::Result<replicator::RegionRecord> TakeGrantAbove(core::Context& context,
                                                      const core::ClusterConfig& config,
                                                      const core::RegionConfig& region,
                                                      RecordStore* store, core::WriterEpoch seen);
// Gives the region a new block of epochs, above `seen` and above all that it has used.
core::Status AddEpochBlock(core::Context& context, const core::ClusterConfig& config,
                           const core::RegionConfig& region, RecordStore* store,
                           core::WriterEpoch seen, bool is_for_tail);
quorum_queue::Grant GrantOf(const replicator::RegionRecord& record);

class Registrar {
 public:
  struct News {
    std::optional<replicator::RegionRecord> record;
    std::optional<quorum_queue::Grant> grant;
    core::Status failed_over;  // Not ok once the global store says that the region must not serve.
  };

  // The first three arguments must outlive it. `wake` is called when Take has something.
  Registrar(core::Context& context, const core::ClusterConfig& config,
            const core::RegionConfig& region, std::unique_ptr<RecordStore> store,
            std::function<void()> wake);
  ~Registrar();
  Registrar(const Registrar&) = delete;
  Registrar& operator=(const Registrar&) = delete;

  // The arguments are those of Node::WantedGrant and Node::CopyToUnlist. The copy stays listed if
  // the nodes have changed since the last record that Take returned, because the two caught-up
  // copies that the leader counted may no longer be listed.
  void Want(std::optional<core::WriterEpoch> grant_above, std::optional<replicator::CopyId> unlist);
  // Passes on a record that another thread has read or written.
  void Publish(const replicator::RegionRecord& record);
  std::optional<News> Take();
  // Returns the last error of the stores, or ok if the last call succeeded.
  core::Status trouble() const;

 private:
  void Run();
  core::Status Work(std::optional<core::WriterEpoch> grant_above,
                    std::optional<replicator::CopyId> unlist,
                    const std::vector<replicator::NodeEntry>& counted);

  core::Context& context_;
  const core::ClusterConfig& config_;
  const core::RegionConfig& region_;
  const std::unique_ptr<RecordStore> store_;
  const std::function<void()> wake_;
  core::Instant reserve_at_;  // Only the thread uses it.

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool stop_ = false;
  std::optional<core::WriterEpoch> grant_above_;
  std::optional<replicator::CopyId> unlist_;
  std::vector<replicator::NodeEntry> taken_nodes_;    // The nodes that Take last returned.
  std::vector<replicator::NodeEntry> counted_nodes_;  // The same, when `unlist_` was set.
  core::WriterEpoch granted_;                         // The epoch of the last grant taken.
  uint64_t version_ = 0;                              // Of the last record published.
  std::optional<News> news_;
  core::Status trouble_;
  std::thread thread_;
};

}  // namespace homeport::router
