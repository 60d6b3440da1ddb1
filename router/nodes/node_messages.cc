#include "router/nodes/node_messages.h"

#include <algorithm>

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

uint64_t NodeSealOf(const std::string& secret, core::Incarnation region) {
  return core::SnapshotKey::FromSecret(secret).Seal("node of " + std::to_string(region.value()));
}

}  // namespace

NodeHeaders::NodeHeaders(const core::ClusterConfig& config, core::Incarnation region)
    : seal_(NodeSealOf(config.secret, region)), shards_(config.shards) {
  for (const std::string& secret : config.security.accepted_secrets) {
    other_seals_.push_back(NodeSealOf(secret, region));
  }
}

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
  if (message.kind == NodeMessage::Kind::kRequest && message.caller != nullptr) {
    header += core::FormatCaller(*message.caller);
  }
  return header;
}

std::optional<NodeMessage> NodeHeaders::Decode(std::string_view header) const {
  if (header.size() < kHeaderBytes || !header.starts_with(kTag)) return std::nullopt;
  header.remove_prefix(kTag.size());
  const uint64_t kind = Take(1, &header);
  const uint64_t node = Take(1, &header);
  const uint64_t shard = Take(2, &header);
  const uint64_t seal = Take(8, &header);
  if ((seal != seal_ && std::ranges::count(other_seals_, seal) == 0) || kind == 0 ||
      kind > static_cast<uint8_t>(NodeMessage::Kind::kResponse) || node == 0 ||
      node > core::kNodeNumberMax || shard >= shards_) {
    return std::nullopt;
  }
  NodeMessage message{static_cast<NodeMessage::Kind>(kind), NodeNumber(static_cast<uint8_t>(node))};
  message.shard = core::ShardId(static_cast<uint16_t>(shard));
  message.peer = ClientPeer(Take(8, &header));
  message.number = Take(8, &header);
  message.term = core::WriterEpoch(Take(8, &header));
  if (header.empty()) return message;
  std::optional<core::Caller> caller = core::ParseCaller(header);
  if (!caller || message.kind != NodeMessage::Kind::kRequest) return std::nullopt;
  message.caller = std::make_shared<const core::Caller>(std::move(*caller));
  return message;
}

}  // namespace homeport::router
