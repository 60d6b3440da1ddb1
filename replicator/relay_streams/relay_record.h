// The records of a relay stream and their encoding. See docs/internals/nodes.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/messaging/failover/takeover_attempt.h"
#include "core/status.h"
#include "replicator/region.h"

namespace homeport::replicator {

inline constexpr uint16_t kRelayShardBit = 0x8000;

// Returns the stream that holds the foreign entries of one shard.
constexpr StreamId RelayStreamOf(Incarnation region, ShardId shard) {
  return {region, ShardId(shard.value() | kRelayShardBit)};
}
constexpr bool IsRelayStream(StreamId stream) {
  return (stream.shard().value() & kRelayShardBit) != 0;
}
// Returns the shard that a stream or a relay stream belongs to.
constexpr ShardId ShardOfStream(StreamId stream) {
  return ShardId(stream.shard().value() & (kRelayShardBit - 1));
}

// A state of the global coordination store's failover record. All states that the record goes
// through are ordered, so a node can tell an old view from a new one, wherever it got them.
struct FailoverView {
  core::TakeoverState state;
  uint64_t last_attempt = 0;  // The id of the current attempt, or else of the last one.

  bool IsNewerThan(const FailoverView& other) const;
  // Returns the current attempt if `region` takes part in it, and null otherwise.
  const core::TakeoverAttempt* AttemptFor(Incarnation region) const;
};

// std::monostate is the empty entry with which a writer opens the stream. After a FailoverView, the
// stream holds entries of the regions that the view gives up only as far as their cuts.
using RelayRecord = std::variant<std::monostate, Relayed, FailoverView>;

std::string EncodeRelayRecord(const Relayed& relayed);
std::string EncodeRelayRecord(const FailoverView& view);
// Fails if the bytes are damaged or of a later version.
core::Result<RelayRecord> DecodeRelayRecord(std::string_view bytes);

// How far a relay stream holds each foreign stream, once `record` is included.
struct RelayPoint {
  Seq record;
  std::vector<RelayEnd> ends;

  // Returns an end at seq 0 if the relay stream has held nothing of `stream`.
  RelayEnd EndOf(StreamId stream) const;
};

struct RelayIndexRow {
  std::vector<RelayPoint> points;
  FailoverView view;
};
std::string EncodeRelayIndexRow(const std::vector<RelayPoint>& points, const FailoverView& view);
core::Result<RelayIndexRow> DecodeRelayIndexRow(std::string_view bytes);

}  // namespace homeport::replicator
