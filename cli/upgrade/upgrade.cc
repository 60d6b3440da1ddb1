// homeport upgrade plan | apply | finalize: restarts a cluster zone by zone with new programs or a
// new configuration.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <set>
#include <thread>

#include "cli/common/journal.h"
#include "cli/common/verbs.h"
#include "cli/hosts/layout.h"
#include "cli/hosts/membership.h"
#include "cli/hosts/subprocess.h"
#include "cli/upgrade/upgrade_checks.h"
#include "core/io/clock.h"
#include "core/version.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::milliseconds kUpgradeCheckEvery{250};

// Returns the newest format that a version of the programs can read.
constexpr int FormatOfVersion(std::string_view version) {
  if (version.starts_with("0.1.")) return kMembershipFormat - 1;
  return version.starts_with("0.2.") ? kMembershipFormat : kFormatVersion;
}

// The oldest version that can run a cluster which this program has finalized.
constexpr std::string_view kOldestAfterFinalize = "0.3.0";
static_assert(FormatOfVersion(kOldestAfterFinalize) == kFormatVersion);

struct UpgradeOptions {
  UpgradeGoal goal = {std::string(core::kVersion)};
  std::string hook;
  std::string region;
  std::string ignore;
  int wait_s = 300;
};

struct UpgradePlan {
  ClusterHealth health;
  std::vector<UpgradeStep> steps;
};

Result<UpgradePlan> MakeUpgradePlan(const Globals& globals, const ClusterConfig& config,
                                    const UpgradeOptions& options) {
  if (!options.region.empty()) RETURN_IF_ERROR(CheckRegion(config, options.region));
  const std::vector<ProcessVersion> versions = AskVersions(config);
  if (std::ranges::none_of(versions, &ProcessVersion::is_up)) {
    return Status::Unavailable("no process of the cluster responds: " + versions.front().why_not);
  }
  if (const int readable = FormatOfVersion(options.goal.version); readable < kFormatVersion) {
    ASSIGN_OR_RETURN(const int format, FinalizedFormatOf(config));
    if (format > readable) {
      return Status::Refused(fmt::format(
          "the cluster was finalized at format {}, which version {} cannot read, so it cannot be "
          "rolled back",
          format, Printable(options.goal.version)));
    }
  }
  UpgradePlan plan{AskHealth(globals, config), {}};
  if (plan.health.has_failover_in_progress || plan.health.has_unreconciled_entries) {
    return Status::Refused(
        "a failover, or the reconciliation of a failed region's tail, is in progress; upgrade when "
        "`homeport status` shows neither");
  }
  plan.steps = PlanUpgradeSteps(config, versions, plan.health.failovers, options.goal);
  std::erase_if(plan.steps, [&](const UpgradeStep& step) {
    return !options.region.empty() &&
           (step.region == nullptr || step.region->name != options.region);
  });
  return plan;
}

Status ShowUpgradePlan(const Globals& globals, const UpgradeOptions& options) {
  ASSIGN_OR_RETURN(const ClusterConfig config, LoadCluster(globals));
  ASSIGN_OR_RETURN(const UpgradePlan plan, MakeUpgradePlan(globals, config, options));
  Json steps = Json::array();
  Table table({"STEP", "PROCESS", "HOST", "VERSION", "CONFIGURATION", "SAFE NOW"});
  for (const UpgradeStep& step : plan.steps) {
    const std::string why_not = WhyNotNow(globals, config, step);
    Json json = {{"step", step.Name()}, {"safe", why_not.empty()}, {"processes", Json::array()}};
    if (!why_not.empty()) json["why_not"] = why_not;
    for (const ProcessVersion& one : step.processes) {
      json["processes"].push_back(one.ToJson());
      table.Add({step.Name(), one.process.Name(), HostIn(one.process.http),
                 one.is_up ? Printable(one.version) : "down", one.DescribeConfig(),
                 why_not.empty() ? "yes" : "no: " + why_not});
    }
    steps.push_back(std::move(json));
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"version", options.goal.version}, {"steps", steps}});
  } else if (table.empty()) {
    PrintLine(
        fmt::format("every process runs version {} with this configuration", options.goal.version));
  } else {
    table.Print();
    Say("nothing was changed; `homeport upgrade apply --hook COMMAND` takes these steps");
  }
  return {};
}

class RollingUpgrade {
 public:
  RollingUpgrade(const Globals& globals, const ClusterConfig& config, const UpgradeOptions& options,
                 const UpgradePlan& plan)
      : globals_(globals), config_(config), options_(options) {
    for (const UpgradeStep& step : plan.steps) {
      if (step.region == nullptr || step.is_all_up()) continue;
      for (const auto& [key, detail] : plan.health.problems) {
        if (key.first == step.region->name) expected_.insert(key);
      }
    }
  }

