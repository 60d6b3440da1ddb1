// RegionRecord is the one row that a region with nodes keeps in its regional store.
//
// Every change is a compare-and-set of the whole row and raises `version`. Nodes also pass the
// record on in their heartbeats, so they agree on it while the store is down. The functions here
// are the allowed changes. They do no I/O. See docs/internals/nodes.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.h"
#include "core/status.h"
#include "quorum_queue/protocol/grants.h"
#include "quorum_queue/repair/disk_life.h"

namespace homeport::replicator {

// From 1 to core::kNodeNumberMax. 0 means none.
using NodeNumber = core::StrongInt<struct NodeNumberTag, uint8_t>;
// Identifies one node directory's copy of the rows. A rebuilt node draws a new one. 0 means none.
using CopyId = core::StrongInt<struct CopyIdTag, uint64_t>;

struct NodeEntry {
  NodeNumber number;
  std::string zone;
  std::string gateway;
  std::string api = {};
  std::string http = {};
  CopyId copy = {};  // The listed copy. The streams are not trimmed beyond what it has flushed.
  bool is_drained = false;
  bool is_removed = false;

  bool is_listed() const { return copy != CopyId(); }
  bool operator==(const NodeEntry&) const = default;
};

struct RegionRecord {
  uint64_t version = 0;
  quorum_queue::GrantRecord grants;
  // The counter at the keeper's last change. A writer with an older grant must take a new one.
  uint64_t regrant_above = 0;
  core::WriterEpoch keeper;  // The term of the leader whose keeper may change the record.
  std::vector<quorum_queue::DiskLife> lives;
  std::vector<NodeEntry> nodes;  // Ascending by number.
  std::string blocked_zone;      // Empty if no zone is blocked.
  // Rises with every change after which primaries should move to their preferred nodes at once.
  uint64_t placement_changes = 0;
  std::string over;      // Why the region must never serve again. Empty while it may.
  NodeNumber tail_host;  // The node that serves the tail of a region that is over.

  // Returns null if the record has no such node.
  const NodeEntry* Find(NodeNumber number) const;
  // Whether operators want the node to be a primary and to get clients.
  bool IsInService(const NodeEntry& node) const {
    return !node.is_drained && !node.is_removed && node.zone != blocked_zone;
  }
  bool operator==(const RegionRecord&) const = default;
};

std::string EncodeRegionRecord(const RegionRecord& record);
// Returns kCorrupt if the bytes are damaged or of a later format.
core::Result<RegionRecord> DecodeRegionRecord(std::string_view bytes);

constexpr uint64_t CounterOf(core::WriterEpoch epoch) {
  return epoch.value() >> quorum_queue::kEpochRandomBits;
}

// Each of these returns the changed record, or kRefused or kBadRequest with what to do instead.
//
// Adds a node without a copy, or updates its zone and addresses. It also undoes a removal.
core::Result<RegionRecord> WithNode(RegionRecord record, const NodeEntry& node);
// Lists `node.copy` in place of the node's previous copy. Refused if the node was removed.
core::Result<RegionRecord> WithCopy(RegionRecord record, const NodeEntry& node);
// Stops keeping entries for a copy. Refused unless two other copies are listed.
core::Result<RegionRecord> WithoutCopy(RegionRecord record, CopyId copy);
// `caught_up` are the nodes that are known to be up and caught up.
core::Result<RegionRecord> WithoutNode(RegionRecord record, NodeNumber number,
                                       const std::vector<NodeNumber>& caught_up);
core::Result<RegionRecord> WithDrained(RegionRecord record, NodeNumber number, bool is_drained);
core::Result<RegionRecord> WithZoneBlocked(RegionRecord record, const std::string& zone,
                                           bool is_blocked);
// Takes a grant whose counter is above that of `seen`. Returns kUnavailable if that would leave the
// block of epochs that is reserved for the region.
core::Result<RegionRecord> WithGrantAbove(RegionRecord record, core::WriterEpoch seen);
// Hands the keeper's role to the leader of `term`. Returns kFenced if a later leader has it.
core::Result<RegionRecord> WithKeeper(RegionRecord record, core::WriterEpoch term);

}  // namespace homeport::replicator
