#include "daemon/coordination/region_coordination.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "coordination/backends/blocking.h"
#include "coordination/backends/etcd_json.h"
#include "coordination/registry/registry.h"
#include "coordination/registry/takeover_registry.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "daemon/coordination/region_ids.h"
#include "daemon/coordination/region_takeovers.h"

namespace homeport::router {

using coordination::NewToken;
using core::IdRange;
using core::Status;

namespace {

// A start takes one per shard and one; while it runs, a change of its groups takes as many again.
uint64_t NeededFor(const core::ClusterConfig& config) {
  return 4 * (uint64_t{config.shards} + 1);
}

// A lease is as good as the store that keeps it.
void WarnOfFaults(coordination::BlockingStore& store, core::Duration wait) {
  const auto status = store.AskFor<coordination::StoreStatus>(coordination::AskStatus{}, wait);
  if (!status.ok()) return;
  for (const coordination::Member& member : status->members) {
    const std::string faults = coordination::KnownFaults(member.version);
    if (faults.empty()) continue;
    core::LogWarn("coordination_known_faults", {{"member", member.endpoint}, {"why", faults}});
  }
}

// Whether it may start from what was reserved for it before.
Status GoOnWithout(const core::ClusterConfig& config, const core::RegionConfig& region,
                   const quorum_queue::LocalGrantStore& grants, const Status& why) {
  const uint64_t through = grants.reserved_through();
  const uint64_t left = through == 0 ? 0 : through - std::min(through, grants.counter());
  if (through != 0 && left < NeededFor(config)) {
    return Status::Unavailable(
        fmt::format("region {} has {} writer epochs left, and the coordination store grants no "
                    "more ({}); repair the coordination store first",
                    region.name, left, why.message()));
  }
  // What the store refuses does not pass by itself.
  const bool is_away = core::IsNotNow(why.code());
  const auto tell = is_away ? core::LogWarn : core::LogError;
  tell(is_away ? "coordination_away" : "coordination_refused",
       {{"region", region.name},
        {"why", why.ToString()},
        {"reserved_epochs_left", std::to_string(left)}});
  return {};
}

// While a takeover is under way what the dead wrote is being counted. Who starts then waits until
// it is known whether it is dead.
Status CheckNotTakenOver(coordination::BlockingStore& store, const core::ClusterConfig& config,
                         const core::RegionConfig& region, core::Duration wait,
                         bool must_know = false) {
  const auto rows = store.AskFor<coordination::Rows>(
      coordination::Get{std::string(coordination::kTakeoversKey)}, wait);
  if (!rows.ok() && must_know) return rows.status();
  if (!rows.ok() || rows->rows.empty()) return {};
  const auto view =
      coordination::ReadTakeoverView({{rows->rows[0].key, rows->rows[0]}}, IncarnationsOf(config));
  if (must_know && view.ok() && view->record.state.committed.IsDead(region.incarnation)) {
    return Status::Unavailable(fmt::format("region {} has just been failed over", region.name));
  }
  if (!view.ok() || !view->record.state.attempt) return {};
  if (!view->record.state.attempt->Kills(region.incarnation)) return {};
  return Status::Unavailable(fmt::format("region {} can start only if this failover is aborted: {}",
                                         region.name, view->DescribeAttempt()));
}

IdRange FirstIds(coordination::BlockingStore& store, const core::ClusterConfig& config,
                 const core::RegionConfig& region, core::Duration wait) {
  coordination::ReserveIds reserve(region.incarnation, config.shards, 0, kFirstIds, NewToken());
  const Status reserved = store.Run(reserve, wait);
  if (reserved.ok()) return {reserve.first(), reserve.last()};
  core::LogWarn("ids_not_reserved", {{"region", region.name}, {"why", reserved.ToString()}});
  return {};
}

// `must_not_serve` is set if the registry's records refuse the incarnation.
Status Register(coordination::BlockingStore& store, const core::RegionConfig& region,
                bool* must_not_serve) {
  coordination::RegisterIncarnation join(
      {region.incarnation, region.name, coordination::IncarnationState::kLive, core::WallNow()},
      NewToken());
  Status joined = store.Run(join, kCoordinationWait);
  *must_not_serve = join.must_not_serve();
  return joined;
}

}  // namespace

core::Result<IdRange> JoinCoordinationAsNode(core::Context& context,
                                             const core::ClusterConfig& config,
                                             const core::RegionConfig& region) {
  if (config.coordination.kind == core::CoordinationKind::kNone) return IdRange();
  ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context, config));
  coordination::BlockingStore store(std::move(client));
  bool must_not_serve = false;
  const Status joined = Register(store, region, &must_not_serve);
  if (must_not_serve) return joined;
  if (!joined.ok()) {
    core::LogWarn("coordination_away", {{"region", region.name}, {"why", joined.ToString()}});
    return IdRange();
  }
  RETURN_IF_ERROR(CheckNotTakenOver(store, config, region, kCoordinationWait));
  return FirstIds(store, config, region, kCoordinationWait);
}

