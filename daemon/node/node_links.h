// NodeLinks connects a node to the other nodes of its region.
//
// Requests go out on the caller's thread, and their responses come back on the same connections.
// Heartbeats have connections and a thread of their own. That thread repeats the last heartbeat
// while the event loop is busy, so a slow turn causes no promotion, and marks it as stuck after two
// seconds.
//
// Not thread safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "core/io/wakeup.h"
#include "core/net/zmtp_dealers.h"
#include "replicator/node/heartbeat.h"
#include "router/nodes/node_messages.h"

namespace homeport::router {

class NodeLinks {
 public:
  NodeLinks(const NodeHeaders& headers, NodeNumber self);
  ~NodeLinks();
  NodeLinks(const NodeLinks&) = delete;
  NodeLinks& operator=(const NodeLinks&) = delete;

  // Connects to the record's nodes, and disconnects from any others.
  void SetNodes(const replicator::RegionRecord& record);
  // The node is alive, so a connection to it that is down is tried again without the usual
  // back-off.
  void Heard(core::Instant now, NodeNumber node);
  void Beat(replicator::Heartbeat beat);

  // Returns 0 while there is no connection, and otherwise a number that differs for each one.
  uint64_t ConnectionTo(NodeNumber node) const { return sockets_.ConnectionOf(node.value()); }
  void Send(NodeMessage request);
  std::optional<NodeMessage> Receive();
  // Returns the nodes whose connection has closed since the last call.
  std::vector<NodeNumber> TakeLost();
  void Flush(core::Instant now) { sockets_.Flush(now); }
  core::Instant NextDeadline() const { return sockets_.NextDeadline(); }
  core::Pollable* pollable() { return sockets_.pollable(); }

 private:
  using Endpoints = std::map<NodeNumber, std::string>;
  struct Peer {
    uint64_t connection = 0;  // As of the last TakeLost.
    core::Instant retry_at;
  };
  void SendHeartbeats();

  const NodeHeaders headers_;
  const NodeNumber self_;
  core::ZmtpDealers sockets_;
  std::map<NodeNumber, Peer> peers_;

  core::Wakeup wakeup_;
  std::atomic<bool> stop_ = false;
  std::mutex mutex_;
  Endpoints endpoints_;                        // Only the caller's thread writes it.
  std::optional<replicator::Heartbeat> next_;  // The heartbeat that the thread has not taken yet.
  std::set<NodeNumber> to_retry_;
  std::thread thread_;
};

}  // namespace homeport::router
