// What a World looks at by itself: what is trimmed, and what its regions could still give one
// another.
#include <algorithm>

#include <fmt/format.h>

#include "core/format.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {

void World::CheckTrim(size_t at, const FullableStore& store, StreamId stream, Seq through) {
  Seq& checked = trim_checked_[{at, stream}];
  if (through <= checked) return;
  checked = through;
  for (size_t other = 0; other < nodes_.size(); ++other) {
    if (given_up_.contains(other) || !nodes_[other].counts || IsDead(other)) continue;
    if (IsDead(at) && !Knows(at, other)) continue;  // nobody asks the dead for it
    const Seq applied = nodes_[other].driver != nullptr
                            ? nodes_[other].driver->FlushedOf(stream)
                            : core::AppliedSeq(*nodes_[other].store.Flushed(), stream);
    if (applied < through) {
      violations_.push_back(fmt::format("region {} trims {} to {}, region {} has only {} on disk",
                                        at, stream, through, other, applied));
    }
  }
  const auto flushed = store.Flushed();
  const core::StoreView& durable = *flushed;
  for (const auto& [place, address] : intents_[stream]) {
    if (place.seq > through) break;
    if (given_up_.contains(address.region.value() - 1u)) continue;
    const core::Cursor cursor = core::ReadCursor(durable, address.region, stream, address.shard);
    if (place <= cursor) continue;
    // Its heir finds it as a row.
    const auto key =
        core::RolePendingKey(address.shard, address.region, stream, place.seq, place.index);
    if (takeovers_.IsDead(address.region) && durable.Get(key).has_value()) continue;
    violations_.push_back(fmt::format(
        "region {} trims {} to {}, and does not know that shard {} of region {} consumed {}", at,
        stream, through, address.shard, address.region, place.seq));
    return;
  }
}

uint64_t World::EntriesInRelay(size_t region) const {
  uint64_t entries = 0;
  for (const auto& [stream, runs] : nodes_[region].relay) {
    for (const auto& [first, run] : runs) entries += run.count();
  }
  return entries;
}

uint64_t World::EntriesInLog(size_t region) const {
  uint64_t most = 0;
  for (const auto& replica : nodes_[region].replicas) most = std::max(most, replica->entries());
  return most;
}

std::string World::MissingIntents(size_t region, size_t to) const {
  const Node& node = nodes_[region];
  for (const auto& [stream, intents] : intents_) {
    Seq trimmed(0);
    for (const StreamLag& lag : node.region->Status().streams) {
      if (lag.stream == stream) trimmed = lag.trimmed;
    }
    for (const auto& [place, address] : intents) {
      if (address.region != incarnation(to) || place.seq > trimmed) continue;
      if (place <= core::ReadCursor(rows(region), address.region, stream, address.shard)) continue;
      const auto key = core::KeptKey(address.region, stream, place.seq, place.index);
      if (core::ReadLive(rows(region), key).has_value()) continue;
      return fmt::format("intent {} of entry {} of {}", place.index, place.seq, stream);
    }
  }
  return "";
}

std::string World::MissingInRelay(size_t region) const {
  const Node& node = nodes_[region];
  for (const StreamLag& lag : node.region->Status().streams) {
    if (lag.stream.incarnation() == incarnation(region)) continue;
    Seq everywhere = lag.applied;
    for (size_t other = 0; other < nodes_.size(); ++other) {
      if (other == region || !nodes_[other].counts) continue;
      const auto durable = nodes_[other].store.Flushed();
      everywhere = std::min(everywhere, core::AppliedSeq(*durable, lag.stream));
    }
    for (Seq seq = everywhere + 1; seq <= lag.applied; ++seq) {
      if (LoadFrom(node, {lag.stream, seq}).empty()) {
        return fmt::format("entry {} of {}", seq, lag.stream);
      }
    }
  }
  return "";
}

std::string World::LogText(size_t region) const {
  std::string text;
  for (size_t r = 0; r < nodes_[region].replicas.size(); ++r) {
    for (const auto& stream : nodes_[region].replicas[r]->Status().streams) {
      text +=
          fmt::format("replica {}, {}: {} entries to {}, committed {}, trimmed {}\n", r,
                      stream.stream, stream.entries, stream.last, stream.committed, stream.trimmed);
    }
  }
  return text;
}

}  // namespace homeport::replicator
