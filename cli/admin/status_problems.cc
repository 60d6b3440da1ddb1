#include "cli/admin/status_problems.h"

#include <fmt/format.h>

#include <chrono>
#include <map>
#include <utility>

#include "core/os/http.h"

namespace homeport::cli {
namespace {

using router::RegionReport;

constexpr double kLagSecondsMax = 30;            // The same as the alert RegionBehind.
constexpr uint64_t kNodeLagEntriesMax = 10'000;  // The same as the alert NodeBehind.
constexpr int64_t kSilenceMsMax = 30'000;
constexpr std::chrono::seconds kAskWithin{5};

// Collects the problems of one region.
class RegionProblems {
 public:
  RegionProblems(const ClusterConfig& config, const core::RegionConfig& region,
                 std::vector<ClusterProblem>* out)
      : config_(config), region_(region), name_(region.name), out_(out) {}

  void AddAll(const RegionProbe& probe) {
    if (probe.report) {
      AddReported(*probe.report);
      AddNodes(*probe.report);
      AddAway(*probe.report);
      AddMissingEntries(*probe.report);
    } else {
      Add(CauseOfSilence(probe.readiness), fmt::format("{} is down: {}", name_, probe.why_not));
    }
    for (size_t i = 0; i < probe.replicas.size(); ++i) {
      const ReplicaProbe& replica = probe.replicas[i];
      if (replica.is_full) {
        Add("replica_full", fmt::format("{} replica {} refuses entries: its disk is full", name_,
                                        region_.NumberOfReplica(i)));
      }
      if (replica.up || !replica.is_in_use) continue;
      Add("replica_down", fmt::format("{} replica {} is down: {}", name_,
                                      region_.NumberOfReplica(i), replica.why_not));
    }
  }

 private:
  static std::string CauseOfSilence(std::string_view readiness) {
    if (!readiness.starts_with(core::kNoWritesPrefix)) return "region_down";
    readiness.remove_prefix(core::kNoWritesPrefix.size());
    return std::string(readiness.substr(0, readiness.find(':')));
  }

  void Add(std::string cause, std::string detail) {
    out_->push_back({name_, std::move(cause), std::move(detail)});
  }

  void AddReported(const RegionReport& report) {
    for (const RegionReport::Problem& problem : report.problems) {
      Add(problem.cause, fmt::format("{} ({}): {}", name_, problem.cause, problem.detail));
    }
    // Release 9b9a805 reports no problems.
    if (report.problems.empty() && !report.writes_refused.empty()) {
      Add("lease_lost", report.writes_refused);
    }
    for (const RegionReport::Shard& shard : report.shards) {
      if (shard.ready) continue;
      Add("not_ready",
          fmt::format("{} shard {} is not ready: {}", name_, shard.shard.value(), shard.why_not));
    }
  }

  void AddNodes(const RegionReport& report) {
    for (const RegionReport::Node& node : report.nodes) {
      const std::string which = fmt::format("{} node {} in zone {}", name_, node.number, node.zone);
      if (!node.is_up) {
        Add("node_down",
            which + (node.is_listed ? " is down" : " is down, or still copying its rows"));
      } else if (!node.is_caught_up && node.lag_entries > kNodeLagEntriesMax) {
        Add("node_behind", fmt::format("{} is {} entries behind", which, node.lag_entries));
      }
    }
    if (report.blocked_zone.empty()) return;
    Add("zone_blocked",
        fmt::format("{0} zone {1} is blocked; to unblock it, run `homeport zone unblock {0}/{1}`",
                    name_, report.blocked_zone));
  }

  void AddAway(const RegionReport& report) {
    struct Away {
      std::string shards;
      bool needs_bootstrap = false;
    };
    std::map<std::string, Away> regions;
    for (const RegionReport::Away& one : report.away) {
      Away& away = regions[NameOf(config_, one.region)];
      away.shards +=
          fmt::format("{}{}", away.shards.empty() ? "" : ",", one.stream.shard().value());
      away.needs_bootstrap = away.needs_bootstrap || one.needs_bootstrap;
    }
    for (const auto& [other, away] : regions) {
      if (away.needs_bootstrap) {
        out_->push_back({other, "needs_bootstrap",
                         fmt::format("{} NEEDS BOOTSTRAP: it was away past the retention limit, "
                                     "and {} has trimmed entries that it lacks (shards {})",
                                     other, name_, away.shards)});
      } else {
        out_->push_back({other, "past_retention",
                         fmt::format("{} is away past the retention limit: {} no longer keeps "
                                     "entries for it (shards {}); bring it back soon",
                                     other, name_, away.shards)});
      }
    }
  }