  const std::vector<std::string>& restarted() const { return restarted_; }

  Status Take(const UpgradeStep& step) {
    // The harm that stopped an earlier run also stops this one, unless this step may repair it.
    if (step.is_all_up()) {
      RETURN_IF_ERROR(Await(fmt::format("{} was not restarted, because of a problem", step.Name()),
                            [&] { return NewProblem(); }));
    }
    RETURN_IF_ERROR(
        Await(fmt::format("{} was not restarted, because that is not safe", step.Name()),
              [&] { return WhyNotNow(globals_, config_, step); }));
    for (const ProcessVersion& planned : step.processes) {
      // One process may run several roles, and one hook may restart a whole host.
      const ProcessVersion now = AskVersion(config_, planned.process);
      const bool has_restarted =
          now.started_ms != planned.started_ms || now.version != planned.version;
      if (has_restarted && !NeedsRestart(now, {options_.goal.version})) continue;
      RETURN_IF_ERROR(RunHook(step, planned.process));
    }
    for (const ProcessVersion& planned : step.processes) {
      RETURN_IF_ERROR(Await(fmt::format("the upgrade stopped at {}", step.Name()), [&] {
        const std::string why = WhyNotBack(config_, planned, options_.goal);
        return step.is_of_failed_region && why.find("is not ready") != std::string::npos ? "" : why;
      }));
    }
    return Await(fmt::format("the upgrade stopped after {}, because of a new problem", step.Name()),
                 [&] { return NewProblem(); });
  }

 private:
  Status RunHook(const UpgradeStep& step, const core::ProcessInfo& process) {
    Say(fmt::format("restarting {}", process.Name()));
    const bool is_daemon = process.role == core::Role::kNode && process.number == 0;
    ProgramCall call =
        HookCall(options_.hook,
                 {{"HOMEPORT_PROCESS", process.Name()},
                  {"HOMEPORT_HOST", HostIn(process.http)},
                  {"HOMEPORT_REGION", step.region != nullptr ? step.region->name : ""},
                  {"HOMEPORT_ZONE", step.zone},
                  {"HOMEPORT_ROLE", is_daemon ? "region" : std::string(RoleName(process.role))},
                  {"HOMEPORT_NUMBER", std::to_string(process.number)},
                  {"HOMEPORT_VERSION", options_.goal.version}});
    call.timeout = std::chrono::seconds(options_.wait_s);
    RETURN_IF_ERROR(RunToSuccess("the hook for " + process.Name(), call));
    restarted_.push_back(process.Name());
    return {};
  }

  std::string NewProblem() {
    const auto problems = AskHealth(globals_, config_).problems;
    std::erase_if(expected_, [&](const auto& key) { return !problems.contains(key); });
    for (const auto& [key, detail] : problems) {
      const bool is_ignored = std::ranges::count(SplitCommas(options_.ignore), key.second) > 0;
      if (!is_ignored && !expected_.contains(key))
        return fmt::format("{} ({})", detail, key.second);
    }
    return "";
  }

  // Waits until `why_not` returns an empty string.
  Status Await(const std::string& failure, const std::function<std::string()>& why_not) const {
    const core::Instant end = core::SteadyNow() + std::chrono::seconds(options_.wait_s);
    for (std::string why, said; !(why = why_not()).empty();) {
      if (core::SteadyNow() > end) return Status::Refused(fmt::format("{}: {}", failure, why));
      if (globals_.verbose && std::exchange(said, why) != why) Say("waiting: " + why);
      std::this_thread::sleep_for(kUpgradeCheckEvery);
    }
    return {};
  }

  const Globals& globals_;
  const ClusterConfig& config_;
  const UpgradeOptions& options_;
  // The problems, by region and cause, that a later step is expected to solve.
  std::set<std::pair<std::string, std::string>> expected_;
  std::vector<std::string> restarted_;
};

Status ApplyUpgrade(const Globals& globals, const UpgradeOptions& options) {
  ASSIGN_OR_RETURN(const Connection cluster, ConnectCluster(globals));
  RETURN_IF_ERROR(CheckAuthority(*cluster.client, "upgrade apply"));
  ASSIGN_OR_RETURN(const UpgradePlan plan, MakeUpgradePlan(globals, cluster.config, options));
  Journal journal(cluster.client.get(), "upgrade", "--to " + options.goal.version);
  journal.Begin();
  RollingUpgrade upgrade(globals, cluster.config, options, plan);
  uint64_t done = 0;
  for (const UpgradeStep& step : plan.steps) {
    Say(fmt::format("step {} of {}: {}", done + 1, plan.steps.size(), step.Name()));
    if (const Status taken = upgrade.Take(step); !taken.ok()) {
      journal.End(core::JournalState::kStopped, {{"steps", done}}, {taken.message()});
      return {taken.code(),
              taken.message() +
                  "; fix the cause and run the same command again, or roll back with --to"};
    }
    journal.Tell({{"steps", ++done}, {"left", plan.steps.size() - done}});
  }
  journal.End(core::JournalState::kDone, {{"steps", done}});
  if (globals.format == Format::kJson) {
    PrintJson({{"version", options.goal.version},
               {"steps", done},
               {"restarted", upgrade.restarted()},
               {"journal", journal.number()}});
  } else {
    PrintLine(fmt::format("{} runs version {} after {} steps",
                          options.region.empty() ? "the cluster" : options.region,
                          options.goal.version, done));
  }
  return {};
}

