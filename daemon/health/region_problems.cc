#include "daemon/health/region_problems.h"

#include <algorithm>
#include <map>

namespace homeport::router {
namespace {

std::string_view NameOfStall(replicator::WriteStall::Cause cause) {
  switch (cause) {
    case replicator::WriteStall::Cause::kNoQuorum:
      return "no_quorum";
    case replicator::WriteStall::Cause::kReplicasFull:
      return "replicas_full";
    case replicator::WriteStall::Cause::kStoreFailing:
      break;
  }
  return "store_failing";
}

}  // namespace

std::vector<RegionReport::Problem> ProblemsOf(const replicator::RegionStatus& status,
                                              const HostConditions& host) {
  std::map<std::string_view, std::string> details;  // The first one found for each cause.
  const auto store_fails = [&](const std::string& error) {
    if (!error.empty()) details.emplace("store_failing", "the row store refuses writes: " + error);
  };
  store_fails(host.store.message());
  for (const replicator::StreamLag& stream : status.streams) store_fails(stream.store_error);
  for (const replicator::ShardStatus& shard : status.shards) {
    if (shard.stall) details.emplace(NameOfStall(shard.stall->cause), shard.stall->detail);
  }
  if (host.relay_log_is_full) {
    details.emplace("relay_log_full",
                    "the relay log's disk is full, so writes of other regions are not applied");
  }
  if (!host.lease.ok()) details.emplace("lease_lost", host.lease.message());
  if (!status.clock_fault.empty()) details.emplace("clock", status.clock_fault);

  std::vector<RegionReport::Problem> problems;
  for (const std::string_view cause : kProblemCauses) {
    const auto found = details.find(cause);
    if (found == details.end()) continue;
    problems.push_back({std::string(cause), found->second, cause != "clock"});
  }
  return problems;
}

bool StopsWrites(const std::vector<RegionReport::Problem>& problems) {
  return std::ranges::any_of(problems, &RegionReport::Problem::stops_writes);
}

}  // namespace homeport::router
