#include "cli/failover/tail.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "cli/common/http_get.h"
#include "cli/failover/dead_region.h"
#include "core/io/clock.h"
#include "daemon/tail/tail_host.h"

namespace homeport::cli {
namespace {

using coordination::TakeoverView;
using core::RegionConfig;

constexpr std::chrono::milliseconds kLookEvery{200};
constexpr std::chrono::seconds kReplicasTimeout{2};

bool IsGivenOut(const RegionConfig& former) {
  return std::ranges::any_of(former.HttpAddresses(), [](const std::string& address) {
    const auto answer = HttpGet(address, "/readyz", kReplicasTimeout);
    return answer.ok() && answer->body.find(router::kTailIsGivenOut) != std::string::npos;
  });
}

// Returns how much of the tail the successor region has reconciled.
Result<Tail> LookAtTail(FailoverCluster& cluster, const core::Takeovers& takeovers,
                        const RegionConfig& former, const std::string& successor) {
  Tail tail;
  const bool is_given_out = IsGivenOut(former);  // first: then its replicas have all
  ASSIGN_OR_RETURN(const DeadRegion dead,
                   AskItsReplicas(cluster.context(), former, kReplicasTimeout));
  if (!dead.recoverable) {
    tail.waits_for =
        fmt::format("{} of {} replicas of {} are up, and 2 of 3 in each replica group are needed",
                    dead.replicas_up, dead.replicas, former.name);
    return tail;
  }
  if (dead.unclosed) {
    tail.waits_for = former.name + " is closing its streams";
    return tail;
  }
  for (const auto& [stream, trimmed] : dead.trimmed) {
    if (is_given_out || trimmed <= takeovers.CutOf(stream).value()) continue;
    tail.waits_for =
        fmt::format("the daemon of {} must rebuild the trimmed part of its tail from its row store",
                    former.name);
    return tail;
  }
  ASSIGN_OR_RETURN(const router::RegionReport report, cluster.client().ReportOf(successor));
  for (const auto& [stream, committed] : dead.committed) {
    const uint64_t cut = takeovers.CutOf(stream).value();
    uint64_t read = cut;
    for (const auto& one : report.tails) {
      if (one.stream == stream) read = std::max(read, one.reconciled);
    }
    tail.entries += committed - std::min(cut, committed);
    tail.left += committed - std::min(read, committed);
  }
  if (tail.left > 0) {
    tail.waits_for = fmt::format("{} has reconciled {} of {} entries that only {} had", successor,
                                 tail.entries - tail.left, tail.entries, former.name);
  }
  return tail;
}

}  // namespace

Result<Tail> AwaitTail(FailoverCluster& cluster, const RegionConfig& former, int wait_s) {
  const core::Instant end = core::SteadyNow() + std::chrono::seconds(wait_s);
  std::string told;
  while (true) {
    ASSIGN_OR_RETURN(const TakeoverView view, cluster.View());
    const core::Takeovers& takeovers = view.record.state.committed;
    const RegionConfig* successor =
        cluster.config().FindRegion(takeovers.HeirOf(former.incarnation));
    if (successor == nullptr)
      return Status::Unavailable("the region's successor is not in the configuration");
    ASSIGN_OR_RETURN(Tail tail, LookAtTail(cluster, takeovers, former, successor->name));
    if (tail.waits_for.empty() || core::SteadyNow() > end) return tail;
    if (tail.waits_for != told) Say(tail.waits_for);
    told = tail.waits_for;
    std::this_thread::sleep_for(kLookEvery);
  }
}

}  // namespace homeport::cli
