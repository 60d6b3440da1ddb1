// Responder gives forwarded requests to the gateway of a shard's primary, and releases the
// gateway's responses once they are linearizable.
//
// A response that follows the commit of a new entry is released at once. Any other response waits
// for a read index round, which proves that this node was still the primary. A refusal may rest on
// rows of other shards, which this node only follows, so the request is run again after a barrier.
//
// Invariant: no response leaves that was computed in a term other than the current one.
//
// It does no I/O and reads no clock. Not thread safe. See docs/internals/nodes.md.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "replicator/node/node.h"
#include "router/gateway/gateway.h"
#include "router/nodes/dispatcher.h"
#include "router/nodes/node_messages.h"

namespace homeport::router {

class Responder {
 public:
  // `node`, `gateway` and `output` must outlive the responder. The gateway writes to `output`.
  Responder(NodeNumber self, uint16_t shards, replicator::Node* node, Gateway* gateway,
            GatewayOutput* output);

  // Drops the request unless this node serves its shard in its term. Its sender then sends it
  // again.
  void Serve(core::Instant now, NodeMessage request);
  void ServeLocal(core::Instant now, DispatcherOutput::Local request);
  // Moves the responses to forwarded requests out of the gateway's output, and appends those that
  // may leave to `responses`. It may call the gateway, so check the output for new work afterwards.
  void Turn(core::Instant now, std::vector<NodeMessage>* responses);

  std::optional<core::Instant> NextDeadline() const;

 private:
  using Key = std::pair<uint64_t, uint64_t>;  // The peer, with its entry node, and the number.
  struct Served {
    NodeMessage request;
    bool has_passed_barrier = false;
  };
  template <class Item>
  struct Held {
    replicator::Round round;
    core::Instant deadline;
    Item item;
  };

  NodeMessage Unconfirmed(const NodeMessage& request, const char* why);
  bool IsCurrent(const NodeMessage& message) const;
  void Run(core::Instant now, Served served);
  void TakeReplies(core::Instant now, std::vector<NodeMessage>* responses);
  void PassBarrier(core::Instant now, std::vector<NodeMessage>* responses);

  const NodeNumber self_;
  replicator::Node* const node_;
  Gateway* const gateway_;
  GatewayOutput* const output_;
  boost::unordered_flat_map<Key, Served> served_;           // In the gateway.
  std::vector<std::deque<Held<NodeMessage>>> unconfirmed_;  // Responses, by shard.
  std::deque<Held<NodeMessage>> before_barrier_;            // Requests to run again.
  std::deque<Held<DispatcherOutput::Local>> local_;
};

}  // namespace homeport::router
