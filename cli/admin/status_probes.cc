#include "cli/admin/status_probes.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <map>

#include "cli/common/http_get.h"
#include "cli/common/region_orders.h"
#include "coordination/backends/blocking.h"
#include "coordination/backends/open.h"

namespace homeport::cli {
namespace {

using router::RegionReport;

constexpr std::chrono::milliseconds kProbeTimeout{1000};
constexpr std::chrono::seconds kRegionTimeout{3};

ReplicaProbe Probe(const core::ReplicaConfig& replica) {
  const auto answer = HttpGet(replica.http, "/readyz", kProbeTimeout);
  if (!answer.ok()) return {false, answer.status().message()};
  if (answer->code == 200) return {true, "", answer->body.starts_with(kReadyButFull)};
  return {false, answer->body.substr(0, answer->body.find('\n'))};
}

// A daemon that must not serve opens no gateway, but says at /readyz why, and what to do.
// Its code does not tell: it is ready to give its tail out.
std::string ReadinessOf(const core::RegionConfig& region) {
  for (const std::string& address : region.HttpAddresses()) {
    const auto answer = HttpGet(address, "/readyz", kProbeTimeout);
    if (answer.ok() && answer->body != "ok\n")
      return answer->body.substr(0, answer->body.find('\n'));
  }
  return "";
}

// Returns the error with which the region's daemon last exited, if `homeport up` keeps its log on
// this machine and the daemon has not started since.
std::string LastErrorOf(const ClusterConfig& config, const core::RegionConfig& region) {
  constexpr std::streamoff kTailBytes = 64 << 10;
  constexpr std::string_view kWhy = " why=";
  std::string error;
  std::vector<std::string> processes = {"all-" + region.name, "region-" + region.name};
  for (const core::NodeConfig& node : region.nodes) {
    processes.push_back(fmt::format("node-{}-{}", region.name, node.number));
  }
  for (const std::string& process : processes) {
    std::ifstream log(fmt::format("{}/logs/{}.log", config.data, process), std::ios::ate);
    if (!log) continue;
    log.seekg(std::max<std::streamoff>(0, log.tellg() - kTailBytes));
    for (std::string line; std::getline(log, line);) {
      if (line.find(" event=region_started ") != std::string::npos) error.clear();
      const size_t why = line.find(kWhy, line.find(" event=ended "));
      if (why != std::string::npos) error = line.substr(why + kWhy.size());
    }
  }
  return error;
}

void MarkUnusedReplicas(router::Client& client, const core::RegionConfig& region,
                        RegionProbe* probe) {
  if (region.replicas.size() == 3 || std::ranges::all_of(probe->replicas, &ReplicaProbe::up))
    return;
  const auto used = client.QueueGroupsOf(region.name);
  if (!used.ok()) return;
  for (size_t i = 0; i < region.replicas.size(); ++i) {
    probe->replicas[i].is_in_use = std::ranges::any_of(
        used->groups, [&](const auto& group) { return group.id == region.replicas[i].group; });
  }
}

// The highest committed position of each stream that any region tells of.
std::map<uint64_t, uint64_t> CommittedOf(const std::vector<RegionProbe>& probes) {
  std::map<uint64_t, uint64_t> committed;
  for (const RegionProbe& probe : probes) {
    if (!probe.report) continue;
    for (const auto& stream : probe.report->streams) {
      uint64_t& highest = committed[stream.stream.value()];
      highest = std::max(highest, stream.committed);
    }
  }
  return committed;
}

}  // namespace

// The takeovers that any region knows.
core::Takeovers TakeoversOf(const std::vector<RegionProbe>& probes) {
  core::Takeovers most;
  for (const RegionProbe& probe : probes) {
    if (probe.report && probe.report->takeovers.count() > most.count()) {
      most = probe.report->takeovers;
    }
  }
  return most;
}

std::vector<Lag> LagsOf(const ClusterConfig& config, const std::vector<RegionProbe>& probes) {
  const auto committed = CommittedOf(probes);
  const core::Takeovers takeovers = TakeoversOf(probes);
  std::map<std::pair<size_t, size_t>, Lag> lags;  // (at, of), by place in the configuration
  for (size_t at = 0; at < probes.size(); ++at) {
    if (!probes[at].report) continue;
    for (const auto& stream : probes[at].report->streams) {
      const auto* home = config.FindRegion(stream.stream.incarnation());
      if (home == nullptr || home->name == config.regions[at].name) continue;
      if (takeovers.IsDead(home->incarnation)) continue;
      Lag& lag = lags[{at, home - config.regions.data()}];
      lag.at = config.regions[at].name;
      lag.of = home->name;
      const uint64_t behind = committed.at(stream.stream.value()) - stream.applied;
      lag.committed += committed.at(stream.stream.value());
      lag.entries += behind;
      if (behind > 0 && stream.applied_written_at_ms > 0) {
        lag.seconds = std::max(lag.seconds,
                               static_cast<double>(NowMs() - stream.applied_written_at_ms) / 1000);
      }
      const bool never = stream.heard_ms_ago < 0 || lag.heard_ms_ago < 0;
      lag.heard_ms_ago = never ? -1 : std::max(lag.heard_ms_ago, stream.heard_ms_ago);
    }
  }
  std::vector<Lag> list;
  list.reserve(lags.size());
  for (auto& [pair, lag] : lags) list.push_back(std::move(lag));
  return list;
}

TailLook LookAtTail(const std::vector<RegionProbe>& probes, core::Incarnation dead) {
  TailLook look;
  for (const RegionProbe& probe : probes) {
    if (!probe.report) continue;
    for (const RegionReport::Tail& tail : probe.report->tails) {
      if (tail.stream.incarnation() != dead) continue;
      look.told = true;
      look.known = tail.committed > 0;
      if (!look.known) return look;
      look.left += tail.committed - std::min(tail.reconciled, tail.committed);
    }
  }
  return look;
}

std::string NameOf(const ClusterConfig& config, core::Incarnation incarnation) {
  const core::RegionConfig* region = config.FindRegion(incarnation);
  return region != nullptr ? region->name : std::to_string(incarnation.value());
}

// What operators ordered, as all regions that answer know it together.
std::vector<core::RegionState> OrdersOf(const std::vector<RegionProbe>& probes) {
  std::vector<core::RegionState> states;
  for (const RegionProbe& probe : probes) {
    if (!probe.report) continue;
    for (const core::RegionState& state : probe.report->states) core::MergeState(state, &states);
  }
  return states;
}

Result<coordination::StoreStatus> ProbeStore(const ClusterConfig& config,
                                             const core::CoordinationConfig& store) {
  constexpr std::chrono::seconds kAskWithin{5};
  core::Context context;
  ASSIGN_OR_RETURN(auto client, coordination::OpenStore(context, config.cluster, store));
  return coordination::BlockingStore(std::move(client))
      .AskFor<coordination::StoreStatus>(coordination::AskStatus{}, kAskWithin);
}

RegionProbe ProbeRegion(const ClusterConfig& config, const core::RegionConfig& region,
                        const Result<router::Client*>& client) {
  RegionProbe probe;
  for (const core::ReplicaConfig& replica : region.replicas)
    probe.replicas.push_back(Probe(replica));
  auto report = client.ok() ? (*client)->ReportOf(region.name) : client.status();
  if (report.ok()) {
    probe.report = std::move(report).value();
    MarkUnusedReplicas(**client, region, &probe);
    return probe;
  }
  probe.readiness = ReadinessOf(region);
  probe.why_not = probe.readiness.empty()
                      ? report.status().message()
                      : "its gateway does not respond, and its daemon reports: " + probe.readiness;
  const std::string error = probe.readiness.empty() ? LastErrorOf(config, region) : "";
  if (!error.empty()) probe.why_not = "its daemon exited: " + error;
  return probe;
}

// Each region is given a few seconds: a dead one must not hold up the rest.
std::vector<RegionProbe> ProbeAll(const Globals& globals, const ClusterConfig& config) {
  const auto connection = ConnectCluster(globals, kRegionTimeout);
  const Result<router::Client*> client =
      connection.ok() ? Result<router::Client*>(connection->client.get()) : connection.status();
  std::vector<RegionProbe> probes;
  probes.reserve(config.regions.size());
  for (const core::RegionConfig& region : config.regions) {
    probes.push_back(ProbeRegion(config, region, client));
  }
  return probes;
}

}  // namespace homeport::cli
