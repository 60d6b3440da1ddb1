// SimNode is one process of a region with nodes. It runs the product's NodeLoop, and supplies the
// network, the disk, the regional store and the time of a World in place of daemon/node.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/store/buffered_store.h"
#include "replicator/node/node.h"
#include "replicator/tests/world.h"
#include "router/tests/nodes/probed_loop.h"

namespace homeport::router {

class NodeSet;

// What survives a crash of the process.
struct NodeDisk {
  replicator::FullableStore store;
  replicator::CopyId copy;  // 0 while the disk holds no complete copy.
  replicator::RegionRecord record;
};

class SimNode final : private LoopEnvironment, private NodeEnvironment {
 public:
  using OnResult = ProbedLoop::OnResult;

  SimNode(NodeSet* set, size_t zone, uint64_t process, const replicator::NodeOptions& options,
          NodeDisk* disk);

  // Runs `work` now, or when the process goes on, and then ends the turn.
  void Do(std::function<void()> work);
  void SetPaused(bool is_paused);

  // Call these only inside Do.
  void Step(replicator::NodeEvent event);
  void ReceiveFromClient(ClientPeer peer, std::string bytes);
  void ReceiveFromNode(NodeMessage message);
  void LoseConnection(NodeNumber peer) { lost_.push_back(peer); }
  // The node hands its shards over, and then exits.
  void AskToStop() { is_asked_to_stop_ = true; }
  // Runs any command, also one that the gateway does not accept from clients.
  void Execute(core::Command command, OnResult on_result) {
    loop_.Execute(std::move(command), std::move(on_result), /*has_passed_barrier=*/false);
  }
  void LookUp(core::StreamId stream, core::Seq from, ProbedLoop::OnFound on_found) {
    loop_.LookUp(stream, from, std::move(on_found));
  }

  uint64_t process() const { return process_; }
  bool is_paused() const { return is_paused_; }
  const replicator::Node& node() const { return loop_.node(); }
  const GatewayStats& stats() const { return loop_.gateway().stats(); }
  const core::StoreView& rows() const { return rows_; }
  bool MayLend(replicator::CopyId copy) { return loop_.MayLend(copy); }
  // Writes the buffered rows to the disk, without flushing it.
  void Drain() { static_cast<void>(rows_.Drain()); }

 private:
  // ---- LoopEnvironment.
  core::Instant Now() const override { return world_.now(); }
  core::WallMs Wall() const override;
  void Carry(replicator::RegionEffect& effect) override;
  bool SendToClient(ClientPeer peer, core::SharedBytes bytes) override;
  void Digest(const GatewayOutput::Digest& wanted) override;
  // No network joins the gateways of different regions, so every lookup there times out.
  void Inquire(const GatewayOutput::Inquiry&) override {}
  void Order(KeeperOrder order) override;

  // ---- NodeEnvironment.
  uint64_t ConnectionTo(NodeNumber peer) const override;
  std::vector<NodeNumber> TakeLost() override { return std::exchange(lost_, {}); }
  void SendHeartbeat(replicator::Heartbeat beat) override;
  void SendToNode(NodeMessage message) override;
  bool SaveRecord(const replicator::RegionRecord& record) override;

  // Runs `work` inside Do after `delay`, unless the process has ended.
  void After(core::Duration delay, std::function<void()> work);
  void TurnAt(core::Instant at);
  void Turn();
  void Flush();
  void UseRegionalStore();

  NodeSet& set_;
  replicator::World& world_;
  const size_t zone_;
  const uint64_t process_;
  NodeDisk& disk_;
  core::BufferedStore rows_;
  ProbedLoop loop_;

  bool is_paused_ = false;
  std::deque<std::function<void()>> waiting_;
  std::optional<core::Instant> turn_at_;
  core::Instant look_at_;
  std::vector<NodeNumber> lost_;
  bool is_asked_to_stop_ = false;
  bool is_calling_store_ = false;
  core::Instant read_store_at_;
};

}  // namespace homeport::router
