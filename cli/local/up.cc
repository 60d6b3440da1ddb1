// homeport init, up, down: a cluster on this machine.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/common/verbs.h"
#include "cli/local/local_cluster.h"
#include "core/io/log.h"

namespace homeport::cli {
namespace {

constexpr std::string_view kUpHint =
    "`homeport down` stops a cluster that is up; logs are in the directory's logs/";

struct Options {
  std::string regions = "sh,hk,ca";
  uint16_t shards = 8;
  uint16_t groups = 1;
  uint16_t nodes = 0;
  std::string placement = "spread";
  uint16_t base_port = 0;
  bool wan = false;
  bool irc_names = false;
  bool secure = false;
  bool processes = false;
  bool detach = false;
  bool no_restart = false;
  int wait_s = 120;
};

Result<MakeClusterOptions> MakeOptions(const Globals& globals, const Options& options) {
  if (globals.data.empty()) {
    return Status::BadRequest("name the cluster's directory with --data DIR");
  }
  MakeClusterOptions make;
  make.data = AbsolutePath(globals.data);
  make.regions = SplitCommas(options.regions);
  make.shards = options.shards;
  make.groups = options.groups;
  make.nodes = options.nodes;
  if (options.placement == "together") make.placement = core::Placement::kTogether;
  make.base_port = options.base_port;
  make.wan = options.wan;
  make.secure = options.secure;
  make.irc_names = options.irc_names;
  return make;
}

void AddMakeOptions(flags::App* command, const std::shared_ptr<Options>& options) {
  command
      ->add_option("--regions", options->regions,
                   "A new cluster's region names: up to 32, separated by commas")
      ->type_name("NAMES")
      ->capture_default_str();
  command
      ->add_option("--shards", options->shards,
                   "A new cluster's shard count, which can never change")
      ->capture_default_str();
  command
      ->add_option("--groups", options->groups,
                   "A new cluster's number of replica groups per region")
      ->capture_default_str();
  command->add_option("--nodes", options->nodes,
                      "The number of nodes per region, each in its own zone (default: one\n"
                      "daemon). `up` also converts an existing cluster, which is permanent");
  command
      ->add_option("--placement", options->placement,
                   "Whether a new cluster's primaries are `spread` over the nodes or\n"
                   "kept `together` on one")
      ->check(flags::IsMember({"spread", "together"}))
      ->capture_default_str();
  command->add_option("--base-port", options->base_port,
                      "A new cluster's first port; 0 picks free ports. It needs 9 ports per\n"
                      "region, 6 more for each additional replica group, 3 more for each\n"
                      "node, and 2 for the coordinator");
  command->add_flag("--secure", options->secure,
                    "Make a new cluster require TLS and tokens. Its CA is DIR/certs/ca.crt");
  command->add_flag("--irc-names", options->irc_names,
                    "Allow any IRC nick as a handle in a new cluster");
  command->add_flag("--wan", options->wan,
                    "Connect a new cluster's regions through the WAN emulator, which adds\n"
                    "delay and limits bandwidth as set in DIR/wan.toml");
}

void PrintCluster(const Globals& globals, const ClusterConfig& config, std::string_view state) {
  if (globals.format == Format::kJson) {
    Json regions = Json::array();
    for (const core::RegionConfig& region : config.regions) {
      regions.push_back({{"region", region.name},
                         {"gateway", region.gateway},
                         {"api", region.api},
                         {"http", region.http}});
    }
    PrintJson({{"state", state},
               {"config", config.file},
               {"cluster", config.cluster},
               {"shards", config.shards},
               {"regions", regions}});
    return;
  }
  Table table({"REGION", "GATEWAY", "API", "METRICS"});
  for (const core::RegionConfig& region : config.regions) {
    const char* const scheme =
        config.security.tls >= core::TlsMode::kPrefer ? "https://" : "http://";
    const auto add = [&](const std::string& name, const auto& where) {
      table.Add({name, where.gateway, where.api.empty() ? "-" : scheme + where.api,
                 scheme + where.http + "/metrics"});
    };
    if (region.nodes.empty()) add(region.name, region);
    for (const core::NodeConfig& node : region.nodes) add(region.name + '/' + node.zone, node);
  }
  table.Print();
}

int Init(const Globals& globals, const Options& options) {
  const auto make = MakeOptions(globals, options);
  if (!make.ok()) return PrintError("init", make.status());
  const auto config = MakeCluster(*make);
  if (!config.ok()) return PrintError("init", config.status());
  PrintCluster(globals, *config, "made");
  Say(fmt::format("made cluster {} in {}; start it: homeport up --data {}", config->cluster,
                  config->data, config->data));
  return kExitOk;
}

void SayReady(const ClusterConfig& config) {
  Say(fmt::format("ready. Use it:  export HOMEPORT_CONFIG={}", config.file));
}

int UpInBackground(const Globals& globals, const UpOptions& options) {
  const auto config = StartInBackground(options);
  if (!config.ok()) return PrintError("up", config.status(), kUpHint);
  PrintCluster(globals, *config, "ready");
  SayReady(*config);
  Say(fmt::format("logs in {}/logs; stop it: homeport down --data {}", config->data, config->data));
  return kExitOk;
}

int UpInForeground(const Globals& globals, const UpOptions& options) {
  bool made = false;
  const auto config = OpenOrMake(options.make, &made);
  if (!config.ok()) return PrintError("up", config.status(), kUpHint);
  Say(fmt::format("{} cluster {} in {}; logs in {}/logs", made ? "made" : "found", config->cluster,
                  config->data, config->data));
  core::StartLog("info", "", "supervisor");
  SupervisorOptions supervisor_options;
  supervisor_options.config = *config;
  supervisor_options.processes = options.processes;
  supervisor_options.restart = options.restart;
  supervisor_options.ready_timeout = options.ready_timeout;
  supervisor_options.on_ready = [&] {
    PrintCluster(globals, *config, "ready");
    SayReady(*config);
    Say("press Ctrl-C to stop the cluster");
  };
  auto supervisor = Supervisor::Open(std::move(supervisor_options));
  const Status status = supervisor.ok() ? (*supervisor)->Run() : supervisor.status();
  if (!status.ok()) return PrintError("up", status, kUpHint);
  Say("stopped");
  return kExitOk;
}

int Up(const Globals& globals, const Options& options) {
  auto make = MakeOptions(globals, options);
  if (!make.ok()) return PrintError("up", make.status());
  UpOptions up;
  up.make = std::move(make).value();
  up.processes = options.processes;
  up.restart = !options.no_restart;
  up.ready_timeout = std::chrono::seconds(options.wait_s);
  return options.detach ? UpInBackground(globals, up) : UpInForeground(globals, up);
}

int Down(const Globals& globals) {
  const auto data = FindDataDirectory(globals);
  if (!data.ok()) return PrintError("down", data.status());
  const auto stopped = StopCluster(*data);
  if (!stopped.ok()) return PrintError("down", stopped.status());
  if (globals.format == Format::kJson) PrintJson({{"stopped", *stopped}});
  Say(*stopped ? "stopped" : fmt::format("nothing is up in {}", *data));
  return kExitOk;
}

}  // namespace

void AddUp(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<Options>();
  AddMakeOptions(
      line.Add(&line.app, "init", "Create the directory and configuration of a new local cluster",
               [&globals, options] { return Init(globals, *options); })
          ->example("homeport init --data ./cluster --regions sh,hk,ca"),
      options);
  flags::App* up =
      line.Add(&line.app, "up", "Start and supervise a local cluster, creating it if necessary",
               [&globals, options] { return Up(globals, *options); });
  up->example("homeport up --data ./cluster --detach");
  AddMakeOptions(up, options);
  up->add_flag("--processes", options->processes, "Run each replica as a separate process");
  up->add_flag("--detach", options->detach,
               "Return when every region is ready, and keep running in the background");
  up->add_flag("--no-restart", options->no_restart, "Do not restart processes that die");
  up->add_option("--wait", options->wait_s, "How long to wait for the regions to become ready")
      ->type_name("SECONDS")
      ->capture_default_str();
  line.Add(&line.app, "down", "Stop a local cluster", [&globals] { return Down(globals); })
      ->example("homeport down --data ./cluster");
}

}  // namespace homeport::cli
