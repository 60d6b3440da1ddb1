#include "replicator/node/region_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "core/config/config.h"
#include "replicator/node/node.capnp.h"

namespace homeport::replicator {

namespace qq = quorum_queue;
using core::Result;
using core::Status;

namespace {

void FillGroup(const qq::Group& group, wire::RecordGroup::Builder to) {
  to.setId(group.id.value());
  to.setDrainedAt(group.drained_at);
  auto disks = to.initDisks(3);
  auto endpoints = to.initEndpoints(3);
  for (unsigned slot = 0; slot < 3; ++slot) {
    disks.set(slot, group.disks[slot].value());
    endpoints.set(slot, group.endpoints[slot].c_str());
  }
}

Result<qq::Group> ReadGroup(wire::RecordGroup::Reader from) {
  if (from.getDisks().size() != 3 || from.getEndpoints().size() != 3 || from.getId() == 0 ||
      from.getId() > core::kGroupNumberMax) {
    return Status::Corrupt("it has a malformed replica group");
  }
  qq::Group group;
  group.id = qq::GroupId(from.getId());
  group.drained_at = from.getDrainedAt();
  group.state = group.drained_at == 0 ? qq::GroupState::kActive : qq::GroupState::kDraining;
  for (unsigned slot = 0; slot < 3; ++slot) {
    group.disks[slot] = core::DiskId(from.getDisks()[slot]);
    group.endpoints[slot] = core::View(from.getEndpoints()[slot]);
  }
  return group;
}

void FillLife(const qq::DiskLife& life, wire::RecordLife::Builder to) {
  to.setDisk(life.disk.value());
  to.setAdmittedNumber(life.admitted.number);
  to.setAdmittedRandom(life.admitted.random);
  to.setOfferedNumber(life.offered.number);
  to.setOfferedRandom(life.offered.random);
  to.setMark(life.mark.value());
}

void FillNode(const NodeEntry& node, wire::RecordNode::Builder to) {
  to.setNumber(node.number.value());
  to.setZone(node.zone.c_str());
  to.setGateway(node.gateway.c_str());
  to.setApi(node.api.c_str());
  to.setHttp(node.http.c_str());
  to.setCopy(node.copy.value());
  to.setIsDrained(node.is_drained);
  to.setIsRemoved(node.is_removed);
}

Status ReadRecord(wire::RegionRecord::Reader from, RegionRecord* record) {
  if (from.getFormat() != wire::NODE_VERSION) {
    return Status::Corrupt(fmt::format("it has format {}, and this program reads format {}",
                                       from.getFormat(), wire::NODE_VERSION));
  }
  record->version = from.getVersion();
  record->grants.incarnation = core::Incarnation(from.getIncarnation());
  record->grants.counter = from.getCounter();
  record->grants.reserved_through = from.getReservedThrough();
  record->grants.last_group = qq::GroupId(from.getLastGroup());
  if (from.getGroups().size() == 0 || from.getGroups().size() > core::kGroupsPerRegionMax) {
    return Status::Corrupt("it has no replica groups, or too many");
  }
  for (const auto group : from.getGroups()) {
    ASSIGN_OR_RETURN(record->grants.groups.emplace_back(), ReadGroup(group));
  }
  record->regrant_above = from.getRegrantAbove();
  record->keeper = core::WriterEpoch(from.getKeeper());
  for (const auto life : from.getLives()) {
    record->lives.push_back({core::DiskId(life.getDisk()),
                             {life.getAdmittedNumber(), life.getAdmittedRandom()},
                             {life.getOfferedNumber(), life.getOfferedRandom()},
                             qq::RecordNumber(life.getMark())});
  }
  for (const auto node : from.getNodes()) {
    const uint8_t before = record->nodes.empty() ? 0 : record->nodes.back().number.value();
    if (node.getNumber() <= before || node.getNumber() > core::kNodeNumberMax) {
      return Status::Corrupt("its node numbers are out of order or out of range");
    }
    record->nodes.push_back({NodeNumber(node.getNumber()), node.getZone(), node.getGateway(),
                             node.getApi(), node.getHttp(), CopyId(node.getCopy()),
                             node.getIsDrained(), node.getIsRemoved()});
  }
  record->blocked_zone = from.getBlockedZone();
  record->placement_changes = from.getPlacementChanges();
  record->over = from.getOver();
  record->tail_host = NodeNumber(from.getTailHost());
  return {};
}

Result<NodeEntry*> PresentNode(RegionRecord* record, NodeNumber number) {
  const auto node = std::ranges::find(record->nodes, number, &NodeEntry::number);
  if (node != record->nodes.end() && !node->is_removed) return &*node;
  return Status::BadRequest(fmt::format(
      "the region has no node {}; `homeport node list` shows its nodes", number.value()));
}

bool HasNodeInService(const RegionRecord& record) {
  return std::ranges::any_of(record.nodes, [&](const NodeEntry& node) {
    return node.is_listed() && record.IsInService(node);
  });
}

// A zone without a node could not be named to unblock it.
void UnblockEmptyZone(RegionRecord* record) {
  const bool is_zone_left = std::ranges::any_of(record->nodes, [&](const NodeEntry& node) {
    return !node.is_removed && node.zone == record->blocked_zone;
  });
  if (!is_zone_left) record->blocked_zone.clear();
}

}  // namespace

const NodeEntry* RegionRecord::Find(NodeNumber number) const {
  const auto node = std::ranges::find(nodes, number, &NodeEntry::number);
  return node != nodes.end() ? &*node : nullptr;
}

std::string EncodeRegionRecord(const RegionRecord& record) {
  return core::Encode<wire::RegionRecord>([&](wire::RegionRecord::Builder to) {
    to.setFormat(wire::NODE_VERSION);
    to.setVersion(record.version);
    to.setIncarnation(record.grants.incarnation.value());
    to.setCounter(record.grants.counter);
    to.setReservedThrough(record.grants.reserved_through);
    to.setLastGroup(record.grants.last_group.value());
    auto groups = to.initGroups(record.grants.groups.size());
    for (unsigned i = 0; i < groups.size(); ++i) FillGroup(record.grants.groups[i], groups[i]);
    to.setRegrantAbove(record.regrant_above);
    to.setKeeper(record.keeper.value());
    auto lives = to.initLives(record.lives.size());
    for (unsigned i = 0; i < lives.size(); ++i) FillLife(record.lives[i], lives[i]);
    auto nodes = to.initNodes(record.nodes.size());
    for (unsigned i = 0; i < nodes.size(); ++i) FillNode(record.nodes[i], nodes[i]);
    to.setBlockedZone(record.blocked_zone.c_str());
    to.setPlacementChanges(record.placement_changes);
    to.setOver(record.over.c_str());
    to.setTailHost(record.tail_host.value());
  });
}

Result<RegionRecord> DecodeRegionRecord(std::string_view bytes) {
  RegionRecord record;
  const Status read =
      core::Decode<wire::RegionRecord>(bytes, [&](auto root) { return ReadRecord(root, &record); });
  if (read.ok()) return record;
  return Status::Corrupt("the region's record cannot be read: " + read.message());
}

// ---- Changes.

Result<RegionRecord> WithNode(RegionRecord record, const NodeEntry& node) {
  for (const NodeEntry& other : record.nodes) {
    if (other.number == node.number || other.is_removed) continue;
    if (other.zone == node.zone) {
      return Status::Refused(fmt::format(
          "node {} is already in zone {}, and losing that zone would lose both copies. Choose "
          "another zone, or first run `homeport node remove` for node {}",
          other.number.value(), node.zone, other.number.value()));
    }
    if (other.gateway == node.gateway) {
      return Status::Refused(fmt::format("node {} already has the address {}. Choose another one",
                                         other.number.value(), node.gateway));
    }
  }
  auto entry = std::ranges::lower_bound(record.nodes, node.number, {}, &NodeEntry::number);
  if (entry == record.nodes.end() || entry->number != node.number) {
    entry = record.nodes.insert(entry, {node.number, {}, {}});
  }
  *entry = {node.number, node.zone,   node.gateway,     node.api,
            node.http,   entry->copy, entry->is_drained};
  UnblockEmptyZone(&record);
  return record;
}

Result<RegionRecord> WithCopy(RegionRecord record, const NodeEntry& node) {
  if (const NodeEntry* known = record.Find(node.number); known != nullptr && known->is_removed) {
    return Status::Refused(
        fmt::format("node {} was removed from the region. Run `homeport node add` to bring it back",
                    node.number.value()));
  }
  ASSIGN_OR_RETURN(record, WithNode(std::move(record), node));
  ASSIGN_OR_RETURN(NodeEntry* const entry, PresentNode(&record, node.number));
  if (std::exchange(entry->copy, node.copy) != node.copy) ++record.placement_changes;
  return record;
}

Result<RegionRecord> WithoutCopy(RegionRecord record, CopyId copy) {
  const auto node = std::ranges::find(record.nodes, copy, &NodeEntry::copy);
  if (node == record.nodes.end()) return record;
  node->copy = CopyId();
  if (std::ranges::count_if(record.nodes, &NodeEntry::is_listed) >= 2) return record;
  return Status::Refused("fewer than two copies of the rows would remain listed");
}

Result<RegionRecord> WithoutNode(RegionRecord record, NodeNumber number,
                                 const std::vector<NodeNumber>& caught_up) {
  ASSIGN_OR_RETURN(NodeEntry* const node, PresentNode(&record, number));
  node->is_removed = true;
  node->is_drained = false;
  node->copy = CopyId();
  const bool has_copy = std::ranges::any_of(record.nodes, [&](const NodeEntry& other) {
    return other.is_listed() && std::ranges::count(caught_up, other.number) > 0;
  });
  if (!has_copy) {
    return Status::Refused(fmt::format(
        "no node other than {} is up with a caught-up copy of the rows. Start or add another node, "
        "wait until `homeport node list` shows it caught up, and try again",
        number.value()));
  }
  UnblockEmptyZone(&record);
  const bool has_heir = std::ranges::any_of(record.nodes, [&](const NodeEntry& other) {
    return other.is_listed() && record.IsInService(other) &&
           std::ranges::count(caught_up, other.number) > 0;
  });
  if (has_heir) return record;
  return Status::Refused(
      fmt::format("node {} is the last caught-up one in service. First undo the drain of another "
                  "node, or unblock its zone",
                  number.value()));
}

Result<RegionRecord> WithDrained(RegionRecord record, NodeNumber number, bool is_drained) {
  ASSIGN_OR_RETURN(NodeEntry* const node, PresentNode(&record, number));
  if (std::exchange(node->is_drained, is_drained) == is_drained) return record;
  ++record.placement_changes;
  if (!is_drained || HasNodeInService(record)) return record;
  return Status::Refused(
      fmt::format("node {} is the last one in service. First undo the drain of another node, or "
                  "unblock its zone",
                  number.value()));
}

Result<RegionRecord> WithZoneBlocked(RegionRecord record, const std::string& zone,
                                     bool is_blocked) {
  const auto is_in_zone = [&](const NodeEntry& node) {
    return !node.is_removed && node.zone == zone;
  };
  if (std::ranges::none_of(record.nodes, is_in_zone)) {
    return Status::BadRequest(
        "the region has no node in that zone; `homeport node list` shows them");
  }
  if (is_blocked == (record.blocked_zone == zone)) return record;
  if (is_blocked && !record.blocked_zone.empty()) {
    return Status::Refused(fmt::format(
        "zone {} is blocked already, and a region can spare only one zone. Unblock it first",
        record.blocked_zone));
  }
  record.blocked_zone = is_blocked ? zone : "";
  ++record.placement_changes;
  if (!is_blocked || HasNodeInService(record)) return record;
  return Status::Refused(
      fmt::format("no node outside zone {} is in service. First add one, or undo its drain", zone));
}

Result<RegionRecord> WithGrantAbove(RegionRecord record, core::WriterEpoch seen) {
  qq::GrantRecord& grants = record.grants;
  grants.counter = std::max(grants.counter, CounterOf(seen));
  if (grants.reserved_through != 0 && grants.counter >= grants.reserved_through) {
    return Status::Unavailable("the region has no writer epochs left that are high enough");
  }
  grants = qq::NextGrant(std::move(grants));
  return record;
}

Result<RegionRecord> WithKeeper(RegionRecord record, core::WriterEpoch term) {
  if (record.keeper > term) return Status::Fenced("a later leader runs the region's keeper");
  record.keeper = term;
  return record;
}

}  // namespace homeport::replicator
