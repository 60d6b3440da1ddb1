// NodeChoice decides to which node of a region a caller sends its requests.
//
// The caller stays with one node while it responds. After sending something, it pings that node
// whenever it has been silent for a moment. If the node's connection closes, a ping goes
// unanswered, or the node asks to be avoided, the caller pings all other nodes and moves to the
// first that responds. It keeps probing node 0, which it prefers, and returns when that has
// recovered.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "core/time.h"

namespace homeport::router {

class NodeChoice {
 public:
  static constexpr core::Duration kPingAfter = std::chrono::milliseconds(200);
  static constexpr core::Duration kPongWithin = std::chrono::milliseconds(300);
  // A node is watched closely for this long after a request.
  static constexpr core::Duration kWatchFor = std::chrono::seconds(3);
  // A busy caller pings this often, because only the response to a ping says "avoid".
  static constexpr core::Duration kAskEvery = std::chrono::milliseconds(500);
  static constexpr core::Duration kIdlePingEvery = std::chrono::seconds(5);

  // Adds a node, whose index is the number of nodes so far.
  void Add() { nodes_.emplace_back(); }
  void SetConnected(core::Instant now, size_t node, bool is_connected);
  void Sent(core::Instant now);
  // The current node has sent something other than the response to a ping.
  void Heard(core::Instant now);
  void Pong(core::Instant now, size_t node, bool avoid);
  // Returns the nodes to ping now. The caller connects to those that it has no socket for.
  std::vector<size_t> Turn(core::Instant now);
  core::Instant NextDeadline() const;

  size_t current() const { return current_; }
  bool is_connected() const { return nodes_[current_].is_connected; }
  // Returns whether requests in flight may be lost, because the caller has a new node or
  // connection.
  bool TakeRerouted() { return std::exchange(is_rerouted_, false); }

 private:
  struct Node {
    bool is_connected = false;
    core::Instant ping_at;  // The earliest time for the next ping.
  };
  bool IsFailing(core::Instant now) const;
  core::Instant NextPingOfCurrent() const;

  std::vector<Node> nodes_;
  size_t current_ = 0;
  bool is_rerouted_ = false;
  bool is_searching_ = false;
  bool is_avoided_ = false;
  std::optional<core::Instant> sent_at_;
  std::optional<core::Instant> connect_by_;  // For the first connection.
  bool was_connected_ = false;
  core::Instant heard_at_;  // Or when the caller began to wait, if that is later.
  core::Instant ponged_at_;
  std::optional<core::Instant> unanswered_since_;  // Of a ping to the current node.
};

}  // namespace homeport::router
