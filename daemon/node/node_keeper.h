// The queue's keeper in a region with nodes, where it runs on the leader.
//
// The region's record names the term of the one keeper that may change the grants and the replicas'
// lives. A new leader writes its term there first, so every later write of its predecessor fails.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <thread>
#include <vector>

#include "daemon/node/record_store.h"
#include "quorum_queue/keeper/queue_keeper.h"

namespace homeport::router {

// The grants and lives in the region's record, for the keeper of one term. Thread safe.
class KeeperStore final : public quorum_queue::GrantStore, public quorum_queue::LifeStore {
 public:
  using Published = std::function<void(const replicator::RegionRecord&)>;

  // Writes `term` into the record. Returns kFenced if a later term is there. `published` gets each
  // record that is written. A grant for a restoration is returned only after `restore_delay`, in
  // which the primaries take later grants, so that the restoration does not fence them.
  static core::Result<std::shared_ptr<KeeperStore>> TakeOver(std::unique_ptr<RecordStore> store,
                                                             core::WriterEpoch term,
                                                             Published published,
                                                             core::Duration restore_delay);
  // Writes the record unchanged, which shows that this keeper is alive and has not been replaced.
  core::Status Touch();

  core::Result<quorum_queue::Grant> TakeGrant() override;
  core::Result<std::vector<quorum_queue::Group>> Groups() override;
  core::Result<quorum_queue::GroupId> LastGroup() override;
  core::Result<quorum_queue::Grant> AddGroup(quorum_queue::Group group) override;
  core::Result<quorum_queue::Grant> DrainGroup(quorum_queue::GroupId id) override;
  core::Result<quorum_queue::Grant> RemoveGroup(
      quorum_queue::GroupId id, const std::vector<quorum_queue::Group>& seen) override;
  core::Result<quorum_queue::Grant> ReplaceDisk(quorum_queue::GroupId id, size_t slot,
                                                core::DiskId disk) override;
  core::Result<std::vector<quorum_queue::DiskLife>> Read() override;
  core::Status Write(const std::vector<quorum_queue::DiskLife>& lives) override;

 private:
  using GrantEdit =
      std::function<core::Result<quorum_queue::GrantRecord>(quorum_queue::GrantRecord)>;

  KeeperStore(std::unique_ptr<RecordStore> store, replicator::RegionRecord record,
              Published published, core::Duration restore_delay);
  core::Result<replicator::RegionRecord> Change(const RecordStore::Edit& edit);
  core::Result<quorum_queue::Grant> ChangeGrants(const GrantEdit& edit, core::Duration delay = {});

  const core::WriterEpoch term_;
  const Published published_;
  const core::Duration restore_delay_;
  std::mutex mutex_;
  const std::unique_ptr<RecordStore> store_;
  replicator::RegionRecord record_;  // As this keeper last wrote it.
};

// A QueueKeeper that runs only while it has a term. Starting and stopping the real one can block,
// so a thread of its own does both. An order fails with kUnavailable while none runs. Thread safe.
class NodeKeeper final : public quorum_queue::QueueKeeper {
 public:
  struct Options {
    const core::ClusterConfig* config = nullptr;  // Both must outlive the keeper.
    const core::RegionConfig* region = nullptr;
    std::shared_ptr<prometheus::Registry> registry;
    std::function<void()> on_news;
    KeeperStore::Published published;
  };

  NodeKeeper(core::Context& context, Options options);
  ~NodeKeeper() override;

  // A term of 0 stops the keeper.
  void SetTerm(core::WriterEpoch term);

  void SetForeground(bool busy) override;
  void Order(quorum_queue::AddGroupOrder order) override;
  void Order(quorum_queue::DrainGroupOrder order) override;
  void SetWriters(std::vector<quorum_queue::OpenWriter> writers) override;
  std::vector<quorum_queue::KeeperNews> TakeNews() override;
  quorum_queue::QueueKeeperStatus Status() const override;

 private:
  void Run();
  core::Result<std::unique_ptr<QueueKeeper>> StartFor(core::WriterEpoch term);
  // Returns whether a keeper runs, and otherwise fails the order. REQUIRES: mutex_ is held.
  bool Accept(uint64_t ticket);

  core::Context& context_;
  const Options options_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool stop_ = false;
  core::WriterEpoch term_;
  std::unique_ptr<QueueKeeper> keeper_;
  std::set<uint64_t> orders_;                     // The tickets that `keeper_` has not answered.
  std::vector<quorum_queue::KeeperNews> failed_;  // Orders that no keeper will answer.
  std::thread thread_;
};

}  // namespace homeport::router
