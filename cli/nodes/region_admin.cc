#include "cli/nodes/region_admin.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

#include "cli/common/journal.h"
#include "core/io/clock.h"
#include "replicator/node/election.h"

namespace homeport::cli {

using replicator::NodeNumber;
using replicator::RegionRecord;
using router::RegionReport;

namespace {

constexpr std::chrono::seconds kCallTimeout{5};
constexpr std::chrono::milliseconds kLookEvery{50};

bool Serves(const NodeReport& node, const RegionReport& report) {
  return StateOf(node, report.blocked_zone) == "ready";
}

// Returns why the report does not show the record's orders carried out, or an empty string.
std::string WhyNotFollowed(const RegionReport& report, const RegionRecord& record) {
  if (report.blocked_zone != record.blocked_zone) return "the nodes have not seen the change";
  size_t led = 0;
  for (const NodeReport& node : report.nodes) {
    const replicator::NodeEntry* entry = record.Find(NodeNumber(node.number));
    if (entry == nullptr || entry->is_removed || entry->is_drained != node.is_drained) {
      return "the nodes have not seen the change";
    }
    if (!record.IsInService(*entry) && !node.primary_of.empty()) {
      return fmt::format("node {} is still the primary of some shards", node.number);
    }
    led += node.primary_of.size();
  }
  return led == report.shards.size() ? "" : "some shards have no primary in service";
}

}  // namespace

Target SplitTarget(const std::string& text) {
  const size_t slash = text.find('/');
  return {text.substr(0, slash), slash == std::string::npos ? "" : text.substr(slash + 1)};
}

Result<const core::RegionConfig*> RegionWithNodes(const ClusterConfig& config,
                                                  const std::string& name) {
  RETURN_IF_ERROR(CheckRegion(config, name));
  const core::RegionConfig* region = config.FindRegion(name);
  if (!region->nodes.empty()) return region;
  return Status::BadRequest(fmt::format(
      "region {} is one daemon: {} has no [[region.node]] for it. docs/operate/zones.md says "
      "how to convert it",
      name, config.file));
}

Status CheckZone(const core::RegionConfig& region, const std::string& zone) {
  std::set<std::string> zones;
  for (const core::NodeConfig& node : region.nodes) zones.insert(node.zone);
  for (const core::ReplicaConfig& replica : region.replicas) zones.insert(replica.zone);
  if (zones.contains(zone)) return {};
  if (zone.empty()) {
    return Status::BadRequest(
        fmt::format("expected REGION/ZONE, as in {}/{}", region.name, *zones.begin()));
  }
  return Status::BadRequest(fmt::format("region {} has no zone {}; it has {}", region.name,
                                        Printable(zone), fmt::join(zones, ", ")));
}

std::string WhyUnbalanced(const RegionReport& report, core::Placement placement) {
  RegionRecord record;
  for (const NodeReport& node : report.nodes) {
    record.nodes.push_back({NodeNumber(node.number), node.zone, node.gateway});
    record.nodes.back().copy = replicator::CopyId(node.is_listed ? 1 : 0);
  }
  for (const RegionReport::Shard& shard : report.shards) {
    for (const NodeNumber number : replicator::PreferenceOf(record, placement, shard.shard)) {
      const auto node = std::ranges::find(report.nodes, number.value(), &NodeReport::number);
      if (std::ranges::count(node->primary_of, shard.shard.value()) > 0) break;
      if (!Serves(*node, report)) continue;
      return fmt::format("shard {} has not moved to node {}", shard.shard.value(), node->number);
    }
  }
  return "";
}

Status CheckTwoCopiesRemain(const RegionRecord& record, const RegionReport& report,
                            NodeNumber leaving) {
  const auto is_listed = [&](NodeNumber number) {
    const replicator::NodeEntry* entry = record.Find(number);
    return entry != nullptr && entry->is_listed();
  };
  const auto remains = [&](const NodeReport& node) {
    return node.number != leaving.value() && node.is_caught_up &&
           is_listed(NodeNumber(node.number));
  };
  if (!is_listed(leaving) || std::ranges::count_if(report.nodes, remains) >= 2) return {};
  return Status::Refused(fmt::format(
      "without node {0}, fewer than two nodes of {1} would have a caught-up copy of the rows, and "
      "one lost disk could force a failover. Start or add another node and wait until `homeport "
      "node list {1}` shows it ready, or accept that risk with --allow-one-copy",
      leaving.value(), report.region));
}

Result<std::unique_ptr<RegionAdmin>> RegionAdmin::Open(const Globals& globals,
                                                       const std::string& region) {
  ASSIGN_OR_RETURN(const ClusterConfig config, LoadCluster(globals));
  RETURN_IF_ERROR(RegionWithNodes(config, region).status());
  Globals via = globals;
  if (via.via.empty()) via.via = region;
  std::unique_ptr<RegionAdmin> admin(new RegionAdmin());
  ASSIGN_OR_RETURN(admin->connection_, ConnectCluster(via, kCallTimeout));
  ASSIGN_OR_RETURN(admin->region_, RegionWithNodes(admin->config(), region));
  RETURN_IF_ERROR(
      CheckAuthority(admin->client(), "a change of the nodes of " + region, core::Role::kOperator));
  ASSIGN_OR_RETURN(admin->store_, router::RecordStore::Open(admin->context_, admin->config(),
                                                            admin->region(), kCallTimeout));
  return admin;
}

Result<RegionReport> RegionAdmin::Await(core::Duration wait, const Awaited& awaited) const {
  const core::Instant end = core::SteadyNow() + wait;
  while (true) {
    Result<RegionReport> report = Report();
    const std::string why = report.ok() ? awaited(*report) : report.status().message();
    if (why.empty()) return report;
    if (core::SteadyNow() > end) {
      return Status::Unavailable(
          fmt::format("the change is recorded, but after {} s {}",
                      std::chrono::duration_cast<std::chrono::seconds>(wait).count(), why));
    }
    std::this_thread::sleep_for(kLookEvery);
  }
}

Result<RegionReport> RegionAdmin::ChangeAndAwait(const router::RecordStore::Edit& edit,
                                                 core::Duration wait) const {
  ASSIGN_OR_RETURN(const RegionRecord record, store_->Change(edit));
  return Await(wait, [&](const RegionReport& report) { return WhyNotFollowed(report, record); });
}

Status RegionAdmin::CheckOthersServe(const std::string& zone) const {
  const auto why_not = [&](const RegionReport& report) {
    const bool has_other = std::ranges::any_of(report.nodes, [&](const NodeReport& node) {
      return node.zone != zone && Serves(node, report);
    });
    return std::string(has_other ? "" : "none");
  };
  if (Await(std::chrono::seconds(1), why_not).ok()) return {};
  RETURN_IF_ERROR(Report().status());
  return Status::Refused(fmt::format(
      "no node outside zone {} is up, caught up and in service, so none could take over. Start, "
      "undrain or unblock another node first; `homeport node list {}` shows them",
      zone, region_->name));
}

Result<RegionReport> RegionAdmin::SetBlocked(const std::string& zone, bool is_blocked,
                                             core::Duration wait) const {
  if (is_blocked) RETURN_IF_ERROR(CheckOthersServe(zone));
  return ChangeAndAwait(
      [&](RegionRecord record) {
        return replicator::WithZoneBlocked(std::move(record), zone, is_blocked);
      },
      wait);
}

void RegionAdmin::WriteJournal(const std::string& kind, const std::string& what,
                               const Status& outcome) const {
  if (!outcome.ok() && !core::IsNotNow(outcome.code())) return;  // Nothing has changed.
  Journal(&client(), kind, what, region_->incarnation)
      .End(outcome.ok() ? core::JournalState::kDone : core::JournalState::kFailed, {},
           outcome.ok() ? std::vector<std::string>() : std::vector{outcome.message()});
}

void RegionAdmin::PrintNodes(Format format, const RegionReport& report) const {
  if (format == Format::kJson) {
    return PrintJson(
        {{"region", region_->name},
         {"blocked_zone", report.blocked_zone.empty() ? Json(nullptr) : Json(report.blocked_zone)},
         {"nodes", NodesAsJson(*region_, report)}});
  }
  Table table = NewNodeTable();
  AddNodeRows(*region_, report, &table);
  table.Print();
}

}  // namespace homeport::cli
