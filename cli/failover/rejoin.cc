// homeport region rejoin, region failback: a region that was taken over comes back, and its users
// to it. docs/internals/return.md.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <thread>
#include <utility>

#include "cli/common/verbs.h"
#include "cli/failover/failover_facts.h"
#include "cli/failover/tail.h"
#include "cli/hosts/host_regions.h"
#include "cli/hosts/membership.h"
#include "cli/hosts/plan.h"
#include "cli/local/make_cluster.h"
#include "cli/local/make_region.h"
#include "cli/local/region_ready.h"
#include "cli/local/up_state.h"
#include "cli/migrate/homecoming.h"
#include "cli/migrate/moving.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "daemon/bootstrap/bootstrap.h"
#include "quorum_queue/server/identity.h"

namespace homeport::cli {
namespace {

using coordination::IncarnationState;
using coordination::TakeoverView;
using core::Incarnation;
using core::RegionConfig;

constexpr std::chrono::milliseconds kLookEvery{200};
constexpr size_t kNameMax = 16;

struct Options {
  std::string region;
  std::string from;
  std::string rate;
  int wait_s = 3600;
  std::string topology = {};
  std::string hook = {};
  bool no_tail = false;
};

// "sh-1": what a region's former life is called, or a later one's directory. Another one where
// another region is called so, or something is there.
std::string NameOfLife(const ClusterConfig& config, const std::string& region, Incarnation number) {
  for (std::string more;; more += 'x') {
    const std::string end = fmt::format("-{}{}", number.value(), more);
    const std::string name = region.substr(0, kNameMax - std::min(end.size(), kNameMax)) + end;
    bool is_its_own = false;  // directory
    bool is_taken = false;
    for (const RegionConfig* one : config.AllIncarnations()) {
      const bool is_there = one->DirectoryName() == name;
      is_its_own |= is_there && one->incarnation == number;
      is_taken |= one->name == name || (is_there && one->incarnation != number);
    }
    if (!is_taken && (is_its_own || CheckUnused(config.data + '/' + name).ok())) return name;
  }
}

// ---- rejoin

struct Lives {
  RegionConfig former;
  RegionConfig next;
};

// The new life answers where the old one did, but for its replicas.
Result<Lives> PlanLives(const ClusterConfig& config, const RegionConfig& dead) {
  const auto groups = static_cast<uint16_t>(dead.replicas.size() / 3);
  ASSIGN_OR_RETURN(const uint16_t base_port,
                   FindFreePorts(config, PortsPerRegion(groups, dead.nodes.size())));
  ASSIGN_OR_RETURN(const Incarnation number, ClaimRegionNumber(config, dead.name));
  int port = base_port;
  Lives lives{dead, NewRegion(dead.name, number, groups, &port)};
  AddNewNodes(&lives.next, dead.nodes.size(), &port);
  lives.next.placement = dead.placement;
  lives.former.name = NameOfLife(config, dead.name, dead.incarnation);
  lives.former.directory = dead.DirectoryName();
  std::swap(lives.former.gateway, lives.next.gateway);
  std::swap(lives.former.http, lives.next.http);
  std::swap(lives.former.api, lives.next.api);
  std::swap(lives.former.gateway_listen, lives.next.gateway_listen);
  std::swap(lives.former.http_listen, lives.next.http_listen);
  std::swap(lives.former.api_listen, lives.next.api_listen);
  std::swap(lives.former.api_url, lives.next.api_url);
  for (size_t i = 0; i < dead.nodes.size(); ++i) {
    core::NodeConfig& former = lives.former.nodes[i];
    core::NodeConfig& next = lives.next.nodes[i];
    former = std::exchange(next, former);
    former.number = next.number;
    former.zone = next.zone;
  }
  for (size_t i = 0; i < dead.replicas.size(); ++i)
    lives.next.replicas[i].zone = dead.replicas[i].zone;
  lives.next.directory = NameOfLife(config, dead.name, number);
  return lives;
}

// The tail is read from the directories of the life that died: on those of another one its
// processes would not start. A disk that is lost or unreadable keeps no region from coming back.
Status CheckDirectories(const ClusterConfig& config, const RegionConfig& dead) {
  const auto check = [&](const std::string& dir, uint8_t replica) -> Status {
    const auto found = quorum_queue::ReadIdentity(dir);
    if (!found.ok()) return {};
    const bool is_its = found->cluster == config.cluster &&
                        found->incarnation == dead.incarnation && found->replica == replica;
    if (is_its) return {};
    const auto part = [](uint8_t number) {
      return number == 0 ? std::string("the daemon") : fmt::format("replica {}", number);
    };
    return Status::BadRequest(
        fmt::format("{0} belongs to {1} of incarnation {2} ({3}, cluster {4}), not to {5} of "
                    "incarnation {6}, the incarnation of {7} that was failed over; nothing was "
                    "changed. Mount that incarnation's directory there or, if it is lost, move "
                    "this one away. Then run `homeport region rejoin {7}` again",
                    dir, part(found->replica), found->incarnation.value(), found->region,
                    found->cluster, part(replica), dead.incarnation.value(), dead.name));
  };
  const std::string dir = config.DirectoryOf(dead);
  RETURN_IF_ERROR(check(dir, 0));
  for (size_t i = 0; i < dead.replicas.size(); ++i) {
    const uint8_t replica = dead.NumberOfReplica(i);
    RETURN_IF_ERROR(check(fmt::format("{}/replica-{}", dir, replica), replica));
  }
  return {};
}

Status CheckMayRejoin(const ClusterConfig& config, const TakeoverView& view,
                      const RegionConfig& region, bool is_on_hosts) {
  if (!view.record.state.committed.IsDead(region.incarnation)) {
    return Status::BadRequest(fmt::format(
        "{} was not failed over, so it need not rejoin; `homeport status` shows its state",
        region.name));
  }
  if (view.record.state.attempt) {
    return Status::Refused("a failover is in progress: " + view.DescribeAttempt());
  }
  if (config.AllIncarnations().size() == core::kRegionsMax) {
    return Status::BadRequest(fmt::format(
        "the cluster already has the maximum of {} regions, including former incarnations",
        core::kRegionsMax));
  }
  if (is_on_hosts) return {};
  if (IsUp(config.data)) return CheckDirectories(config, region);
  return Status::Unavailable(fmt::format(
      "the cluster in {0} is not up, or not on this machine: run `homeport up --data "
      "{0} --detach` first; for a region on its own machines, see docs/operate/operations.md",
      config.data));
}

// The region's last life before this one, whatever it is called: nullptr: there was none.
const RegionConfig* FormerOf(const ClusterConfig& config, const TakeoverView& view,
                             const RegionConfig& region) {
  const RegionConfig* last = nullptr;
  for (const RegionConfig& one : config.regions) {
    const auto known = view.incarnations.find(one.incarnation);
    const bool is_former =
        one.incarnation != region.incarnation && known != view.incarnations.end() &&
        known->second.region == region.name && known->second.state == IncarnationState::kDead;
    if (is_former && (last == nullptr || one.incarnation > last->incarnation)) last = &one;
  }
  return last;
}

// What both sides had changed when this life ended, and nobody has decided yet; as the heir knows
// it, which decided most of it.
uint64_t CountConflicts(FailoverCluster& cluster, const core::Takeovers& takeovers,
                        const RegionConfig& former) {
  const RegionConfig* heir = cluster.config().FindRegion(takeovers.HeirOf(former.incarnation));
  const auto listed = cluster.client().ConflictsOf(heir->name);
  if (!listed.ok()) return 0;
  const uint32_t death = takeovers.DeathOf(former.incarnation)->number;
  const auto count = std::count_if(listed->begin(), listed->end(),
                                   [&](const auto& one) { return one.old.takeover == death; });
  return static_cast<uint64_t>(count);
}

// Its former life may still answer at the same address: only the store knows which one lives.
Status AwaitNewLife(FailoverCluster& cluster, const RegionConfig& region, int wait_s) {
  const core::Instant end = core::SteadyNow() + std::chrono::seconds(wait_s);
  while (true) {
    ASSIGN_OR_RETURN(const TakeoverView view, cluster.View());
    const auto known = view.incarnations.find(region.incarnation);
    const bool lives =
        known != view.incarnations.end() && known->second.state == IncarnationState::kLive;
    RETURN_IF_ERROR(AwaitRegionReady(region, wait_s));
    if (lives) return {};
    if (core::SteadyNow() > end) {
      return Status::Unavailable(region.name + " has not started its new incarnation yet");
    }
    std::this_thread::sleep_for(kLookEvery);
  }
}

// Whose rows it begins with.
Result<std::string> ChooseSource(FailoverCluster& cluster, const core::Takeovers& takeovers,
                                 const RegionConfig& dead, const std::string& from) {
  const ClusterConfig& config = cluster.config();
  if (from.empty()) return config.FindRegion(takeovers.HeirOf(dead.incarnation))->name;
  RETURN_IF_ERROR(CheckRegion(config, from));
  if (takeovers.IsDead(config.FindRegion(from)->incarnation)) {
    return Status::BadRequest(
        fmt::format("{} is dead, and --from must name a live region; without --from, {} bootstraps "
                    "from its successor",
                    from, dead.name));
  }
  RETURN_IF_ERROR(CheckSource(cluster.client(), from));
  return from;
}

// `record`: in the journal, of who brings it back already.
Result<RegionConfig> RejoinOrFind(FailoverCluster& cluster, const Options& options,
                                  uint64_t* record) {
  const ClusterConfig& config = cluster.config();
  RETURN_IF_ERROR(CheckRegion(config, options.region));
  const RegionConfig& dead = *config.FindRegion(options.region);
  const bool is_on_hosts = IsOnHosts(config, options.topology);
  ASSIGN_OR_RETURN(const TakeoverView view, cluster.View());
  if (!view.record.state.committed.IsDead(dead.incarnation) &&
      FormerOf(config, view, dead) != nullptr) {
    const auto begun = FindRunning(cluster.client(), "rejoin", dead);
    if (begun) *record = begun->id;
    Say(fmt::format("{} has already started its new incarnation{}; following its progress",
                    dead.name, begun ? ", " + ByWhom(*begun) : ""));
    if (is_on_hosts) RETURN_IF_ERROR(AnnounceAndSetUp(config, dead.name, options.hook));
    return dead;
  }
  RETURN_IF_ERROR(CheckMayRejoin(config, view, dead, is_on_hosts));
  ASSIGN_OR_RETURN(const std::string from,
                   ChooseSource(cluster, view.record.state.committed, dead, options.from));
  if (is_on_hosts) {
    ASSIGN_OR_RETURN(const ClusterConfig next,
                     PlanNextIncarnation(config, options.topology, dead.name, from));
    RETURN_IF_ERROR(AnnounceAndSetUp(next, dead.name, options.hook));
    return *next.FindRegion(dead.name);
  }
  ASSIGN_OR_RETURN(const Lives lives, PlanLives(config, dead));
  RETURN_IF_ERROR(SetKilled(config.data, dead.name, false));
  RETURN_IF_ERROR(ReplaceRegion(config, dead, lives.former, lives.next, from));
  Say(
      fmt::format("{0} is starting a new incarnation from a snapshot of {1}; the former "
                  "incarnation is now called {2}, and serves the entries that only it had",
                  dead.name, from, lives.former.name));
  return lives.next;
}

int Rejoin(const Globals& globals, const Options& options) {
  constexpr const char* kVerb = "region rejoin";
  const core::Instant begun = core::SteadyNow();
  auto config = LoadCluster(globals);
  if (!config.ok()) return PrintError(kVerb, config.status());
  if (IsOnHosts(*config, options.topology)) {
    const Result<bool> pulled = PullMembership(&*config);
    if (!pulled.ok()) return PrintError(kVerb, pulled.status());
  }
  auto turn = AwaitTurn(config->data);
  if (!turn.ok()) return PrintError(kVerb, turn.status());
  auto cluster = FailoverCluster::Connect(globals, "");
  if (!cluster.ok()) return PrintError(kVerb, cluster.status());
  if (Status bad = CheckAuthority((*cluster)->client(), kVerb); !bad.ok())
    return PrintError(kVerb, bad);
  uint64_t record = 0;
  const auto region = RejoinOrFind(**cluster, options, &record);
  if (!region.ok()) return PrintError(kVerb, region.status());
  Journal journal(&(*cluster)->client(), "rejoin", options.region, region->incarnation, record);
  journal.Begin();
  turn->reset();  // who comes next finds the record
  const auto fail = [&](const Status& why) {
    journal.End(core::JournalState::kFailed, {}, {why.message()});
    return PrintError(
        kVerb, why,
        "the operation continues in the background; run the same command again to follow it");
  };
  const Status ready = AwaitNewLife(**cluster, *region, options.wait_s);
  if (!ready.ok()) return fail(ready);

  // It knows the region by now.
  auto after = FailoverCluster::Connect(globals, "");
  if (!after.ok()) return fail(after.status());
  const auto view = (*after)->View();
  if (!view.ok()) return fail(view.status());
  const RegionConfig* former = FormerOf((*after)->config(), *view, *region);
  if (former == nullptr)
    return fail(Status::Unavailable("the region's former incarnation is no longer known"));
  const auto tail = AwaitTail(**after, *former, options.no_tail ? 0 : options.wait_s);
  if (!tail.ok()) return fail(tail.status());
  const uint64_t conflicts = CountConflicts(**after, view->record.state.committed, *former);
  const double seconds = std::chrono::duration<double>(core::SteadyNow() - begun).count();
  std::vector<std::string> lines;
  if (!tail->waits_for.empty())
    lines.push_back("not all entries were reconciled: " + tail->waits_for);
  journal.End(lines.empty() ? core::JournalState::kDone : core::JournalState::kStopped,
              {{"tail_entries", tail->entries}, {"left", tail->left}, {"conflicts", conflicts}},
              lines);
  if (globals.format == Format::kJson) {
    PrintJson({{"region", region->name},
               {"incarnation", region->incarnation.value()},
               {"former", former->name},
               {"tail_entries", tail->entries},
               {"left", tail->left},
               {"waits_for", tail->waits_for},
               {"conflicts", conflicts},
               {"seconds", seconds},
               {"journal", journal.number()}});
  } else {
    PrintLine(
        fmt::format("{} is back as incarnation {} after {:.1f} s; reconciled {} entries that only "
                    "its former incarnation had, with {} conflicts",
                    region->name, region->incarnation.value(), seconds,
                    FormatCount(tail->entries - tail->left), FormatCount(conflicts)));
  }
  for (const std::string& line : lines) Say(line);
  if (conflicts > 0) Say("`homeport conflict list` shows the rows that both regions changed");
  Say(fmt::format("`homeport region failback {}` moves its users home", region->name));
  return kExitOk;
}

// ---- failback

// Who lost their home when a region died, as their epochs say: a takeover's number.
class Inheritance {
 public:
  Inheritance(const TakeoverView& view, const RegionConfig& region)
      : takeovers_(view.record.state.committed.all()) {
    for (const auto& [number, record] : view.incarnations) {
      if (record.region == region.name && record.state == IncarnationState::kDead) {
        lives_.insert(number);
      }
    }
    // An heir that died, too, gave on what it had inherited.
    std::set<Incarnation> keepers = lives_;
    for (const core::Takeover& one : takeovers_) {
      const bool is_its = std::any_of(one.dead.begin(), one.dead.end(),
                                      [&](Incarnation dead) { return keepers.contains(dead); });
      if (!is_its) continue;
      keepers.insert(one.heir);
      const bool is_alone = one.dead.size() == 1 && lives_.contains(one.dead[0]);
      (is_alone ? alone_ : of_several_).insert(one.number);
    }
  }

