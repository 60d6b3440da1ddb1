#include "cli/failover/failover_facts.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <utility>

#include "cli/common/region_orders.h"
#include "cli/failover/dead_region.h"
#include "core/messaging/model/operations.h"
#include "daemon/coordination/region_takeovers.h"

namespace homeport::cli {

using coordination::TakeoverView;
using router::RegionReport;

namespace {

// Other causes may stop a region's writes too, but only a lost lease keeps them stopped.
bool LacksLease(const router::RegionReport& report) {
  // Release 9b9a805 reports no problems, and refuses writes for no other reason.
  if (report.problems.empty()) return !report.writes_refused.empty();
  return std::ranges::any_of(report.problems,
                             [](const auto& problem) { return problem.cause == "lease_lost"; });
}

bool IsUnreachable(const core::RegionConfig& region) {
  return NobodyListens(region.gateway) &&
         std::ranges::all_of(region.nodes, NobodyListens, &core::NodeConfig::gateway);
}

// A dead region takes all of it. Not less: replicas that are far away, or lost a packet, would
// count as dead, and what only they have would not be brought over.
constexpr std::chrono::seconds kRegionTimeout{2};
constexpr std::chrono::seconds kStoreTimeout{5};

}  // namespace

bool FailoverSides::IsDead(const std::string& region) const {
  return std::any_of(dead.begin(), dead.end(),
                     [&](const core::RegionConfig* one) { return one->name == region; });
}

Result<std::unique_ptr<FailoverCluster>> FailoverCluster::Connect(const Globals& globals,
                                                                  const std::string& heir) {
  std::unique_ptr<FailoverCluster> cluster(new FailoverCluster());
  ASSIGN_OR_RETURN(const ClusterConfig config, LoadCluster(globals));
  if (config.coordination.kind == core::CoordinationKind::kNone) {
    return Status::BadRequest(
        "this cluster has no coordination store, and a failover needs one "
        "(docs/internals/coordination.md)");
  }
  Globals via = globals;
  if (via.via.empty()) via.via = heir;
  ASSIGN_OR_RETURN(cluster->connection_, ConnectCluster(via, kRegionTimeout));
  ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(cluster->context_, config));
  cluster->store_ = std::make_unique<coordination::BlockingStore>(std::move(client));
  return cluster;
}

Result<TakeoverView> FailoverCluster::View() {
  coordination::RowMap rows;
  for (bool more = true; more;) {
    const std::string after = rows.empty() ? "" : rows.rbegin()->first;
    ASSIGN_OR_RETURN(const coordination::Rows page,
                     store_->Read(coordination::List{"", after}, kStoreTimeout));
    for (const coordination::Row& row : page.rows) rows[row.key] = row;
    more = page.more && !page.rows.empty();
  }
  rows_ = std::move(rows);
  return coordination::ReadTakeoverView(rows_, router::IncarnationsOf(config()));
}

Result<std::vector<RegionReport>> FailoverCluster::LiveReports(const FailoverSides& sides) {
  ASSIGN_OR_RETURN(const TakeoverView view, View());
  std::vector<RegionReport> live;
  for (const core::RegionConfig& region : config().regions) {
    const auto known = view.incarnations.find(region.incarnation);
    const bool lives = known->second.state == coordination::IncarnationState::kLive;
    if (!lives || sides.IsDead(region.name)) continue;
    auto report = client().ReportOf(region.name);
    if (!report.ok()) {
      return Status::Unavailable(
          fmt::format("{0} does not respond, and every surviving region must take part in a "
                      "failover: repair it, or fail it over too with --also-dead {0} ({1})",
                      region.name, report.status().message()));
    }
    live.push_back(std::move(report).value());
  }
  return live;
}

Status FailoverCluster::CheckSides(const FailoverSides& sides, const TakeoverView& view,
                                   const std::vector<RegionReport>& live) {
  if (view.record.state.attempt) {
    return Status::Refused("a failover is already in progress: " + view.DescribeAttempt() +
                           "; see `homeport region failover status`");
  }
  std::vector<const core::RegionConfig*> all = sides.dead;
  all.push_back(sides.heir);
  for (const core::RegionConfig* region : all) {
    const coordination::IncarnationRecord& known = view.incarnations.at(region->incarnation);
    if (known.state == coordination::IncarnationState::kLive) continue;
    return Status::Refused(fmt::format("{} has been {} since {}", region->name,
                                       coordination::StateName(known.state),
                                       FormatTime(known.since.count())));
  }
  std::vector<core::RegionState> orders;
  for (const RegionReport& report : live) {
    for (const core::RegionState& state : report.states) core::MergeState(state, &orders);
  }
  for (const core::RegionOrder order : {core::RegionOrder::kDrain, core::RegionOrder::kBlock}) {
    const core::RegionState* state = core::FindState(orders, sides.heir->incarnation, order);
    if (state == nullptr || !state->on) continue;
    return Status::Refused(DescribeOrder(config(), *state) + "; choose another successor region");
  }
  return {};
}

Result<FailoverFacts> FailoverCluster::Gather(const FailoverSides& sides) {
  ASSIGN_OR_RETURN(const TakeoverView view, View());
  RETURN_IF_ERROR(CheckSides(sides, view, {}));
  FailoverFacts facts;
  facts.heir = sides.heir->name;
  ASSIGN_OR_RETURN(facts.live, LiveReports(sides));
  RETURN_IF_ERROR(CheckSides(sides, view, facts.live));
  facts.now_ms = NowMs();
  for (const core::RegionConfig* region : sides.dead) {
    auto replicas = std::async(std::launch::async, [this, region] {
      return AskItsReplicas(context_, *region, kRegionTimeout);
    });
    const Result<RegionReport> report =
        IsUnreachable(*region) ? Status::Unavailable("nothing is listening at that address")
                               : client().ReportOf(region->name);
    ASSIGN_OR_RETURN(DeadRegion dead, replicas.get());
    dead.holds_lease = rows_.contains(coordination::LeaseKey(region->incarnation));
    dead.answers = report.ok();
    dead.accepts_writes = report.ok() && report->ready && !LacksLease(*report);
    dead.needs_bootstrap =
        report.ok() && std::any_of(report->streams.begin(), report->streams.end(),
                                   [](const auto& stream) { return stream.begins_at > 0; });
    facts.dead.push_back(std::move(dead));
  }
  ASSIGN_OR_RETURN(const auto users, client().List(core::AccountKind::kUser, facts.heir));
  for (const router::AccountView& user : users) {
    if (!sides.IsDead(user.home_region)) continue;
    facts.users[core::ShardOf(user.uin, config().shards)].push_back(user.name);
  }
  return facts;
}

}  // namespace homeport::cli
