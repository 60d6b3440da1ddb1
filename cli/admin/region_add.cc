// homeport region add: one more region in a cluster on this machine, while it runs
// (docs/internals/bootstrap.md).
//
// This command makes the region's directories and writes it into cluster.toml. All else is done by
// the supervisor and the daemons; the command only looks on.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>

#include "cli/common/journal.h"
#include "cli/common/verbs.h"
#include "cli/hosts/host_regions.h"
#include "cli/hosts/membership.h"
#include "cli/hosts/plan.h"
#include "cli/local/make_cluster.h"
#include "cli/local/make_region.h"
#include "cli/local/region_ready.h"
#include "cli/local/up_state.h"
#include "core/io/files.h"
#include "daemon/bootstrap/bootstrap.h"

namespace homeport::cli {
namespace {

using core::Incarnation;
using core::RegionConfig;

constexpr const char* kVerb = "region add";
constexpr std::chrono::seconds kSourceTimeout{5};

struct Options {
  std::string region;
  std::string from;
  uint16_t groups = 1;
  uint16_t nodes = 0;
  uint16_t base_port = 0;
  int wait_s = 24 * 3600;
  std::string topology = {};
  std::string hook = {};
};

// ---- before anything is changed

Status CheckCluster(const ClusterConfig& config, const Options& options) {
  RETURN_IF_ERROR(CheckRegionName(options.region));
  if (config.AllIncarnations().size() == core::kRegionsMax) {
    return Status::BadRequest(
        fmt::format("the cluster already has the maximum of {} regions", core::kRegionsMax));
  }
  if (options.groups == 0 || options.groups > core::kGroupsPerRegionMax) {
    return Status::BadRequest(fmt::format("--groups {}: expected a number from 1 to {}",
                                          options.groups, core::kGroupsPerRegionMax));
  }
  RETURN_IF_ERROR(CheckNodeCount(options.nodes));
  if (config.coordination.kind == core::CoordinationKind::kNone) {
    return Status::Refused(fmt::format(
        "the cluster has no coordination store, which gives a new region its number: add "
        "[coordination] to {} first (docs/operate/operations.md)",
        config.file));
  }
  if (IsOnHosts(config, options.topology)) return {};
  if (!IsUp(config.data)) {
    return Status::Unavailable(
        fmt::format("the cluster in {0} is not up, or not on this machine: run `homeport up --data "
                    "{0} --detach` first, or name the region's hosts with --topology",
                    config.data));
  }
  const std::string dir = config.data + '/' + options.region;
  // Of an addition that ended before the region was one.
  if (router::IsBootstrapping(dir)) return {};
  const Status unused = CheckUnused(dir);
  if (unused.code() != core::Code::kBadRequest) return unused;
  return Status::BadRequest(unused.message() + ": remove it, or choose another name");
}

Result<std::string> ChooseSource(const Connection& connection, const Options& options) {
  if (!options.from.empty()) {
    RETURN_IF_ERROR(CheckRegion(connection.config, options.from));
    RETURN_IF_ERROR(CheckSource(*connection.client, options.from));
    return options.from;
  }
  Status why;
  for (const RegionConfig& region : connection.config.regions) {
    why = CheckSource(*connection.client, region.name);
    if (why.ok()) return region.name;
  }
  return Status(why.code(), "no region can provide a snapshot: " + why.message());
}

void PrintAdded(const Globals& globals, const RegionConfig& region, const std::string& from,
                double seconds, uint64_t journal) {
  if (globals.format == Format::kJson) {
    return PrintJson({{"region", region.name},
                      {"incarnation", region.incarnation.value()},
                      {"from", from},
                      {"gateway", region.gateway},
                      {"api", region.api},
                      {"http", region.http},
                      {"seconds", seconds},
                      {"journal", journal}});
  }
  Table table({"REGION", "INCARNATION", "FROM", "GATEWAY", "SECONDS", "JOURNAL"});
  table.Add({region.name, std::to_string(region.incarnation.value()), from, region.gateway,
             fmt::format("{:.1f}", seconds), std::to_string(journal)});
  table.Print();
}

// Returns the region as the configuration now has it, and begins its record in `journal`. If
// another operator is adding the region, the record is shared.
Result<RegionConfig> AddOrFind(const Connection& connection, const Options& options,
                               std::string* from, std::optional<Journal>* journal) {
  const ClusterConfig& config = connection.config;
  if (const RegionConfig* known = config.FindRegion(options.region)) {
    if (!router::IsBootstrapping(config.DirectoryOf(*known))) {
      return Status::BadRequest(
          fmt::format("region {} already exists; choose another name", known->name));
    }
    const auto begun = FindRunning(*connection.client, "add", *known);
    journal->emplace(connection.client.get(), "add", known->name, known->incarnation,
                     begun ? begun->id : 0);
    (*journal)->Begin();
    Say(fmt::format("{} is already being added{}; following its progress", known->name,
                    begun ? ", " + ByWhom(*begun) : ""));
    return *known;
  }
  RETURN_IF_ERROR(CheckCluster(config, options));
  ASSIGN_OR_RETURN(*from, ChooseSource(connection, options));
  uint16_t base_port = options.base_port;
  if (base_port == 0) {
    ASSIGN_OR_RETURN(base_port,
                     FindFreePorts(config, PortsPerRegion(options.groups, options.nodes)));
  }
  ASSIGN_OR_RETURN(const Incarnation number, ClaimRegionNumber(config, options.region));
  int port = base_port;
  RegionConfig region = NewRegion(options.region, number, options.groups, &port);
  AddNewNodes(&region, options.nodes, &port);
  // The record comes first: once the configuration has the region, the daemons restart.
  journal->emplace(connection.client.get(), "add", fmt::format("{} --from {}", region.name, *from),
                   region.incarnation);
  (*journal)->Begin();
  if (Status failed = MakeRegion(config, region, *from); !failed.ok()) {
    (*journal)->End(core::JournalState::kFailed, {}, {failed.message()});
    return failed;
  }
  if (!config.paths.empty()) {
    Say(fmt::format("{} has no [[path]], so it connects to the other regions directly",
                    region.name));
  }
  return region;
}

// A region that is in the configuration and has never served is one whose addition was interrupted.
Result<ClusterConfig> PlanOnHosts(const Connection& connection, const Options& options) {
  ClusterConfig config = connection.config;
  RETURN_IF_ERROR(PullMembership(&config).status());
  if (const RegionConfig* known = config.FindRegion(options.region)) {
    if (!known->bootstrap_from.empty() && !AwaitRegionReady(*known, 0).ok()) {
      return config;
    }
    return Status::BadRequest(
        fmt::format("region {} already exists; choose another name", known->name));
  }
  RETURN_IF_ERROR(CheckCluster(config, options));
  ASSIGN_OR_RETURN(const std::string from, ChooseSource(connection, options));
  return PlanNewRegion(config, options.topology, options.region, from);
}

Status AddOnHosts(const Globals& globals, const Options& options) {
  const auto begun = std::chrono::steady_clock::now();
  ASSIGN_OR_RETURN(const Connection connection, ConnectCluster(globals, kSourceTimeout));
  RETURN_IF_ERROR(CheckAuthority(*connection.client, kVerb));
  ASSIGN_OR_RETURN(const ClusterConfig config, PlanOnHosts(connection, options));
  const RegionConfig& region = *config.FindRegion(options.region);
  const auto earlier = FindRunning(*connection.client, "add", region);
  Journal journal(connection.client.get(), "add",
                  fmt::format("{} --from {}", region.name, region.bootstrap_from),
                  region.incarnation, earlier ? earlier->id : 0);
  journal.Begin();
  Status ready = AnnounceAndSetUp(config, region.name, options.hook);
  if (ready.ok()) ready = AwaitRegionReady(region, options.wait_s);
  if (!ready.ok()) {
    journal.End(core::JournalState::kFailed, {}, {ready.message()});
    return {ready.code(), ready.message() + "; run the same command again to continue"};
  }
  journal.End(core::JournalState::kDone, {});
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
  PrintAdded(globals, region, region.bootstrap_from, took.count(), journal.number());
  return {};
}

int Add(const Globals& globals, const Options& options) {
  const auto begun = std::chrono::steady_clock::now();
  const auto config = LoadCluster(globals);
  if (!config.ok()) return PrintError(kVerb, config.status());
  if (IsOnHosts(*config, options.topology)) {
    const Status added = AddOnHosts(globals, options);
    return added.ok() ? kExitOk : PrintError(kVerb, added);
  }
  auto turn = AwaitTurn(config->data);
  if (!turn.ok()) return PrintError(kVerb, turn.status());
  const auto connection = ConnectCluster(globals, kSourceTimeout);
  if (!connection.ok()) return PrintError(kVerb, connection.status());
  if (Status bad = CheckAuthority(*connection->client, kVerb); !bad.ok())
    return PrintError(kVerb, bad);
  std::string from;
  std::optional<Journal> journal;
  const auto region = AddOrFind(*connection, options, &from, &journal);
  if (!region.ok()) return PrintError(kVerb, region.status());
  turn->reset();  // who comes next finds the record
  Say(fmt::format(
      "{} is now a region in {}; the other regions' daemons are being restarted one at a time",
      region->name, connection->config.file));
  const Status ready = AwaitRegionReady(*region, options.wait_s);
  journal->End(ready.ok() ? core::JournalState::kDone : core::JournalState::kFailed, {},
               ready.ok() ? std::vector<std::string>() : std::vector{ready.message()});
  if (!ready.ok()) {
    return PrintError(
        kVerb, ready,
        region->nodes.empty()
            ? "the operation continues in the background; run the same command again to follow it"
            : "it continues by itself; `homeport node list` shows its progress");
  }
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
  PrintAdded(globals, *region, from, took.count(), journal->number());
  Say(
      fmt::format("users can be created there (--home {0}) and moved there (`homeport user migrate "
                  "NAME --to {0}`); `homeport verify` compares it with the others",
                  region->name));
  return kExitOk;
}

// ---- on a machine of its own

int Make(const Globals& globals, const Options& options) {
  constexpr const char* kMake = "region make";
  const auto config = LoadCluster(globals);
  if (!config.ok()) return PrintError(kMake, config.status());
  for (const std::string& name : {options.region, options.from}) {
    if (Status bad = CheckRegion(*config, name); !bad.ok()) return PrintError(kMake, bad);
  }
  if (options.region == options.from) {
    return PrintError(kMake, Status::BadRequest("a region cannot bootstrap from itself"));
  }
  const RegionConfig& region = *config->FindRegion(options.region);
  const Status made = MakeRegionDirectories(*config, region, options.from);
  if (!made.ok()) return PrintError(kMake, made);
  const std::string dir = config->DirectoryOf(region);
  if (globals.format == Format::kJson) {
    PrintJson({{"region", region.name}, {"from", options.from}, {"directory", dir}});
  } else {
    PrintLine(dir);
  }
  const std::string role =
      region.nodes.empty() ? "" : fmt::format(" --role node --node {}", region.nodes[0].number);
  Say(fmt::format("created; `homeportd --config {} --region {}{}` bootstraps it from {}",
                  config->file, region.name, role, options.from));
  return kExitOk;
}

}  // namespace

void AddRegionMake(CommandLine& line, flags::App* region) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<Options>();
  flags::App* make = line.Add(region, "make", "Create a new region's directories on this machine",
                              [&globals, options] { return Make(globals, *options); });
  make->example("homeport region make eu --from sh --config /etc/homeport/cluster.toml");
  make->add_option("region", options->region,
                   "The name of the region, which cluster.toml must already list")
      ->required()
      ->type_name("NAME");
  make->add_option("--from", options->from, "Start from a snapshot of this region")
      ->required()
      ->type_name("REGION");
}

void AddRegionAdd(CommandLine& line, flags::App* region) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<Options>();
  flags::App* add = line.Add(region, "add", "Add a region to a running cluster",
                             [&globals, options] { return Add(globals, *options); });
  add->example("homeport region add eu --from sh --data ./cluster");
  add->add_option("region", options->region, "The name of the new region")
      ->required()
      ->type_name("NAME");
  add->add_option("--from", options->from,
                  "Start from a snapshot of this region (default: the first region that\n"
                  "is ready)")
      ->type_name("REGION");
  add->add_option("--topology", options->topology,
                  "For a cluster on separate hosts: the topology file that lists the region")
      ->type_name("FILE");
  AddHookOption(add, &options->hook);
  add->add_option("--groups", options->groups, "The number of replica groups (three replicas each)")
      ->capture_default_str();
  add->add_option("--nodes", options->nodes,
                  "The number of nodes, each in its own zone (default: one daemon)");
  add->add_option("--base-port", options->base_port,
                  "The first port to use; 0 picks free ports. The region needs 9 ports,\n"
                  "6 more for each additional replica group, and 3 more for each node");
  add->add_option("--wait", options->wait_s, "Seconds to wait until the region serves")
      ->capture_default_str();
}

}  // namespace homeport::cli
