#include "router/nodes/node_messages.h"

#include "core/messaging/values/snapshot.h"

namespace homeport::router {
namespace {

constexpr std::string_view kTag = "nod1";  // The last character is the format's version.
constexpr size_t kHeaderBytes = 40;

void Put(uint64_t value, size_t bytes, std::string* to) {
  for (size_t i = 0; i < bytes; ++i) to->push_back(static_cast<char>(value >> 8 * i));
}

uint64_t Take(size_t bytes, std::string_view* from) {
  uint64_t value = 0;
  for (size_t i = 0; i < bytes; ++i) value |= uint64_t{static_cast<uint8_t>((*from)[i])} << 8 * i;
  from->remove_prefix(bytes);
  return value;
}

}  // namespace

NodeHeaders::NodeHeaders(const core::ClusterConfig& config, core::Incarnation region)
    : seal_(core::SnapshotKey::FromSecret(config.secret)
                .Seal("node of " + std::to_string(region.value()))),
      shards_(config.shards) {}

std::string NodeHeaders::Encode(const NodeMessage& message, NodeNumber self) const {
  std::string header;
  header.reserve(kHeaderBytes);
  header = kTag;
  Put(static_cast<uint8_t>(message.kind), 1, &header);
  Put(self.value(), 1, &header);
  Put(message.shard.value(), 2, &header);
  for (const uint64_t field : {seal_, message.peer.value(), message.number, message.term.value()}) {
    Put(field, 8, &header);
  }
  return header;
}

std::optional<NodeMessage> NodeHeaders::Decode(std::string_view header) const {
  if (header.size() != kHeaderBytes || !header.starts_with(kTag)) return std::nullopt;
  header.remove_prefix(kTag.size());
  const uint64_t kind = Take(1, &header);
  const uint64_t node = Take(1, &header);
  const uint64_t shard = Take(2, &header);
  if (Take(8, &header) != seal_ || kind == 0 ||
      kind > static_cast<uint8_t>(NodeMessage::Kind::kResponse) || node == 0 ||
      node > core::kNodeNumberMax || shard >= shards_) {
    return std::nullopt;
  }
  NodeMessage message{static_cast<NodeMessage::Kind>(kind), NodeNumber(static_cast<uint8_t>(node))};
  message.shard = core::ShardId(static_cast<uint16_t>(shard));
  message.peer = ClientPeer(Take(8, &header));
  message.number = Take(8, &header);
  message.term = core::WriterEpoch(Take(8, &header));
  return message;
}

}  // namespace homeport::router
