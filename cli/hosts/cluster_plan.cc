// homeport cluster plan | apply: from a topology file to a bundle on every host.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>

#include "cli/common/credentials.h"
#include "cli/common/verbs.h"
#include "cli/hosts/layout.h"
#include "cli/hosts/membership.h"
#include "cli/hosts/placement.h"
#include "cli/hosts/plan.h"
#include "cli/local/make_region.h"
#include "cli/local/region_ready.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

struct ClusterOptions {
  std::string topology;
  std::string out;
  std::string hook;
  std::vector<std::string> hosts;
  int wait_s = 300;
};

// The cluster may be running, so a plan never changes because its topology file has.
Status CheckStillMatches(const ClusterConfig& config, const Topology& topology) {
  for (const TopologyRegion& wanted : topology.regions) {
    const core::RegionConfig* region = config.FindRegion(wanted.name);
    if (region == nullptr) {
      return Status::Refused(fmt::format(
          "{0} already has a cluster without {1}. If it is running, use `homeport region add {1} "
          "--topology {2}`; otherwise plan into a new directory",
          config.PathOf("."), wanted.name, topology.file));
    }
    const std::set<std::string> hosts = HostNamesOf(config, region);
    for (const TopologyZone& zone : wanted.zones) {
      if (hosts.contains(zone.host)) continue;
      return Status::Refused(fmt::format(
          "{} already has a cluster in which {} is not on {}. To move a running cluster's "
          "processes, see docs/operate/deployment.md; otherwise plan into a new directory",
          config.PathOf("."), wanted.name, zone.host));
    }
  }
  Say(fmt::format("{} already exists and was kept; edit it to change a setting", config.file));
  return {};
}

Result<ClusterConfig> PlanOrKeep(const ClusterOptions& options) {
  ASSIGN_OR_RETURN(const Topology topology, LoadTopology(options.topology));
  const std::string dir = AbsolutePath(options.out);
  ClusterConfig base;
  base.file = dir + '/' + kConfigName;
  if (core::Exists(base.file)) {
    ASSIGN_OR_RETURN(ClusterConfig config, core::LoadClusterConfig(base.file));
    RETURN_IF_ERROR(CheckStillMatches(config, topology));
    return config;
  }
  RETURN_IF_ERROR(CheckUnused(dir));
  base.shards = topology.shards.value_or(base.shards);
  base.messaging.pack_entries = true;
  base.messaging.format = core::kChatFormat;
  base.messaging.handles.born_in = static_cast<uint16_t>(topology.regions.size());
  ASSIGN_OR_RETURN(const ClusterConfig config, LayOutCluster(base, topology, core::Incarnation(1)));
  RETURN_IF_ERROR(
      CreatePlan(config, std::filesystem::path(AbsolutePath(topology.file)).parent_path()));
  return core::LoadClusterConfig(config.file);
}

int PlanCluster(const Globals& globals, ClusterOptions options) {
  constexpr const char* kPlanVerb = "cluster plan";
  if (options.out.empty()) options.out = globals.data.empty() ? "plan" : globals.data;
  const Result<ClusterConfig> config = PlanOrKeep(options);
  const Status written = config.ok() ? WriteBundles(*config) : config.status();
  if (!written.ok()) return PrintError(kPlanVerb, written);
  Json json = {{"cluster", config->cluster},
               {"config", config->file},
               {"hosts", Json::array()},
               {"warnings", Json::array()}};
  Table table({"HOST", "PROCESSES", "BUNDLE"});
  for (const std::string& host : HostNamesOf(*config)) {
    std::vector<std::string> names;
    for (const HostProcess& process : HostProcessesOf(*config, host)) names.push_back(process.name);
    const std::string bundle = BundleFileOf(*config, host);
    json["hosts"].push_back({{"host", host}, {"processes", names}, {"bundle", bundle}});
    table.Add({host, fmt::format("{}", fmt::join(names, " ")), bundle});
  }
  for (const ConfigWarning& warning : JudgePlacement(*config)) {
    json["warnings"].push_back({{"check", warning.check}, {"detail", warning.detail}});
    Say("warning: " + warning.detail);
  }
  globals.format == Format::kJson ? PrintJson(json) : table.Print();
  Say("run `sudo homeport host setup BUNDLE` on each host, or let `homeport cluster apply` do it");
  return kExitOk;
}

Status ApplyPlan(const Globals& globals, const ClusterOptions& options,
                 std::set<std::string>* hosts) {
  ASSIGN_OR_RETURN(ClusterConfig config, LoadConfigOnly(globals));
  RETURN_IF_ERROR(WriteBundles(config));
  RETURN_IF_ERROR(UseCredentials(globals, config));
  // Another operator may have changed the regions. Before the first start there is no store to ask.
  if (const Result<bool> pulled = PullMembership(&config, /*tries=*/1); pulled.ok() && *pulled) {
    RETURN_IF_ERROR(WriteBundles(config));
  }
  const std::set<std::string> all = HostsWithBundles(config);
  *hosts = options.hosts.empty() ? all : std::set(options.hosts.begin(), options.hosts.end());
  for (const std::string& host : *hosts) {
    if (all.contains(host)) continue;
    return Status::BadRequest(fmt::format("no process runs on {}; the hosts are {}",
                                          Printable(host), fmt::join(all, ", ")));
  }
  RETURN_IF_ERROR(DeliverBundles(config, *hosts, options.hook));
  if (options.hook.empty() || options.wait_s == 0 || !options.hosts.empty()) return {};
  for (const core::RegionConfig& region : config.regions) {
    if (!IsFormerIncarnation(region)) RETURN_IF_ERROR(AwaitRegionReady(region, options.wait_s));
  }
  return {};
}

}  // namespace

void AddClusterPlan(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<ClusterOptions>();
  flags::App* noun = line.AddNoun("cluster", "Plan a cluster on separate hosts and set them up");
  flags::App* plan =
      line.Add(noun, "plan", "Turn a topology file into each host's configuration and certificates",
               [&globals, options] { return PlanCluster(globals, *options); });
  plan->example("homeport cluster plan topology.toml --out ./plan");
  plan->add_option("topology", options->topology, "The file that names regions, zones and hosts")
      ->required()
      ->type_name("FILE");
  plan->add_option("--out", options->out, "The directory for the plan (default: --data, or ./plan)")
      ->type_name("DIR");

  flags::App* apply = line.Add(
      noun, "apply", "Send each host the plan's current configuration and certificates",
      [&globals, options] {
        std::set<std::string> hosts;
        const Status applied = ApplyPlan(globals, *options, &hosts);
        if (!applied.ok()) {
          return PrintError("cluster apply", applied, "the command can safely be run again");
        }
        if (globals.format == Format::kJson) {
          PrintJson({{"hosts", hosts}, {"delivered", !options->hook.empty()}});
        } else if (!options->hook.empty()) {
          PrintLine(fmt::format("set up {}", fmt::join(hosts, ", ")));
        }
        return kExitOk;
      });
  apply->example(
      "homeport cluster apply --data ./plan --hook 'ssh $HOMEPORT_HOST sudo homeport host setup "
      "-'");
  AddHookOption(apply, &options->hook);
  apply->add_option("--host", options->hosts, "Set up only these hosts, and do not wait")
      ->type_name("HOST");
  apply->add_option("--wait", options->wait_s, "Seconds to wait for each region; 0 does not wait")
      ->capture_default_str();
}

}  // namespace homeport::cli
