#include "cli/failover/failover_plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/common/output.h"

namespace homeport::cli {
namespace {

using core::StreamId;
using router::RegionReport;

// What the live regions know of one stream, put together.
ShardPlan PlanOf(const FailoverFacts& facts, const DeadRegion& dead, StreamId stream,
                 double* silent_s) {
  ShardPlan plan;
  plan.stream = stream;
  plan.name = fmt::format("{}/{}", dead.name, stream.shard().value());
  int64_t written_at = 0, heard_at = 0;
  for (const RegionReport& report : facts.live) {
    for (const RegionReport::Stream& one : report.streams) {
      if (one.stream != stream) continue;
      if (report.region == facts.heir) plan.heir = one.applied;
      if (plan.highest_at.empty() || one.applied > plan.highest) {
        plan.highest = one.applied;
        plan.highest_at = report.region;
        written_at = one.applied_written_at_ms;
      }
      plan.committed = std::max({plan.committed, one.committed, one.applied});
      if (one.heard_ms_ago < 0) continue;
      heard_at = std::max(heard_at, facts.now_ms - one.heard_ms_ago);
      const double silent = static_cast<double>(one.heard_ms_ago) / 1000;
      *silent_s = *silent_s < 0 ? silent : std::min(*silent_s, silent);
    }
  }
  if (const auto held = dead.committed.find(stream); held != dead.committed.end()) {
    plan.committed = std::max(plan.committed, held->second);
  }
  if (plan.missing() > 0 && written_at > 0) {
    plan.seconds = static_cast<double>(std::max<int64_t>(0, heard_at - written_at)) / 1000;
  }
  if (const auto users = facts.users.find(stream.shard()); users != facts.users.end()) {
    plan.users = users->second.size();
  }
  return plan;
}

void Remark(const FailoverFacts& facts, const DeadRegion& dead, std::vector<std::string>* remarks) {
  if (dead.answers && dead.needs_bootstrap) {
    remarks->push_back(
        fmt::format("{0} RESPONDS but needs a bootstrap, which a drain cannot fix: fail it over, "
                    "then run `homeport region rejoin {0}`",
                    dead.name));
  } else if (dead.answers) {
    remarks->push_back(
        fmt::format("{0} RESPONDS{1}: if it is healthy, `homeport region drain {0} --to {2}` moves "
                    "its users and loses nothing",
                    dead.name, dead.accepts_writes ? " and accepts writes" : "", facts.heir));
  }
  if (dead.holds_lease) {
    remarks->push_back(fmt::format(
        "{} holds its lease, so the failover waits until the lease expires", dead.name));
  }
  if (dead.recoverable) {
    remarks->push_back(
        fmt::format("{} of {} replicas of {} are up: `apply` first recovers all their entries and "
                    "fences the old writer",
                    dead.replicas_up, dead.replicas, dead.name));
  } else if (dead.replicas_up > 0) {
    remarks->push_back(
        fmt::format("{} of {} replicas of {} are up, too few to recover the entries that only they "
                    "have or to fence the old writer: start more of them first if you can",
                    dead.replicas_up, dead.replicas, dead.name));
  } else {
    remarks->push_back(fmt::format(
        "no replica of {0} responds: it is not known what {0} committed after it was last heard "
        "from, and if it is only partitioned, it keeps writing until it learns of the failover",
        dead.name));
  }
}

// "alice, bob and 17 more"
std::string SomeOf(const std::vector<std::string>& users) {
  constexpr size_t kShown = 20;
  std::string some;
  for (size_t i = 0; i < std::min(users.size(), kShown); ++i) {
    some += (i == 0 ? "" : ", ") + Printable(users[i]);
  }
  if (users.size() <= kShown) return some;
  return fmt::format("{} and {} more; --output json names them all", some,
                     FormatCount(users.size() - kShown));
}

}  // namespace

FailoverPlan MakeFailoverPlan(const FailoverFacts& facts) {
  FailoverPlan plan;
  plan.drains_first = true;
  for (const DeadRegion& dead : facts.dead) {
    std::vector<StreamId> streams;
    for (const RegionReport& report : facts.live) {
      for (const RegionReport::Stream& one : report.streams) {
        if (one.stream.incarnation() == dead.incarnation) streams.push_back(one.stream);
      }
    }
    std::sort(streams.begin(), streams.end());
    streams.erase(std::unique(streams.begin(), streams.end()), streams.end());
    for (const StreamId stream : streams) {
      const ShardPlan& shard =
          plan.shards.emplace_back(PlanOf(facts, dead, stream, &plan.silent_s));
      plan.missing += shard.missing();
      plan.seconds = std::max(plan.seconds, shard.seconds);
    }
    plan.drains_first = plan.drains_first && dead.recoverable;
    Remark(facts, dead, &plan.remarks);
  }
  // The users of a shard are those of all the dead: once each.
  for (const auto& [shard, users] : facts.users) {
    const bool misses = std::any_of(plan.shards.begin(), plan.shards.end(), [&](const auto& one) {
      return one.stream.shard() == shard && one.missing() > 0;
    });
    if (misses) plan.users.insert(plan.users.end(), users.begin(), users.end());
  }
  std::sort(plan.users.begin(), plan.users.end());
  return plan;
}

core::Json ToJson(const FailoverFacts& facts, const FailoverPlan& plan) {
  Json json = {{"heir", facts.heir},
               {"dead", Json::array()},
               {"shards", Json::array()},
               {"missing", plan.missing},
               {"missing_seconds", plan.seconds},
               {"missing_users", plan.users.size()},
               {"may_miss", Json::array()},
               {"silent_s", plan.silent_s < 0 ? Json(nullptr) : Json(plan.silent_s)},
               {"drains_first", plan.drains_first},
               {"remarks", plan.remarks}};
  for (const std::string& user : plan.users) json["may_miss"].push_back(Printable(user));
  for (const DeadRegion& dead : facts.dead) {
    json["dead"].push_back({{"region", dead.name},
                            {"answers", dead.answers},
                            {"accepts_writes", dead.accepts_writes},
                            {"holds_lease", dead.holds_lease},
                            {"replicas", dead.replicas},
                            {"replicas_up", dead.replicas_up},
                            {"recoverable", dead.recoverable}});
  }
  for (const ShardPlan& shard : plan.shards) {
    json["shards"].push_back({{"stream", shard.name},
                              {"heir_applied", shard.heir},
                              {"highest_applied", shard.highest},
                              {"highest_at", shard.highest_at},
                              {"committed", shard.committed},
                              {"missing", shard.missing()},
                              {"users", shard.users}});
  }
  return json;
}

void Print(const FailoverFacts& facts, const FailoverPlan& plan) {
  Table table({"STREAM", "AT " + facts.heir, "HIGHEST", "AT", "COMMITTED", "MISSING", "USERS"});
  for (const ShardPlan& shard : plan.shards) {
    table.Add({shard.name, FormatCount(shard.heir), FormatCount(shard.highest), shard.highest_at,
               FormatCount(shard.committed), FormatCount(shard.missing()),
               FormatCount(shard.users)});
  }
  table.Print();
  PrintLine(plan.missing == 0 ? "no entry is known to be missing"
                              : fmt::format("{} entries are known to be missing, covering up to "
                                            "{:.1f} s; they may affect {} users",
                                            FormatCount(plan.missing), plan.seconds,
                                            FormatCount(plan.users.size())));
  if (!plan.users.empty()) PrintLine("  " + SomeOf(plan.users));
  if (plan.silent_s >= 0) PrintLine(fmt::format("last heard from {:.1f} s ago", plan.silent_s));
  for (const std::string& remark : plan.remarks) PrintLine("  " + remark);
}

}  // namespace homeport::cli