  bool IsOfThis(core::Uin uin, uint32_t takeover) const {
    const Incarnation birth = core::BirthIncarnation(uin);
    if (of_several_.contains(takeover)) return lives_.contains(birth);
    return alone_.contains(takeover) && (lives_.contains(birth) || !WasInherited(birth, takeover));
  }

 private:
  // By the region that died in this takeover, from the one where they were born.
  bool WasInherited(Incarnation birth, uint32_t takeover) const {
    const auto of = [&](const core::Takeover& one) { return one.number == takeover; };
    const auto death = std::find_if(takeovers_.begin(), takeovers_.end(), of);
    return std::any_of(takeovers_.begin(), death, [&](const core::Takeover& earlier) {
      return earlier.Kills(birth) && death->Kills(earlier.heir);
    });
  }

  const std::vector<core::Takeover> takeovers_;
  std::set<Incarnation> lives_;    // former ones
  std::set<uint32_t> alone_;       // in which only it died
  std::set<uint32_t> of_several_;  // then by where they were born
};

// Who came to live elsewhere only because the region died, and has not moved since.
Result<Homecoming> InheritedFrom(FailoverCluster& cluster, const RegionConfig& region) {
  ASSIGN_OR_RETURN(const TakeoverView view, cluster.View());
  const Inheritance inheritance(view, region);
  Homecoming found;
  std::set<std::string> from;
  for (const core::AccountKind kind :
       {core::AccountKind::kUser, core::AccountKind::kGroup, core::AccountKind::kPartition}) {
    ASSIGN_OR_RETURN(const auto all, cluster.client().List(kind));
    for (const router::AccountView& one : all) {
      const bool came_with_it = inheritance.IsOfThis(one.uin, one.epoch.takeover);
      if (came_with_it && one.epoch.move == 0 && one.home != region.incarnation) {
        found.moves.push_back({one.uin, region.incarnation});
        from.insert(one.home_region);
      }
    }
  }
  found.from.assign(from.begin(), from.end());
  return found;
}

int Failback(const Globals& globals, const Options& options) {
  constexpr const char* kVerb = "region failback";
  const Result<double> rate = ParseRate(options.rate);
  if (!rate.ok()) return PrintError(kVerb, rate.status());
  const auto cluster = FailoverCluster::Connect(globals, "");
  if (!cluster.ok()) return PrintError(kVerb, cluster.status());
  if (Status known = CheckRegion((*cluster)->config(), options.region); !known.ok()) {
    return PrintError(kVerb, known);
  }
  const RegionConfig& region = *(*cluster)->config().FindRegion(options.region);
  const auto view = (*cluster)->View();
  if (!view.ok()) return PrintError(kVerb, view.status());
  if (view->record.state.committed.IsDead(region.incarnation)) {
    return PrintError(kVerb, Status::Refused(region.name + " is dead"),
                      fmt::format("`homeport region rejoin {}` brings it back", region.name));
  }
  auto inherited = InheritedFrom(**cluster, region);
  if (!inherited.ok()) return PrintError(kVerb, inherited.status());
  return BringHome(globals, &(*cluster)->client(), "failback", region, std::move(*inherited),
                   *rate);
}

}  // namespace

void AddRejoin(CommandLine& line, flags::App* region) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<Options>();
  flags::App* rejoin =
      line.Add(region, "rejoin", "Start a new incarnation of a region that was failed over",
               [&globals, options] { return Rejoin(globals, *options); });
  rejoin->example("homeport region rejoin sh --from hk");
  flags::App* failback = line.Add(
      region, "failback", "Move users, groups and handle partitions back to a rejoined region",
      [&globals, options] { return Failback(globals, *options); });
  failback->example("homeport region failback sh --rate 200/s");
  for (flags::App* verb : {rejoin, failback}) {
    verb->add_option("region", options->region, "The region that was failed over")
        ->required()
        ->type_name("REGION");
  }
  rejoin
      ->add_option("--from", options->from,
                   "Start from a snapshot of this region (default: the successor)")
      ->type_name("REGION");
  rejoin
      ->add_option("--wait", options->wait_s,
                   "Seconds to wait until the region serves and its tail is reconciled")
      ->capture_default_str();
  rejoin
      ->add_option("--topology", options->topology,
                   "Start the region on the hosts that this file lists, not on its old ones")
      ->type_name("FILE");
  AddHookOption(rejoin, &options->hook);
  rejoin->add_flag("--no-tail", options->no_tail,
                   "Do not wait for the tail, because the old disks are lost or still away");
  AddRate(failback, &options->rate);
}

}  // namespace homeport::cli
