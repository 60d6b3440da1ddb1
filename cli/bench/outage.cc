// homeport bench outage: how long users wait when a node or a zone fails, or is taken out of
// service. See docs/internals/nodes.md.
#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "bench/crowd_load.h"
#include "bench/message_traffic.h"
#include "cli/common/verbs.h"
#include "cli/local/local_cluster.h"
#include "cli/local/up_state.h"

namespace homeport::cli {
namespace {

using namespace std::chrono_literals;

constexpr const char* kOutageVerb = "bench outage";
constexpr const char* kMeasuredRegion = "sh";
constexpr core::Duration kOutageLasts = 3s;
constexpr core::Duration kCalmLasts = 2s;
constexpr core::Duration kRecoverWithin = 120s;

struct OutageOptions {
  uint64_t users = 100'000;
  uint64_t stored = 1'000'000;
  uint16_t nodes = 3;
  double share = 0.5;
  bool is_cut_off = false;
  bool is_verbose = false;
};

using Selects = std::function<bool(const UpProcess&)>;

class OutageBench {
 public:
  struct Event {
    std::string name;
    std::string zone;  // The zone whose primaries must move. Empty: all of them, or none.
    std::function<Status()> begin;
    std::function<Status()> end;
  };

  OutageBench(ClusterConfig config, std::unique_ptr<router::Client> client)
      : config_(std::move(config)), client_(std::move(client)) {}
  // A stopped process would not hear that the cluster ends.
  ~OutageBench() {
    (void)Signal([](const UpProcess&) { return true; }, SIGCONT).ok();
  }
  OutageBench(const OutageBench&) = delete;
  OutageBench& operator=(const OutageBench&) = delete;

  Status Signal(const Selects& selects, int signal) const {
    ASSIGN_OR_RETURN(const auto state, ReadUpState(config_.data));
    if (!state) return Status::Unavailable("the cluster has stopped");
    for (const UpProcess& process : state->processes) {
      if (process.pid > 0 && selects(process)) ::kill(process.pid, signal);
    }
    return {};
  }

  // The client is connected to the node in zone a.
  std::vector<Event> Events() {
    const auto nothing = [] { return Status(); };
    std::vector<Event> events = {{"no fault", "", nothing, nothing}};
    events.push_back(
        {"kill -9 of a node", "b", [this] { return Signal(NodeIn("b"), SIGKILL); }, nothing});
    for (const std::string zone : {"b", "a"}) {
      const std::string which = zone == "a" ? "the client's zone" : "a zone";
      const std::string target = fmt::format("{}/{}", kMeasuredRegion, zone);
      events.push_back({"kill -9 of " + which, zone,
                        [=, this] { return KillOrStart(config_, target, true).status(); },
                        [=, this] { return KillOrStart(config_, target, false).status(); }});
      events.push_back({"SIGSTOP of " + which, zone,
                        [=, this] { return Signal(In(zone), SIGSTOP); },
                        [=, this] { return Signal(In(zone), SIGCONT); }});
    }
    events.push_back({"node drain", "b", [this] { return Run("node drain sh/b"); },
                      [this] { return Run("node undrain sh/b"); }});
    events.push_back({"zone block", "a", [this] { return Run("zone block sh/a"); },
                      [this] { return Run("zone unblock sh/a"); }});
    events.push_back({"rolling restart", "", [this] { return RestartInTurn(); }, nothing});
    return events;
  }

  Result<Json> Measure(const Event& event, bench::CrowdLoad* load) {
    RETURN_IF_ERROR(AwaitWhole());
    RETURN_IF_ERROR(Run("node rebalance sh"));
    std::this_thread::sleep_for(kCalmLasts);
    ASSIGN_OR_RETURN(const router::RegionReport before, client_->ReportOf(kMeasuredRegion));
    load->TakeGaps();
    RETURN_IF_ERROR(event.begin());
    std::this_thread::sleep_for(kOutageLasts);
    const bench::Gaps gaps = load->TakeGaps();
    RETURN_IF_ERROR(event.end());
    double gap_ms = 0;
    double elsewhere_ms = 0;
    for (const router::RegionReport::Node& node : before.nodes) {
      for (const uint16_t shard : node.primary_of) {
        gap_ms = std::max(gap_ms, gaps.longest_ms[shard]);
        if (node.zone != event.zone) elsewhere_ms = std::max(elsewhere_ms, gaps.longest_ms[shard]);
      }
    }
    return Json{{"event", event.name},
                {"gap_ms", gap_ms},
                {"gap_elsewhere_ms", elsewhere_ms},
                {"slowest_ms", gaps.slowest_ms},
                {"failed", gaps.failed}};
  }

  // Returns the sum of the shards' writer epochs, which every promotion raises.
  Result<uint64_t> Epochs() const {
    ASSIGN_OR_RETURN(const router::RegionReport report, client_->ReportOf(kMeasuredRegion));
    uint64_t sum = 0;
    for (const router::RegionReport::Shard& shard : report.shards) sum += shard.epoch;
    return sum;
  }

 private:
  static Selects In(const std::string& zone) {
    return
        [zone](const UpProcess& one) { return one.region == kMeasuredRegion && one.zone == zone; };
  }
  static Selects NodeIn(const std::string& zone) {
    return [in = In(zone)](const UpProcess& one) { return one.node != 0 && in(one); };
  }

  Status Run(const std::string& command) const {
    const std::string line =
        fmt::format("{} {} --config {} >/dev/null", ProgramPath("homeport"), command, config_.file);
    std::FILE* const process = ::popen(line.c_str(), "w");  // NOLINT(cert-env33-c): no user's text.
    if (process != nullptr && ::pclose(process) == 0) return {};
    return Status::Unavailable(fmt::format("`homeport {}` failed", command));
  }