core::Result<core::TakeoverState> ReadFailovers(core::Context& context,
                                                const core::ClusterConfig& config) {
  if (config.coordination.kind == core::CoordinationKind::kNone) return core::TakeoverState();
  ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context, config));
  coordination::BlockingStore store(std::move(client));
  const coordination::Get get{std::string(coordination::kTakeoversKey)};
  ASSIGN_OR_RETURN(const auto found, store.AskFor<coordination::Rows>(get, kCoordinationWait));
  if (found.rows.empty()) return core::TakeoverState();
  ASSIGN_OR_RETURN(auto record, coordination::DecodeTakeoverRecord(found.rows[0].value));
  return std::move(record.state);
}

core::Result<EpochBlock> ReserveEpochBlock(core::Context& context,
                                           const core::ClusterConfig& config,
                                           const core::RegionConfig& region, uint64_t above,
                                           bool is_for_tail) {
  ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context, config));
  coordination::BlockingStore store(std::move(client));
  const auto check = [&]() -> Status {
    if (is_for_tail) return {};
    bool must_not_serve = false;
    RETURN_IF_ERROR(Register(store, region, &must_not_serve));
    return CheckNotTakenOver(store, config, region, kCoordinationWait, true);
  };
  RETURN_IF_ERROR(check());
  coordination::ReserveEpochs reserve(region.incarnation, above, NewToken());
  RETURN_IF_ERROR(store.Run(reserve, kCoordinationWait));
  // A failover that begins after this second check closes the streams with a still higher epoch.
  RETURN_IF_ERROR(check());
  core::LogInfo("epochs_reserved", {{"region", region.name},
                                    {"first", std::to_string(reserve.first())},
                                    {"last", std::to_string(reserve.last())}});
  return EpochBlock{reserve.first(), reserve.last()};
}

core::Result<IdRange> JoinCoordination(core::Context& context, const core::ClusterConfig& config,
                                       const core::RegionConfig& region,
                                       quorum_queue::LocalGrantStore* grants, core::Duration wait) {
  if (config.coordination.kind == core::CoordinationKind::kNone) return IdRange();
  ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context, config));
  coordination::BlockingStore store(std::move(client));
  coordination::RegisterIncarnation join(
      {region.incarnation, region.name, coordination::IncarnationState::kLive, core::WallNow()},
      NewToken());
  // Also a block that was reserved for this file is given up: the file may be an old copy.
  const uint64_t above = std::max(grants->counter(), grants->reserved_through());
  coordination::ReserveEpochs reserve(region.incarnation, above, NewToken());
  const core::Instant end = core::SteadyNow() + wait;
  Status joined = store.Run(join, wait);
  if (joined.ok()) joined = store.Run(reserve, end - core::SteadyNow());
  // Only what the registry's own records say keeps a region from starting. A store that is full, an
  // endpoint that is none, or a record that nobody can read, is a store that is away.
  if (join.must_not_serve()) return joined;
  if (joined.ok()) RETURN_IF_ERROR(CheckNotTakenOver(store, config, region, wait));
  if (!joined.ok()) {
    RETURN_IF_ERROR(GoOnWithout(config, region, *grants, joined));
    core::LogWarn("ids_not_reserved", {{"region", region.name}, {"why", joined.ToString()}});
    return IdRange();
  }
  if (config.coordination.fence == core::Fence::kLease &&
      config.coordination.kind == core::CoordinationKind::kEtcd) {
    WarnOfFaults(store, wait);
  }
  core::LogInfo("epochs_reserved", {{"region", region.name},
                                    {"first", std::to_string(reserve.first())},
                                    {"last", std::to_string(reserve.last())}});
  RETURN_IF_ERROR(grants->Reserve(reserve.first(), reserve.last()));
  // With time of its own: the store has just answered.
  return FirstIds(store, config, region, wait);
}

}  // namespace homeport::router
