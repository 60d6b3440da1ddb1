// homeport status: regions, replicas, streams, lag per pair of regions, and the processes of a
// local cluster.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <set>
#include <thread>

#include "cli/admin/node_table.h"
#include "cli/admin/status_problems.h"
#include "cli/common/region_orders.h"
#include "cli/common/verbs.h"
#include "cli/common/versions.h"
#include "cli/local/up_state.h"
#include "core/config/processes.h"
#include "core/messaging/model/operations.h"
#include "core/os/http.h"

namespace homeport::cli {
namespace {

using router::RegionReport;

constexpr int kQuorum = 2;
constexpr std::chrono::seconds kConfirmLagAfter{2};

// "; 17 entries that only sh had are still to be read"
std::string DescribeTail(const TailLook& look, const std::string& name) {
  if (!look.told)
    return fmt::format("; its successor has not reported whether {} has unreconciled entries",
                       name);
  if (!look.known) {
    return fmt::format(
        "; it is not known whether {} has unreconciled entries, because its replicas do not "
        "respond",
        name);
  }
  if (look.left == 0) return fmt::format("; all entries that only {} had are reconciled", name);
  return fmt::format("; {} entries that only {} had are not reconciled yet", FormatCount(look.left),
                     name);
}

// Returns one warning for each region or store that is exposed without TLS or authentication.
std::vector<std::string> WarningsOf(const ClusterConfig& config) {
  std::vector<std::string> warnings;
  std::set<std::string> warned;
  for (const core::ProcessInfo& process : core::ProcessesOf(config)) {
    std::string warning = core::ExposureOf(config, process);
    if (!warning.empty() && warned.insert(process.region).second)
      warnings.push_back(std::move(warning));
  }
  return warnings;
}

Json ToJson(const ClusterConfig& config, const core::RegionConfig& region,
            const RegionProbe& probe) {
  Json json = {{"region", region.name},
               {"incarnation", region.incarnation.value()},
               {"directory", region.DirectoryName()},
               {"up", probe.report.has_value()},
               {"ready", probe.report.has_value() && probe.report->ready},
               {"accepts_writes", probe.report.has_value() && probe.report->writes_refused.empty()},
               {"fence", core::FenceName(config.coordination.fence)}};
  if (!probe.report) json["why_not"] = probe.why_not;
  if (probe.report) json["pid"] = probe.report->pid;
  if (probe.report && !probe.report->writes_refused.empty()) {
    json["writes_refused"] = probe.report->writes_refused;
  }
  json["replicas"] = Json::array();
  for (size_t i = 0; i < probe.replicas.size(); ++i) {
    Json replica = {{"replica", region.NumberOfReplica(i)},
                    {"group", region.replicas[i].group},
                    {"zone", region.replicas[i].zone},
                    {"up", probe.replicas[i].up}};
    if (!probe.replicas[i].up) replica["why_not"] = probe.replicas[i].why_not;
    json["replicas"].push_back(std::move(replica));
  }
  json["nodes"] = NodesAsJson(region, probe.report);
  if (probe.report && !probe.report->blocked_zone.empty()) {
    json["blocked_zone"] = probe.report->blocked_zone;
  }
  json["shards"] = Json::array();
  if (!probe.report) return json;
  for (const auto& shard : probe.report->shards) {
    json["shards"].push_back({{"shard", shard.shard.value()},
                              {"ready", shard.ready},
                              {"why_not", shard.why_not},
                              {"epoch", std::to_string(shard.epoch)},
                              {"committed", shard.committed},
                              {"applied", shard.applied},
                              {"commands_queued", shard.commands_queued},
                              {"intents_pending", shard.intents_pending}});
  }
  json["away"] = Json::array();
  for (const RegionReport::Away& away : probe.report->away) {
    json["away"].push_back({{"region", NameOf(config, away.region)},
                            {"shard", away.stream.shard().value()},
                            {"needs_bootstrap", away.needs_bootstrap}});
  }
  return json;
}

Json StreamsOf(const ClusterConfig& config, const std::vector<RegionProbe>& probes) {
  Json streams = Json::array();
  for (size_t at = 0; at < probes.size(); ++at) {
    if (!probes[at].report) continue;
    for (const auto& stream : probes[at].report->streams) {
      const auto* home = config.FindRegion(stream.stream.incarnation());
      streams.push_back({{"at", config.regions[at].name},
                         {"of", home != nullptr ? Json(home->name) : Json(nullptr)},
                         {"shard", stream.stream.shard().value()},
                         {"committed", stream.committed},
                         {"applied", stream.applied},
                         {"trimmed", stream.trimmed}});
      if (stream.begins_at > 0) streams.back()["begins_at"] = stream.begins_at;
      if (stream.held_nowhere > 0) streams.back()["held_nowhere"] = stream.held_nowhere;
    }
  }
  return streams;
}

void PrintAsJson(const ClusterConfig& config, const std::vector<RegionProbe>& probes,
                 const std::vector<ClusterProblem>& problems, const std::optional<UpState>& up,
                 const std::vector<ProcessVersion>& versions) {
  Json json = {
      {"cluster", config.cluster}, {"shard_count", config.shards}, {"regions", Json::array()}};
  for (size_t i = 0; i < probes.size(); ++i)
    json["regions"].push_back(ToJson(config, config.regions[i], probes[i]));
  for (Json& region : json["regions"]) region["orders"] = Json::array();
  const core::Takeovers takeovers = TakeoversOf(probes);
  for (size_t i = 0; i < probes.size(); ++i) {
    const core::Takeover* death = takeovers.DeathOf(config.regions[i].incarnation);
    if (death == nullptr) continue;
    const TailLook tail = LookAtTail(probes, config.regions[i].incarnation);
    json["regions"][i]["dead"] = {
        {"takeover", death->number},
        {"tail_known", tail.known},
        {"tail_left", tail.left},
        {"heir", NameOf(config, takeovers.HeirOf(config.regions[i].incarnation))}};
  }
  for (const core::RegionState& state : OrdersOf(probes)) {
    const auto* of = config.FindRegion(state.region);
    if (of == nullptr || config.IsRemoved(state.region)) continue;
    const auto i = static_cast<size_t>(of - config.regions.data());
    json["regions"][i]["orders"].push_back(cli::ToJson(config, state));
  }
  json["lag"] = Json::array();
  for (const Lag& lag : LagsOf(config, probes)) {
    json["lag"].push_back({{"at", lag.at},
                           {"of", lag.of},
                           {"entries", lag.entries},
                           {"seconds", lag.seconds},
                           {"heard_ms_ago", lag.heard_ms_ago}});
  }
  json["streams"] = StreamsOf(config, probes);
  json["problems"] = Json::array();
  for (const ClusterProblem& problem : problems) {
    json["problems"].push_back(
        {{"region", problem.region.empty() ? Json(nullptr) : Json(problem.region)},
         {"cause", problem.cause},
         {"detail", problem.detail}});
  }
  json["warnings"] = WarningsOf(config);
  json["versions"] = Json::array();
  for (const ProcessVersion& one : versions) json["versions"].push_back(one.ToJson());
  json["configs_agree"] =
      std::ranges::all_of(versions, [](const ProcessVersion& one) { return one.differs.empty(); });
  if (up) json["processes"] = ToJson(up->processes);
  PrintJson(json);
}

std::string StateOf(const RegionProbe& probe) {
  if (!probe.report)
    return probe.readiness.starts_with(core::kNoWritesPrefix) ? "NO WRITES" : "down";
  const auto up = std::count_if(probe.replicas.begin(), probe.replicas.end(),
                                [](const ReplicaProbe& replica) { return replica.up; });
  if (up < kQuorum) return "no quorum";
  const auto& streams = probe.report->streams;
  if (std::any_of(streams.begin(), streams.end(),
                  [](const auto& stream) { return stream.begins_at > 0; })) {
    return "NEEDS BOOTSTRAP";
  }
  if (!probe.report->ready) return "starting";
  return probe.report->writes_refused.empty() ? "ready" : "NO WRITES";
}

// ", BLOCKED, drained"
std::string OrderedOf(const std::vector<core::RegionState>& orders, core::Incarnation region) {
  const auto is_on = [&](core::RegionOrder order) {
    const core::RegionState* state = core::FindState(orders, region, order);
    return state != nullptr && state->on;
  };
  return std::string(is_on(core::RegionOrder::kBlock) ? ", BLOCKED" : "") +
         (is_on(core::RegionOrder::kDrain) ? ", drained" : "");
}

void PrintRegions(const ClusterConfig& config, const std::vector<RegionProbe>& probes,
                  const std::vector<ClusterProblem>& problems) {
  Table table({"REGION", "STATE", "PID", "REPLICAS", "ENTRIES", "TRIMMED", "QUEUED", "PENDING"});
  std::vector<std::string> remarks;
  const std::vector<core::RegionState> orders = OrdersOf(probes);
  for (const core::RegionState& state : orders) {
    if (state.on) remarks.push_back(DescribeOrder(config, state));
  }
  const core::Takeovers takeovers = TakeoversOf(probes);
  for (size_t i = 0; i < probes.size(); ++i) {
    const RegionProbe& probe = probes[i];
    const std::string& name = config.regions[i].name;
    const core::Incarnation incarnation = config.regions[i].incarnation;
    if (const core::Takeover* death = takeovers.DeathOf(incarnation)) {
      remarks.push_back(fmt::format("{} is dead: its successor is {}, since failover {}", name,
                                    NameOf(config, takeovers.HeirOf(incarnation)), death->number));
      remarks.back() += DescribeTail(LookAtTail(probes, incarnation), name);
      table.Add({name, "dead", "-", "-", "-", "-", "-", "-"});
      continue;
    }
    uint64_t entries = 0, trimmed = 0, queued = 0, pending = 0, up = 0;
    for (const ReplicaProbe& replica : probe.replicas) up += replica.up;
    if (probe.report) {
      for (const auto& shard : probe.report->shards) {
        entries += shard.committed;
        queued += shard.commands_queued;
        pending += shard.intents_pending;
      }
      for (const auto& stream : probe.report->streams) {
        if (stream.stream.incarnation() == incarnation) trimmed += stream.trimmed;
      }
    }
    const auto number = [&](uint64_t n) {
      return probe.report ? FormatCount(n) : std::string("-");
    };
    table.Add({name, StateOf(probe) + OrderedOf(orders, incarnation),
               probe.report ? std::to_string(probe.report->pid) : "-",
               fmt::format("{} of {} up", up, probe.replicas.size()), number(entries),
               number(trimmed), number(queued), number(pending)});
  }
  table.Print();
  for (const std::string& remark : remarks) PrintLine("  " + remark);
  for (const ClusterProblem& problem : problems) PrintLine("  " + problem.detail);
  for (const std::string& warning : WarningsOf(config)) PrintLine("  warning: " + warning);
}

void PrintAsTable(const ClusterConfig& config, const std::vector<RegionProbe>& probes,
                  const std::vector<ClusterProblem>& problems, const std::optional<UpState>& up,
                  const std::vector<ProcessVersion>& versions) {
  PrintRegions(config, probes, problems);
  Table nodes = NewNodeTable();
  const core::Takeovers takeovers = TakeoversOf(probes);
  for (size_t i = 0; i < probes.size(); ++i) {
    if (takeovers.IsDead(config.regions[i].incarnation)) continue;
    AddNodeRows(config.regions[i], probes[i].report, &nodes);
  }
  if (!nodes.empty()) {
    PrintLine("");
    nodes.Print();
  }
  Table lags({"AT", "OF", "COMMITTED", "APPLIED", "LAG ENTRIES", "LAG SECONDS", "HEARD"});
  for (const Lag& lag : LagsOf(config, probes)) {
    lags.Add({lag.at, lag.of, FormatCount(lag.committed), FormatCount(lag.committed - lag.entries),
              FormatCount(lag.entries), fmt::format("{:.3f}", lag.seconds),
              lag.heard_ms_ago < 0 ? "never" : fmt::format("{} ms ago", lag.heard_ms_ago)});
  }
  if (!lags.empty()) {
    PrintLine("");
    lags.Print();
  }
  PrintLine("");
  PrintVersions(versions);
  if (!up) return;
  Table processes({"PROCESS", "REGION", "REPLICA", "PID", "RESTARTS"});
  for (const UpProcess& process : up->processes) {
    processes.Add({process.node != 0 ? fmt::format("node {}", process.node) : process.role,
                   process.region.empty() ? "-" : process.region,
                   process.replica == 0 ? "-" : std::to_string(process.replica),
                   process.pid == 0 ? "dead" : std::to_string(process.pid),
                   std::to_string(process.restarts)});
  }
  PrintLine("");
  processes.Print();
}

int Show(const Globals& globals, bool check) {
  const auto config = LoadCluster(globals);
  if (!config.ok()) return PrintError("status", config.status());
  auto versions = std::async(std::launch::async, AskVersions, std::cref(*config));
  std::vector<RegionProbe> probes = ProbeAll(globals, *config);
  // The first entries after an idle time look late until they are applied, so lag must persist.
  const auto is_lag = [](const ClusterProblem& problem) { return problem.cause == "lag"; };
  if (check && std::ranges::any_of(ProblemsOf(*config, probes), is_lag)) {
    std::this_thread::sleep_for(kConfirmLagAfter);
    probes = ProbeAll(globals, *config);
  }
  std::optional<UpState> up;
  if (IsUp(config->data)) {
    auto state = ReadUpState(config->data);
    if (!state.ok()) return PrintError("status", state.status());
    up = std::move(state).value();
  }
  std::vector<ClusterProblem> problems = ProblemsOf(*config, probes);
  if (check) {
    for (ClusterProblem& problem : AskForMoreProblems(globals, *config, probes)) {
      problems.push_back(std::move(problem));
    }
  }
  globals.format == Format::kJson ? PrintAsJson(*config, probes, problems, up, versions.get())
                                  : PrintAsTable(*config, probes, problems, up, versions.get());
  if (!check || problems.empty()) return kExitOk;
  Say(fmt::format("homeport: an operator is needed: {}{}", problems[0].detail,
                  problems.size() > 1 ? fmt::format(" (and {} more)", problems.size() - 1) : ""));
  return kExitFailed;
}

}  // namespace

void AddStatus(CommandLine& line) {
  const auto check = std::make_shared<bool>(false);
  auto* status =
      line.Add(&line.app, "status", "Show the regions, replicas, replication lag and processes",
               [&globals = line.globals, check] { return Show(globals, *check); });
  status->add_flag("--check", *check, "Exit with 1 if anything needs an operator");
  status->example("homeport status --data ./cluster");
}

}  // namespace homeport::cli