  void AddMissingEntries(const RegionReport& report) {
    for (const RegionReport::Stream& stream : report.streams) {
      const std::string home = NameOf(config_, stream.stream.incarnation());
      const uint16_t shard = stream.stream.shard().value();
      if (stream.begins_at > 0) {
        Add("needs_bootstrap",
            fmt::format(
                "{} NEEDS BOOTSTRAP: it has {} shard {} up to entry {}, and {} keeps it from {} on",
                name_, home, shard, stream.applied, home, stream.begins_at));
      }
      if (stream.held_nowhere > 0) {
        Add("entry_lost", fmt::format("{} finds entry {} of {} shard {} on NO REPLICA of {}", name_,
                                      stream.held_nowhere, home, shard, home));
      }
    }
  }

  const ClusterConfig& config_;
  const core::RegionConfig& region_;
  const std::string& name_;
  std::vector<ClusterProblem>* out_;
};

void AddRegionalStoreProblems(const ClusterConfig& config, const core::RegionConfig& region,
                              std::vector<ClusterProblem>* problems) {
  const auto status = ProbeStore(config, region.store);
  if (!status.ok()) return;  // The region's own report names this problem.
  for (const coordination::Member& member : status->members) {
    if (member.up) continue;
    problems->push_back({region.name, "regional_store",
                         fmt::format("member {} of the regional store of {} is down",
                                     member.endpoint, region.name)});
  }
}

void AddCoordinationProblems(const ClusterConfig& config, std::vector<ClusterProblem>* problems) {
  if (config.coordination.kind == core::CoordinationKind::kNone) return;
  const auto status = ProbeStore(config, config.coordination);
  if (status.status().code() == core::Code::kRefused) return;  // The operator has only a token.
  if (!status.ok()) {
    problems->push_back(
        {"", "coordination_down", "the coordination store is down: " + status.status().message()});
    return;
  }
  for (const coordination::Member& member : status->members) {
    if (member.up) continue;
    problems->push_back(
        {"", "coordination_down",
         fmt::format("the coordination store's member {} is down", member.endpoint)});
  }
}

}  // namespace

std::vector<ClusterProblem> ProblemsOf(const ClusterConfig& config,
                                       const std::vector<RegionProbe>& probes) {
  std::vector<ClusterProblem> problems;
  const core::Takeovers takeovers = TakeoversOf(probes);
  for (size_t i = 0; i < probes.size(); ++i) {
    if (takeovers.IsDead(config.regions[i].incarnation)) continue;
    RegionProblems(config, config.regions[i], &problems).AddAll(probes[i]);
  }
  for (const Lag& lag : LagsOf(config, probes)) {
    // The newest applied entry may be old only because the stream was idle.
    const bool is_cut_off = lag.heard_ms_ago > kSilenceMsMax;
    const bool is_behind = lag.seconds > kLagSecondsMax && lag.entries > config.shards;
    if (!is_cut_off && !is_behind) continue;
    problems.push_back(
        {lag.at, "lag",
         is_cut_off ? fmt::format("{} has not heard from {} for {} s", lag.at, lag.of,
                                  lag.heard_ms_ago / 1000)
                    : fmt::format("{} is {:.0f} s behind {}", lag.at, lag.seconds, lag.of)});
  }
  return problems;
}

std::vector<ClusterProblem> AskForMoreProblems(const Globals& globals, const ClusterConfig& config,
                                               const std::vector<RegionProbe>& probes) {
  std::vector<ClusterProblem> problems;
  AddCoordinationProblems(config, &problems);
  const core::Takeovers takeovers = TakeoversOf(probes);
  for (const core::RegionConfig& region : config.regions) {
    if (region.nodes.empty() || takeovers.IsDead(region.incarnation)) continue;
    AddRegionalStoreProblems(config, region, &problems);
  }
  if (takeovers.count() == 0) return problems;  // Only a failover creates conflicts.
  const auto connection = ConnectCluster(globals, kAskWithin);
  for (size_t i = 0; i < probes.size() && connection.ok(); ++i) {
    if (!probes[i].report || takeovers.IsDead(config.regions[i].incarnation)) continue;
    const auto conflicts = connection->client->ConflictsOf(config.regions[i].name);
    if (!conflicts.ok()) continue;
    if (!conflicts->empty()) {
      problems.push_back(
          {"", "conflicts",
           fmt::format("{} conflicts from a failover are unresolved; see `homeport conflict list`",
                       conflicts->size())});
    }
    break;  // Every region holds the same list.
  }
  return problems;
}

}  // namespace homeport::cli
