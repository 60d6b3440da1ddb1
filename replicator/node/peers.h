// Peers keeps the last heartbeat of each other node, and knows which of those nodes are alive.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/time.h"
#include "replicator/node/heartbeat.h"

namespace homeport::replicator {

class Peers {
 public:
  // A node counts as dead after it has been silent for `silence`.
  explicit Peers(core::Duration silence) : silence_(silence) {}

  // Ignores a heartbeat that a later one has overtaken.
  void Hear(Instant now, Heartbeat beat) {
    const auto [at, is_new] = peers_.try_emplace(beat.node);
    Peer& peer = at->second;
    if (!is_new && peer.beat.start == beat.start && beat.count < peer.beat.count) return;
    peer = {std::move(beat), now + silence_};
  }
  // The connection to the node has closed.
  void Lose(NodeNumber node) {
    if (const auto peer = peers_.find(node); peer != peers_.end()) peer->second.alive_until = {};
  }
  // This node stood still from `from` to `to`, so the silence of others in that time means nothing.
  void Excuse(Instant from, Instant to) {
    for (auto& [node, peer] : peers_) {
      if (peer.alive_until > from) peer.alive_until = std::max(peer.alive_until, to + silence_ / 2);
    }
  }

  // Returns the node's last heartbeat, however old, or null.
  const Heartbeat* Last(NodeNumber node) const {
    const auto peer = peers_.find(node);
    return peer != peers_.end() ? &peer->second.beat : nullptr;
  }
  // Returns the heartbeats of the nodes that are alive, ascending by node.
  std::vector<const Heartbeat*> Alive(Instant now) const {
    std::vector<const Heartbeat*> alive;
    for (const auto& [node, peer] : peers_) {
      if (now < peer.alive_until && !peer.beat.is_stuck) alive.push_back(&peer.beat);
    }
    return alive;
  }
  // Returns when the next node will count as dead, unless it is heard before.
  std::optional<Instant> NextExpiry(Instant now) const {
    std::optional<Instant> next;
    for (const auto& [node, peer] : peers_) {
      if (peer.alive_until > now) next = std::min(next.value_or(Instant::max()), peer.alive_until);
    }
    return next;
  }

 private:
  struct Peer {
    Heartbeat beat;
    Instant alive_until;
  };
  const core::Duration silence_;
  std::map<NodeNumber, Peer> peers_;
};

}  // namespace homeport::replicator
