// NodeLoop is a node without its I/O. It joins a Node, a Dispatcher and a Responder to the Gateway
// and the Janitor of RegionLoop. Both daemon/node and the simulator run it.
//
//   client --> Dispatcher --(the shard's primary)--> Responder --> Gateway --> Node
//
// Invariant: the response to a forwarded request leaves only while this node serves the request's
// shard in the request's term.
//
// Not thread safe. See docs/internals/nodes.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicator/node/node.h"
#include "router/nodes/dispatcher.h"
#include "router/nodes/region_loop.h"
#include "router/nodes/responder.h"

namespace homeport::router {

// What a NodeLoop needs from its process besides a LoopEnvironment.
class NodeEnvironment {
 public:
  virtual ~NodeEnvironment() = default;

  // Returns 0 without a connection to the node, and otherwise a number that differs for each one.
  virtual uint64_t ConnectionTo(NodeNumber peer) const = 0;
  // Returns the nodes whose connection has closed since the last call.
  virtual std::vector<NodeNumber> TakeLost() = 0;
  virtual void SendHeartbeat(replicator::Heartbeat beat) = 0;
  // Sends a request or a response to another node. It may be lost.
  virtual void SendToNode(NodeMessage message) = 0;
  // Sends the requests that SendToNode has buffered.
  virtual void FlushLinks(core::Instant) {}
  // Returns this node's identity, for the requests that it sends to the leader in its own name.
  virtual core::CallerPtr OwnCaller() const { return nullptr; }

  // Writes the regional record to the node's disk. Returns false if that fails.
  virtual bool SaveRecord(const replicator::RegionRecord& record) = 0;
  // Adapts the process and its connections to a new record.
  virtual void RecordChanged(const replicator::RegionRecord& /*before*/,
                             const replicator::RegionRecord& /*record*/) {}
  // Returns why the last call to the regional store failed, or ok.
  virtual core::Status CheckRegionalStore() const { return {}; }
};

struct NodeLoopOptions {
  GatewayOptions gateway;
  replicator::NodeOptions node;
  replicator::RegionRecord record;
  uint64_t random = 0;  // It must differ for each process.
};

class NodeLoop : public RegionLoop {
 public:
  // All three pointers must outlive the loop. Call FollowRecord before the first iteration.
  NodeLoop(const NodeLoopOptions& options, core::Store* rows, LoopEnvironment* environment,
           NodeEnvironment* node_environment);

  // ---- Events.

  // Refuses the waiting commands if the process has been paused. Call it first in each iteration.
  void NoticeStandstill();
  void Step(core::Instant now, replicator::RegionEvent event) final;
  void StepNode(core::Instant now, replicator::NodeEvent event);
  void ReceiveFromClient(core::Instant now, ClientPeer peer, core::SharedBytes bytes,
                         core::CallerPtr caller);
  void ReceiveRequest(core::Instant now, NodeMessage request);
  void ReceiveResponse(NodeMessage response);
  core::Instant NextDeadline() const final;

  // ---- The life of the process.

  // Saves the node's newest record if a restart would need it, and shows it to the environment.
  void FollowRecord();
  // Call this once a second. If the copy must be rebuilt, it first hands the shards over, and then
  // returns kResync.
  core::Status CheckCopy(core::Instant now);
  // Call this in each iteration after the process has been asked to stop. It hands the shards over,
  // and returns true when that has finished or timed out.
  bool MayEnd(core::Instant now);
  // Returns whether the rows may be copied for another node's new `copy`, or, if that is nullopt,
  // for a new region or a backup.
  bool MayLend(std::optional<replicator::CopyId> copy);
  // Returns a read index round that begins after this call.
  replicator::Round WantRound() { return node_.WantRound(); }

  // ---- State.

  const replicator::Node& node() const { return node_; }
  // The record as of the last FollowRecord.
  const replicator::RegionRecord& followed() const { return followed_; }
  // Whether any CheckCopy has found the node caught up.
  bool has_caught_up() const { return has_caught_up_; }
  bool is_ending() const { return leaves_by_.has_value(); }
  bool IsLeader() const final { return node_.PrimaryOf(core::ShardId(0)).node == number_; }

  // ---- RegionView. The Responder lets only the requests of this node's shards through.
  bool ready() const final { return node_.HasAllRows(); }
  replicator::RegionStatus Status() const final { return node_.Status(); }
  core::Status HasRoom() const final { return node_.AcceptsWrites(); }
  void AddNodes(HelloAnswer* hello) const final;
  void AddNodes(RegionReport* report) const final;

 protected:
  // Gives the result of a lookup in a relay stream to the gateway.
  virtual void TakeFound(core::Instant now, const replicator::RelayedFound& found);

  const core::ClusterConfig config_;
  const NodeNumber number_;
  replicator::Node node_;

 private:
  std::optional<core::Instant> MachineDeadline() const final { return node_.NextDeadline(); }
  void ReadRelay(core::Instant now, const GatewayOutput::RelayRead& wanted) final;
  void Route(core::Instant now) final;
  void Dispatch(core::Instant now);
  void Respond(NodeMessage response);
  void TakeOwnResponse(const DispatcherOutput::Response& response);
  bool IsCaughtUp() const;
  core::Status WhyNoPrimary(core::ShardId shard) const;

  NodeEnvironment* const node_environment_;
  const core::RegionConfig& self_;
  // The client under whose name this node's gateway writes the journal through the leader.
  const ClientPeer own_peer_;
  Dispatcher dispatcher_;
  Responder responder_;

  replicator::NodeOutput node_output_;
  DispatcherOutput dispatched_;
  std::vector<NodeMessage> responses_;
  replicator::RegionRecord followed_;
  bool is_record_saved_ = false;
  bool has_caught_up_ = false;
  bool has_handed_over_ = false;
  std::optional<core::Instant> awake_at_;
  std::optional<core::Instant> leaves_by_;
};

}  // namespace homeport::router
