// The messages that the nodes of a region send to each other's gateway ports.
//
// A message has two frames: a header, and the bytes of a client's request, a response
// or a heartbeat. The header carries a seal made from the cluster's secret and the region's
// incarnation, so a client cannot pose as a node. See docs/reference/formats.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/bytes.h"
#include "core/config/config.h"
#include "core/messaging/values/snapshot.h"
#include "replicator/node/region_record.h"
#include "router/wire/wire.h"

namespace homeport::router {

using replicator::NodeNumber;

struct NodeMessage {
  enum class Kind : uint8_t { kHeartbeat = 1, kRequest = 2, kResponse = 3 };
  Kind kind = Kind::kHeartbeat;
  NodeNumber node;  // The receiver of a message that goes out, and the sender of one that came in.
  // These identify a request at the node that its client is connected to.
  ClientPeer peer = {};
  uint64_t number = 0;
  // A request is for the primary of this shard in this term. Any other receiver drops it.
  core::ShardId shard = {};
  core::WriterEpoch term = {};
  core::SharedBytes body = {};
  core::CallerPtr caller = {};  // Of a request, if the region has TLS or tokens.
};

class NodeHeaders {
 public:
  NodeHeaders(const core::ClusterConfig& config, core::Incarnation region);

  // Returns the header of a message from node `self`.
  std::string Encode(const NodeMessage& message, NodeNumber self) const;
  // Returns the message without its body, or nullopt if the header is not from this region's nodes.
  std::optional<NodeMessage> Decode(std::string_view header) const;

 private:
  const uint64_t seal_;
  std::vector<uint64_t> other_seals_;  // Those of the accepted secrets.
  const uint16_t shards_;
};

}  // namespace homeport::router
