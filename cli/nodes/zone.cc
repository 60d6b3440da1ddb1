// homeport zone block | unblock | check | drill | kill | start. See docs/internals/nodes.md.
#include <fmt/format.h>

#include <chrono>
#include <memory>

#include "cli/common/verbs.h"
#include "cli/local/local_cluster.h"
#include "cli/nodes/region_admin.h"
#include "cli/nodes/zone_check.h"
#include "cli/nodes/zone_drill.h"

namespace homeport::cli {
namespace {

struct ZoneOptions {
  std::string zone;  // REGION/ZONE.
  int wait_s = 60;
  DrillOptions drill;
};

// Returns the configuration if it has the zone, in a region with nodes.
Result<ClusterConfig> LoadWithZone(const Globals& globals, const Target& target) {
  ASSIGN_OR_RETURN(ClusterConfig config, LoadCluster(globals));
  ASSIGN_OR_RETURN(const core::RegionConfig* region, RegionWithNodes(config, target.region));
  RETURN_IF_ERROR(CheckZone(*region, target.part));
  return config;
}

int BlockZone(const Globals& globals, const ZoneOptions& options, bool is_blocked) {
  const char* const verb = is_blocked ? "zone block" : "zone unblock";
  const Target target = SplitTarget(options.zone);
  if (const auto known = LoadWithZone(globals, target); !known.ok()) {
    return PrintError(verb, known.status());
  }
  const auto admin = RegionAdmin::Open(globals, target.region);
  if (!admin.ok()) return PrintError(verb, admin.status());
  const auto report =
      (*admin)->SetBlocked(target.part, is_blocked, std::chrono::seconds(options.wait_s));
  (*admin)->WriteJournal(verb, options.zone, report.status());
  if (!report.ok()) return PrintError(verb, report.status(), kSeeZones);
  (*admin)->PrintNodes(globals.format, *report);
  return kExitOk;
}

int CheckOneZone(const Globals& globals, const ZoneOptions& options) {
  const Target target = SplitTarget(options.zone);
  const auto config = LoadWithZone(globals, target);
  if (!config.ok()) return PrintError("zone check", config.status());
  const auto connection = ConnectCluster(globals, std::chrono::seconds(3));
  const std::vector<ZoneFinding> findings = CheckZoneLoss(
      *config, *config->FindRegion(target.region), target.part,
      connection.ok() ? Result<router::Client*>(connection->client.get()) : connection.status());
  const std::string failures = FailuresOf(findings);
  Table table({"CHECK", "RESULT", "DETAIL"});
  Json checks = Json::array();
  for (const ZoneFinding& finding : findings) {
    table.Add({finding.check, finding.ok ? "ok" : "FAILED", finding.detail});
    checks.push_back({{"check", finding.check}, {"ok", finding.ok}, {"detail", finding.detail}});
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"region", target.region},
               {"zone", target.part},
               {"ok", failures.empty()},
               {"checks", checks}});
  } else {
    table.Print();
  }
  Say(failures.empty() ? fmt::format("{} can lose zone {} now", target.region, target.part)
                       : fmt::format("homeport: {} cannot lose zone {} now: {}", target.region,
                                     target.part, failures));
  return failures.empty() ? kExitOk : kExitFailed;
}

int KillZone(const Globals& globals, const ZoneOptions& options, bool is_killed) {
  const char* const verb = is_killed ? "zone kill" : "zone start";
  const Target target = SplitTarget(options.zone);
  const auto config = LoadWithZone(globals, target);
  if (!config.ok()) return PrintError(verb, config.status());
  const auto processes = KillOrStart(*config, options.zone, is_killed);
  if (!processes.ok()) return PrintError(verb, processes.status());
  if (globals.format == Format::kJson) {
    PrintJson({{"region", target.region},
               {"zone", target.part},
               {"killed", is_killed},
               {"processes", *processes}});
  } else {
    PrintLine(
        fmt::format("{}: {} processes {}", options.zone, *processes,
                    is_killed ? "were killed, and stay dead until `homeport zone start`" : "run"));
  }
  return kExitOk;
}

void AddDrill(CommandLine& line, flags::App* noun, const std::shared_ptr<ZoneOptions>& options) {
  DrillOptions& drill = options->drill;
  flags::App* command =
      line.Add(noun, "drill", "Block each zone in turn, and fail if service suffers",
               [&globals = line.globals, options] { return RunDrill(globals, options->drill); });
  command->example("homeport zone drill sh --seconds 30");
  command->add_option("region", drill.region, "The region")->required()->type_name("REGION");
  command->add_option("--seconds", drill.seconds, "How long to measure before, and in each block")
      ->check(flags::Range(1U, 3600U))
      ->capture_default_str();
  command
      ->add_option("--max-error-rate", drill.limits.error_rate,
                   "How much the share of failed requests may rise")
      ->check(flags::Range(0.0, 1.0))
      ->capture_default_str();
  command
      ->add_option("--max-latency-factor", drill.limits.latency_factor,
                   "The mean latency may grow by this factor")
      ->check(flags::PositiveNumber())
      ->capture_default_str();
  command
      ->add_option("--max-latency-ms", drill.limits.latency_ms,
                   "The mean latency may also grow by this many milliseconds")
      ->capture_default_str();
}

}  // namespace

void AddZone(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<ZoneOptions>();
  flags::App* noun =
      line.AddNoun("zone", "Take a zone out of service, or test that it can be lost");
  const auto add = [&](const std::string& verb, const char* help, std::function<int()> act) {
    flags::App* command = line.Add(noun, verb, help, std::move(act));
    command->example(fmt::format("homeport zone {} sh/a", verb));
    command->add_option("zone", options->zone, "The region, a slash, and the zone")
        ->required()
        ->type_name("REGION/ZONE");
    return command;
  };
  for (flags::App* command :
       {add("block", "Move all primaries and clients out of a zone",
            [&globals, options] { return BlockZone(globals, *options, true); }),
        add("unblock", "Put a blocked zone back into service",
            [&globals, options] { return BlockZone(globals, *options, false); })}) {
    command->add_option("--wait", options->wait_s, "How long to wait for the primaries to move")
        ->type_name("SECONDS")
        ->capture_default_str();
  }
  add("check", "Say whether the region can lose a zone now, and change nothing",
      [&globals, options] { return CheckOneZone(globals, *options); });
  AddDrill(line, noun, options);
  add("kill", "Kill the processes in a zone of a local cluster, as a power failure would",
      [&globals, options] { return KillZone(globals, *options, true); });
  add("start", "Start the processes that `zone kill` stopped",
      [&globals, options] { return KillZone(globals, *options, false); });
}

}  // namespace homeport::cli