  Status AwaitNodes(
      const std::function<bool(const std::vector<router::RegionReport::Node>&)>& are) const {
    for (const auto end = std::chrono::steady_clock::now() + kRecoverWithin;
         std::chrono::steady_clock::now() < end; std::this_thread::sleep_for(50ms)) {
      const auto report = client_->ReportOf(kMeasuredRegion);
      if (report.ok() && are(report->nodes)) return {};
    }
    return Status::Unavailable("a node does not stop, or does not catch up under this load");
  }
  Status AwaitWhole() const {
    return AwaitNodes([](const auto& nodes) {
      return std::ranges::all_of(nodes, &router::RegionReport::Node::is_caught_up);
    });
  }
  Status RestartInTurn() const {
    for (const core::NodeConfig& node : config_.regions.front().nodes) {
      RETURN_IF_ERROR(Signal(NodeIn(node.zone), SIGTERM));
      RETURN_IF_ERROR(AwaitNodes([&](const auto& nodes) { return !nodes[node.number - 1].is_up; }));
      RETURN_IF_ERROR(AwaitWhole());
    }
    return {};
  }

  const ClusterConfig config_;
  const std::unique_ptr<router::Client> client_;
};

Result<Json> MeasureOutages(const OutageOptions& options) {
  UpOptions up;
  up.make.regions = {kMeasuredRegion};
  if (options.is_cut_off) up.make.regions.emplace_back("hk");
  up.make.nodes = options.nodes;
  up.processes = true;
  ASSIGN_OR_RETURN(const auto cluster, TemporaryCluster::Start(up));
  const ClusterConfig& config = cluster->config();
  ASSIGN_OR_RETURN(auto observer, ConnectTo(config, {}));
  OutageBench outages(config, std::move(observer));
  Say(fmt::format("creating {} users", FormatCount(options.users)));
  ASSIGN_OR_RETURN(auto client, bench::ConnectTo(config, kMeasuredRegion));
  bench::CrowdLoad load(std::move(client));
  RETURN_IF_ERROR(load.CreateUsers(options.users, kMeasuredRegion));
  if (options.is_cut_off) {
    const auto is_far = [](const UpProcess& one) { return one.region != kMeasuredRegion; };
    RETURN_IF_ERROR(outages.Signal(is_far, SIGSTOP));
  }
  Say(fmt::format("storing {} messages as fast as possible", FormatCount(options.stored)));
  ASSIGN_OR_RETURN(const uint64_t epochs_before, outages.Epochs());
  ASSIGN_OR_RETURN(const double peak, load.Fill(options.stored));
  ASSIGN_OR_RETURN(const uint64_t epochs_after, outages.Epochs());
  Json result = {{"peak_per_s", peak},
                 {"promoted_at_peak", epochs_after != epochs_before},
                 {"events", Json::array()}};
  if (options.nodes < 3) return result;
  Say(fmt::format("sending {:.0f} messages/s", peak * options.share));
  load.Start(peak * options.share);
  for (const OutageBench::Event& event : outages.Events()) {
    Say(event.name);
    ASSIGN_OR_RETURN(result["events"].emplace_back(), outages.Measure(event, &load));
    if (options.is_verbose) Say(result["events"].back().dump());
  }
  return result;
}

int RunOutageBench(const Globals& globals, OutageOptions options) {
  options.is_verbose = globals.verbose;
  const auto result = MeasureOutages(options);
  if (!result.ok()) return PrintError(kOutageVerb, result.status());
  if (globals.format == Format::kJson) {
    PrintJson(*result);
    return kExitOk;
  }
  PrintLine(fmt::format(
      "peak: {:.0f} messages/s, {}", result->at("peak_per_s").get<double>(),
      result->at("promoted_at_peak").get<bool>() ? "WITH a promotion" : "without a promotion"));
  Table table({"EVENT", "LONGEST GAP", "PRIMARY ELSEWHERE", "SLOWEST REQUEST", "FAILED"});
  for (const Json& event : result->at("events")) {
    const auto ms = [&](const char* key) {
      return fmt::format("{:.0f} ms", event.at(key).get<double>());
    };
    table.Add({event.at("event").get<std::string>(), ms("gap_ms"), ms("gap_elsewhere_ms"),
               ms("slowest_ms"), FormatCount(event.at("failed").get<uint64_t>())});
  }
  if (!table.empty()) table.Print();
  return kExitOk;
}

}  // namespace

void AddOutageBench(CommandLine& line, flags::App* noun) {
  const auto options = std::make_shared<OutageOptions>();
  flags::App* outage =
      line.Add(noun, "outage", "Measure the gaps in service when zones of a temporary cluster fail",
               [&globals = line.globals, options] { return RunOutageBench(globals, *options); });
  outage->example("homeport bench outage --users 10000 --stored 100000");
  outage
      ->add_option("--users", options->users,
                   "The number of users, who write to each other at random")
      ->check(flags::PositiveNumber())
      ->capture_default_str();
  outage
      ->add_option("--stored", options->stored,
                   "The number of messages to store first, at the peak rate")
      ->check(flags::PositiveNumber())
      ->capture_default_str();
  outage
      ->add_option("--nodes", options->nodes,
                   "The number of nodes; with fewer than 3, only the peak is measured")
      ->capture_default_str();
  outage
      ->add_option("--share", options->share,
                   "The load during the faults, as a share of the peak rate")
      ->check(flags::Range(0.01, 1.0))
      ->capture_default_str();
  outage->add_flag("--cut-off", options->is_cut_off,
                   "Add a second region, and stop it and the global store during the run");
}

}  // namespace homeport::cli
