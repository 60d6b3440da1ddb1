// homeport region remove: takes a region, or a former incarnation of one, out of the cluster.
//
// A live region is drained and then failed over, so that every id and name that points to it has a
// successor. When its tail is reconciled, only its name and number stay in the configuration.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>

#include "cli/common/journal.h"
#include "cli/common/verbs.h"
#include "cli/failover/tail.h"
#include "cli/hosts/layout.h"
#include "cli/hosts/membership.h"
#include "cli/hosts/plan.h"
#include "cli/hosts/subprocess.h"
#include "cli/local/make_region.h"
#include "cli/local/up_state.h"
#include "core/config/membership.h"

namespace homeport::cli {
namespace {

using coordination::IncarnationState;

constexpr const char* kRemoveVerb = "region remove";
constexpr std::chrono::seconds kRetireTimeout{10};

struct RemoveOptions {
  std::string region;
  std::string to;
  std::string confirm;
  std::string hook;
  std::string rate = "200/s";
  bool abandon_tail = false;
  int wait_s = 60;
};

Result<std::vector<std::string>> DestinationsOf(const ClusterConfig& config,
                                                const core::Takeovers& failovers,
                                                const RemoveOptions& options) {
  std::vector<std::string> to = SplitCommas(options.to);
  for (const std::string& name : to) RETURN_IF_ERROR(CheckRegion(config, name));
  for (const core::RegionConfig& other : config.regions) {
    if (options.to.empty() && other.name != options.region &&
        !failovers.IsDead(other.incarnation)) {
      to.push_back(other.name);
    }
  }
  if (to.empty()) return Status::Refused(options.region + " is the only live region");
  return to;
}

// The commands' own advice, such as how to undo a drain, does not apply here.
Status RunQuietly(const Globals& globals, const std::vector<std::string>& arguments) {
  ProgramCall call = OwnCall(globals, arguments);
  call.captures = true;
  ASSIGN_OR_RETURN(const ProgramOutcome outcome, RunProgram(call));
  return outcome.exit_code == 0 ? Status() : ErrorOfCommand(outcome.exit_code, outcome.err);
}

Status Retire(const Globals& globals, const RemoveOptions& options,
              const std::vector<std::string>& to) {
  Say(fmt::format("moving the users of {} to {}; `homeport history` shows the progress",
                  options.region, fmt::join(to, ", ")));
  RETURN_IF_ERROR(
      RunQuietly(globals, {"region", "drain", fmt::format("--to={}", fmt::join(to, ",")),
                           "--rate=" + options.rate, "--", options.region}));
  Say(fmt::format("making {} its successor", to.front()));
  return RunQuietly(globals, {"region", "failover", "apply", "--to=" + to.front(),
                              "--confirm=" + options.region, "--", options.region});
}

// An incarnation whose bootstrap has not ended has no users and no entries, so it needs no
// successor. It is retired in the store first, so that it cannot begin to serve after all.
Status Abandon(FailoverCluster& cluster, core::Incarnation incarnation) {
  ASSIGN_OR_RETURN(
      const auto found,
      cluster.store().Read(coordination::Get{coordination::IncarnationKey(incarnation)},
                           kRetireTimeout));
  for (const coordination::Row& row : found.rows) {
    ASSIGN_OR_RETURN(auto record, coordination::DecodeIncarnation(row.value));
    if (record.state == IncarnationState::kRetired) return {};
    if (std::exchange(record.state, IncarnationState::kRetired) != IncarnationState::kJoining)
      break;
    const coordination::CompareAndSet retire{
        coordination::NewToken(),
        {{row.key, row.revision,
          coordination::Write{coordination::EncodeIncarnation(record), {}}}}};
    ASSIGN_OR_RETURN(const auto written,
                     cluster.store().AskFor<coordination::Compared>(retire, kRetireTimeout));
    if (written.done) return {};
  }
  return Status::Unavailable("the region has just begun to serve; run the command again");
}

bool HasNeverServed(const coordination::TakeoverView& view, const core::RegionConfig& region) {
  const auto known = view.incarnations.find(region.incarnation);
  return known != view.incarnations.end() && (known->second.state == IncarnationState::kJoining ||
                                              known->second.state == IncarnationState::kRetired);
}

Status CheckTail(FailoverCluster& cluster, const core::RegionConfig& region,
                 const RemoveOptions& options) {
  if (options.abandon_tail) return {};
  ASSIGN_OR_RETURN(const Tail tail, AwaitTail(cluster, region, options.wait_s));
  if (tail.waits_for.empty()) return {};
  return Status::Refused(fmt::format(
      "{} may have acknowledged writes that no other region has: {}. Start its processes and run "
      "this again, or give those writes up for good with --abandon-tail",
      region.name, tail.waits_for));
}

Status TellCluster(const ClusterConfig& before, const ClusterConfig& after,
                   const core::RegionConfig& region, const std::string& hook) {
  if (IsUp(before.data)) return WriteRegions(after);  // The supervisor follows the file.
  RETURN_IF_ERROR(PublishMembership(after));
  RETURN_IF_ERROR(WriteRegions(after));
  if (!IsPlan(after)) {
    Say(fmt::format("stop the replicas and stores of {}; its nodes stop by themselves",
                    region.name));
    return {};
  }
  const std::set<std::string> hosts = HostNamesOf(before, &region);
  RETURN_IF_ERROR(WriteBundles(after));
  for (const HostProcess& process : HostProcessesOf(after)) {
    if (process.region != nullptr || !hosts.contains(process.host)) continue;
    Say(fmt::format("keep {}: it still runs {}, of the coordination store", process.host,
                    process.name));
  }
  const Status delivered = DeliverBundles(after, hosts, hook);
  if (!delivered.ok()) Say("the region is removed; set up the remaining hosts with their bundles");
  return {};
}

Status RemoveFromCluster(const Globals& globals, const RemoveOptions& options) {
  ASSIGN_OR_RETURN(ClusterConfig config, LoadCluster(globals));
  ASSIGN_OR_RETURN(const auto turn, AwaitTurn(config.data));
  RETURN_IF_ERROR(PullMembership(&config).status());
  ASSIGN_OR_RETURN(const auto cluster, FailoverCluster::Connect(globals, ""));
  config = cluster->config();
  RETURN_IF_ERROR(CheckRegion(config, options.region));
  RETURN_IF_ERROR(CheckAuthority(cluster->client(), kRemoveVerb));
  RETURN_IF_ERROR(CheckFinalized(config, "removing a region"));
  const core::RegionConfig& region = *config.FindRegion(options.region);
  ASSIGN_OR_RETURN(const coordination::TakeoverView view, cluster->View());
  const bool is_abandoned = HasNeverServed(view, region);
  const bool is_live = !is_abandoned && !view.record.state.committed.IsDead(region.incarnation);
  ASSIGN_OR_RETURN(const auto to, DestinationsOf(config, view.record.state.committed, options));
  if (options.confirm != options.region) {
    return Status::BadRequest(
        fmt::format("this {}removes {} for good; if that is what you want, add --confirm={}",
                    is_live ? fmt::format("moves its users to {} and ", fmt::join(to, ", ")) : "",
                    region.name, region.name));
  }
  if (is_live) RETURN_IF_ERROR(Retire(globals, options, to));
  // The first connection may have been to the region that has just stopped serving.
  ASSIGN_OR_RETURN(const auto rest, FailoverCluster::Connect(globals, to.front()));
  RETURN_IF_ERROR(is_abandoned ? Abandon(*rest, region.incarnation)
                               : CheckTail(*rest, region, options));
  Journal journal(&rest->client(), "remove", region.name, region.incarnation);
  journal.Begin();
  ClusterConfig after = config;
  core::RemoveRegion(region.incarnation, &after);
  if (is_abandoned) after.removed.back().bootstrap_from = to.front();
  const Status told = TellCluster(config, after, region, options.hook);
  journal.End(told.ok() ? core::JournalState::kDone : core::JournalState::kFailed,
              {{"tail_abandoned", options.abandon_tail}});
  RETURN_IF_ERROR(told);
  if (globals.format == Format::kJson) {
    PrintJson({{"region", region.name},
               {"incarnation", region.incarnation.value()},
               {"journal", journal.number()}});
  } else {
    PrintLine(fmt::format("{} is removed; its directories, such as {}, can be deleted", region.name,
                          config.DirectoryOf(region)));
  }
  return {};
}

}  // namespace

void AddRegionRemove(CommandLine& line, flags::App* region) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<RemoveOptions>();
  flags::App* remove = line.Add(
      region, "remove", "Move a region's users away and remove it from the cluster for good",
      [&globals, options] {
        const Status removed = RemoveFromCluster(globals, *options);
        return removed.ok() ? kExitOk : PrintError(kRemoveVerb, removed);
      });
  remove->example("homeport region remove eu --to sh --confirm=eu");
  remove->add_option("region", options->region, "The region, or a former incarnation such as sh-1")
      ->required()
      ->type_name("REGION");
  remove->add_option("--to", options->to, "Move its users to these regions (default: all others)")
      ->type_name("REGION,...");
  remove->add_option("--confirm", options->confirm, "The region's name again")->type_name("REGION");
  remove->add_option("--rate", options->rate, "How many users to move per second; 0 is no limit")
      ->capture_default_str();
  remove->add_flag("--abandon-tail", options->abandon_tail,
                   "Remove a failed region although writes that only it has are lost");
  remove->add_option("--wait", options->wait_s, "Seconds to wait until its tail is reconciled")
      ->capture_default_str();
  AddHookOption(remove, &options->hook);
}

}  // namespace homeport::cli