Status FinalizeUpgrade(const Globals& globals, const UpgradeOptions&) {
  ASSIGN_OR_RETURN(const Connection cluster, ConnectCluster(globals));
  RETURN_IF_ERROR(CheckAuthority(*cluster.client, "upgrade finalize"));
  const ClusterConfig& config = cluster.config;
  ASSIGN_OR_RETURN(const int before, FinalizedFormatOf(config));
  const core::Takeovers failovers = AskHealth(globals, config).failovers;
  for (const ProcessVersion& one : AskVersions(config)) {
    const auto region =
        std::ranges::find(config.regions, one.process.region, &core::RegionConfig::DirectoryName);
    const bool is_failed = region != config.regions.end() && failovers.IsDead(region->incarnation);
    if (before >= kFormatVersion || one.format >= kFormatVersion || (is_failed && !one.is_up))
      continue;
    return Status::Refused(fmt::format(
        "{} {}; every process must run version {} first", one.process.Name(),
        one.is_up ? "runs version " + Printable(one.version) : "is down", core::kVersion));
  }
  RETURN_IF_ERROR(FinalizeFormat(config, kFormatVersion));
  for (const core::RegionConfig& region : config.regions) {
    if (failovers.IsDead(region.incarnation) || config.messaging.format >= core::kChatFormat)
      continue;
    RETURN_IF_ERROR(cluster.client->EnableFormat(region.name, kFormatVersion).status());
  }
  const bool has_changed = before < kFormatVersion;
  if (has_changed) {
    Journal(cluster.client.get(), "upgrade finalize", fmt::format("format {}", kFormatVersion))
        .End(core::JournalState::kDone, {});
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"format", kFormatVersion}, {"changed", has_changed}});
  } else {
    PrintLine(
        fmt::format("the cluster uses format {}, and can be rolled back no further than version {}",
                    kFormatVersion, kOldestAfterFinalize));
  }
  return {};
}

}  // namespace

void AddUpgrade(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<UpgradeOptions>();
  flags::App* noun = line.AddNoun("upgrade", "Restart a cluster zone by zone with a new version");
  const auto add = [&](const std::string& name, const std::string& help, auto* run) {
    return line.Add(noun, name, help, [&globals, options, name, run] {
      const Status done = run(globals, *options);
      return done.ok() ? kExitOk : PrintError("upgrade " + name, done);
    });
  };
  flags::App* plan =
      add("plan", "Show the steps that are left, and change nothing", ShowUpgradePlan);
  plan->example("homeport upgrade plan --data ./plan");
  flags::App* apply = add("apply", "Take the steps, and stop at the first harm", ApplyUpgrade);
  apply->example(
      "homeport upgrade apply --hook 'ssh $HOMEPORT_HOST sudo systemctl restart --no-block "
      "homeport@$HOMEPORT_PROCESS'");
  apply
      ->add_option("--hook", options->hook,
                   "A shell command that restarts the process $HOMEPORT_PROCESS on the\n"
                   "host $HOMEPORT_HOST with the new version")
      ->required()
      ->type_name("COMMAND");
  apply->add_option("--wait", options->wait_s, "Seconds to wait for each hook and each check")
      ->capture_default_str()
      ->check(flags::PositiveNumber());
  apply->add_option("--ignore", options->ignore, "Go on despite problems with these causes")
      ->type_name("CAUSE,...");
  for (flags::App* verb : {plan, apply}) {
    verb->add_option("--to", options->goal.version, "The version to reach; an older one rolls back")
        ->capture_default_str()
        ->type_name("VERSION");
    verb->add_option("--region", options->region, "Take only the steps of this region")
        ->type_name("REGION");
    verb->add_flag("--all", options->goal.restarts_all,
                   "Also restart processes that have the version and the configuration");
  }
  add("finalize", "Switch on the new formats, which rules out versions that lack them",
      FinalizeUpgrade)
      ->example("homeport upgrade finalize --data ./plan");
}

}  // namespace homeport::cli
