// SimNode is one process of a region with nodes: a real Node, Dispatcher, Responder and Gateway,
// joined as daemon/node/node_host.cc joins them, but in the simulated time of a World.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/store/buffered_store.h"
#include "replicator/node/node.h"
#include "replicator/tests/world.h"
#include "router/nodes/responder.h"

namespace homeport::router {

class NodeSet;

// What survives a crash of the process.
struct NodeDisk {
  replicator::FullableStore store;
  replicator::CopyId copy;  // 0 while the disk holds no complete copy.
  replicator::RegionRecord record;
};

class SimNode : private RegionView {
 public:
  using OnResult = std::function<void(const core::CommandResult&)>;

  SimNode(NodeSet* set, size_t zone, uint64_t process, const replicator::NodeOptions& options,
          NodeDisk* disk);

  // Runs `work` now, or when the process goes on, and then ends the turn.
  void Do(std::function<void()> work);
  void SetPaused(bool is_paused);

  // Call these only inside Do.
  void Step(replicator::NodeEvent event);
  void ReceiveFromClient(ClientPeer peer, std::string bytes);
  void ReceiveFromNode(NodeMessage message);
  const GatewayStats& stats() const { return gateway_.stats(); }
  // Runs any command, also one that the gateway does not accept from clients.
  void Execute(core::Command command, OnResult on_result, bool has_passed_barrier = false);
  void LookUp(core::StreamId stream, core::Seq from,
              std::function<void(quorum_queue::EntryRun)> on_found);

  uint64_t process() const { return process_; }
  bool is_paused() const { return is_paused_; }
  const replicator::Node& node() const { return node_; }
  const core::StoreView& rows() const { return rows_; }
  // Writes the buffered rows to the disk, without flushing it.
  void Drain() { static_cast<void>(rows_.Drain()); }

 private:
  struct Direct {
    core::Command command;
    OnResult on_result;
    bool has_passed_barrier = false;
    replicator::Round round = {};
  };

  bool ready() const override { return node_.HasAllRows(); }
  replicator::RegionStatus Status() const override { return node_.Status(); }
  router::QueueGroups QueueGroups() const override { return {}; }
  core::Duration SilenceOf(core::Incarnation, core::Instant) const override { return {}; }

  // Runs `work` inside Do after `delay`, unless the process has ended.
  void After(core::Duration delay, std::function<void()> work);
  void TurnAt(core::Instant at);
  void Turn();
  void CarryOut();
  void Carry(replicator::RegionEffect effect);
  void TakeDone(const replicator::Done& done);
  void Flush();
  void Route();
  void UseRegionalStore();

  NodeSet& set_;
  replicator::World& world_;
  const size_t zone_;
  const uint64_t process_;
  const NodeNumber number_;
  NodeDisk& disk_;
  core::BufferedStore rows_;
  replicator::Node node_;
  Gateway gateway_;
  GatewayOutput gateway_output_;
  Dispatcher dispatcher_;
  Responder responder_;
  replicator::NodeOutput output_;
  DispatcherOutput dispatched_;

  bool is_paused_ = false;
  std::deque<std::function<void()>> waiting_;
  std::optional<core::Instant> turn_at_;
  std::optional<core::Instant> turned_at_;
  bool is_calling_store_ = false;
  core::Instant read_store_at_;
  uint64_t last_ticket_ = uint64_t{1} << 62;  // Above those of the gateway.
  std::map<replicator::Ticket, Direct> direct_;
  std::deque<Direct> before_barrier_;
  std::map<replicator::Ticket, std::function<void(quorum_queue::EntryRun)>> lookups_;
};

}  // namespace homeport::router
