// NodeSet runs one region of a World as three nodes. Zone i holds node i + 1 and replica i of each
// group. It also simulates the regional store and the network between the zones, and it checks the
// invariants that concern nodes. See docs/internals/testing.md.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "router/tests/nodes/sim_node.h"

namespace homeport::router {

struct NodeSetOptions {
  core::Placement placement = core::Placement::kSpread;
  core::Duration settle = std::chrono::seconds(2);
  core::Duration unlist_after = std::chrono::hours(6);
};

class NodeSet : public replicator::RegionDriver {
 public:
  static constexpr size_t kZones = 3;
  using Edit = std::function<core::Result<replicator::RegionRecord>(replicator::RegionRecord)>;
  using OnResponse = std::function<void(const ResponseBody&)>;

  NodeSet(replicator::World* world, size_t region, const NodeSetOptions& options);

  // ---- RegionDriver.
  void Start(const replicator::RegionOptions& options) override;
  replicator::FullableStore Stop() override;
  void Heal() override;
  void Tell(const replicator::RegionEvent& event) override;
  void Deliver(uint64_t process, replicator::RegionEvent event) override;
  void Try(replicator::Ticket ticket, const core::Command& command) override;
  void LookUp(core::StreamId stream, core::Seq from,
              std::function<void(quorum_queue::EntryRun)> on_found) override;
  void SetGroups(const std::vector<quorum_queue::Group>& groups) override;
  const core::StoreView& rows() const override;
  core::Seq FlushedOf(core::StreamId stream) const override;
  std::vector<replicator::RegionStatus> Statuses() const override;

  // ---- Faults and operators.
  // With `is_noticed`, the node's connections close, as after kill -9. Otherwise it falls silent.
  void Crash(size_t zone, bool is_noticed);
  // Does nothing if the node runs. A node without a listed copy is rebuilt first.
  void StartNode(size_t zone);
  // The node hands its shards over, and then exits.
  void StopNode(size_t zone);
  void Pause(size_t zone, core::Duration duration);
  // Does nothing unless the other two nodes have complete, listed copies.
  void LoseDisk(size_t zone);
  void SetDiskFull(size_t zone, bool is_full) { disks_[zone].store.full = is_full; }
  // Drops what zone `from` sends to zone `to`. With `only_nodes`, traffic of replicas still passes.
  void SetCut(size_t from, size_t to, bool is_cut, bool only_nodes = false);
  void SetStoreDown(bool is_down) { is_store_down_ = is_down; }
  void SetCutFromStores(size_t zone, bool is_cut) { is_cut_from_stores_[zone] = is_cut; }
  // Returns false if the change is refused or the store is down.
  bool Change(const Edit& edit);

  // ---- Clients. `on_response` is called at most once.
  void Ask(size_t zone, const RequestBody& request, OnResponse on_response);

  // ---- State.
  // Returns the zone of the node that serves the shard in the highest term.
  std::optional<size_t> PrimaryOf(core::ShardId shard) const;
  const SimNode* node(size_t zone) const { return nodes_[zone].get(); }
  uint64_t promotions() const { return opened_.size(); }
  uint64_t rebuilds() const { return rebuilds_; }
  // Returns where the nodes' rows differ, or an empty string.
  std::string Difference() const;
  std::string Describe() const;

  // ---- For SimNode.
  replicator::World& world() const { return world_; }
  size_t region() const { return region_; }
  const core::ClusterConfig& config() const { return config_; }
  const replicator::RegionRecord& record() const { return record_; }
  SimNode* Find(uint64_t process) const;
  bool ReachesStore(size_t zone) const { return !is_store_down_ && !is_cut_from_stores_[zone]; }
  quorum_queue::Grant TakeGrant(core::WriterEpoch above);
  // Returns a number that changes whenever messages may have been lost, or 0 without a connection.
  uint64_t Connection(size_t from, size_t to) const;
  void SendHeartbeat(size_t from, const replicator::Heartbeat& beat);
  void SendToNode(size_t from, NodeMessage message);
  void Respond(const core::SharedBytes& response);
  void Carry(size_t zone, replicator::RegionEffect effect);
  void Flushed(size_t zone);
  // Ends the process of a node that was asked to stop, and starts it again a little later.
  void Exit(size_t zone);
  void MustRebuild(size_t zone, const std::string& why);

 private:
  // Runs `work` in the node of zone `to` after the network's delay, in the order of the calls.
  void Send(size_t from, size_t to, std::function<void(SimNode&)> work);
  void Launch(size_t zone, bool is_new);
  void Rebuild(size_t zone, uint64_t attempt, replicator::CopyId copy);
  bool IsListed(size_t zone) const;
  void CheckAppend(const quorum_queue::Append& append);
  void CheckCuts() const;

  replicator::World& world_;
  const size_t region_;
  const NodeSetOptions options_;
  core::ClusterConfig config_;
  std::optional<replicator::RegionOptions> region_options_;  // Set while the region runs.
  replicator::RegionRecord record_;
  std::array<NodeDisk, kZones> disks_;
  std::array<std::unique_ptr<SimNode>, kZones> nodes_;
  std::array<uint64_t, kZones> rebuilding_{};  // The number of the running rebuild, or 0.
  uint64_t last_process_ = kFirstProcess;

  template <class Value>
  using ByLink = std::array<std::array<Value, kZones>, kZones>;
  ByLink<bool> are_nodes_cut_{};
  ByLink<bool> are_zones_cut_{};
  ByLink<core::Instant> arrives_at_{};
  ByLink<uint64_t> connection_{};
  uint64_t last_connection_ = 0;
  bool is_store_down_ = false;
  std::array<bool, kZones> is_cut_from_stores_{};

  uint64_t last_attempt_ = 0;
  std::map<core::Incarnation, replicator::RegionReplicas> replicas_;  // Changed since the start.
  uint64_t last_request_ = 0;
  std::map<uint64_t, OnResponse> asked_;
  std::map<core::StreamId, core::Seq> flushed_;
  std::map<core::StreamId, core::Seq> trim_checked_;
  std::map<core::StreamId, core::Seq> witnessed_;
  std::set<std::string> opened_;  // The shard and the term of each promotion.
  uint64_t rebuilds_ = 0;
};

}  // namespace homeport::router
