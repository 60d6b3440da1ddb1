// homeport region failover plan | apply | verify | status | abort: another region goes on for one
// that is dead. docs/internals/failover.md, docs/operate/operations.md.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "cli/common/journal.h"
#include "cli/common/verbs.h"
#include "cli/failover/dead_region.h"
#include "cli/failover/failover_facts.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "daemon/coordination/region_takeovers.h"

namespace homeport::cli {
namespace {

using coordination::TakeoverView;
using core::Incarnation;

constexpr std::chrono::milliseconds kLookEvery{100};
constexpr std::chrono::seconds kStoreTimeout{10};
constexpr std::chrono::seconds kCloseWithin{10};

struct Options {
  std::string dead;
  std::string heir;
  std::string also_dead;  // "ca,us"
  std::string confirm;
  uint64_t max_missing = 0;
  int wait_s = 60;
};

Result<FailoverSides> SidesOf(const ClusterConfig& config, const Options& options) {
  FailoverSides sides;
  RETURN_IF_ERROR(CheckRegion(config, options.heir));
  sides.heir = config.FindRegion(options.heir);
  std::vector<std::string> names = SplitCommas(options.also_dead);
  names.push_back(options.dead);
  for (const std::string& name : names) {
    RETURN_IF_ERROR(CheckRegion(config, name));
    if (name == options.heir) {
      return Status::BadRequest(fmt::format("{} cannot be failed over to itself", name));
    }
    if (!sides.IsDead(name)) sides.dead.push_back(config.FindRegion(name));
  }
  std::sort(sides.dead.begin(), sides.dead.end(),
            [](const auto* a, const auto* b) { return a->incarnation < b->incarnation; });
  return sides;
}

std::string ArgumentsOf(const Options& options) {
  std::string arguments = fmt::format("{} --to {}", options.dead, options.heir);
  if (!options.also_dead.empty()) arguments += " --also-dead " + options.also_dead;
  return arguments;
}

// ---- plan

int Plan(const Globals& globals, const Options& options) {
  constexpr const char* kVerb = "region failover plan";
  const auto config = LoadCluster(globals);
  if (!config.ok()) return PrintError(kVerb, config.status());
  if (const auto sides = SidesOf(*config, options); !sides.ok()) {
    return PrintError(kVerb, sides.status());
  }
  const auto cluster = FailoverCluster::Connect(globals, options.heir);
  if (!cluster.ok()) return PrintError(kVerb, cluster.status());
  const auto sides = SidesOf((*cluster)->config(), options);
  const auto facts = (*cluster)->Gather(*sides);
  if (!facts.ok()) return PrintError(kVerb, facts.status());
  const FailoverPlan plan = MakeFailoverPlan(*facts);
  if (globals.format == Format::kJson) {
    PrintJson(ToJson(*facts, plan));
    return kExitOk;
  }
  Print(*facts, plan);
  Say(fmt::format(
      "nothing was changed; to fail over, run `homeport region failover apply {} --confirm={}`",
      ArgumentsOf(options), options.dead));
  return kExitOk;
}

// ---- apply

class Application {
 public:
  // `order`: a random number by which the takeover is known.
  Application(FailoverCluster& cluster, const Options& options, const FailoverSides& sides,
              uint64_t order)
      : cluster_(cluster),
        options_(options),
        sides_(sides),
        end_(core::SteadyNow() + std::chrono::seconds(options.wait_s)),
        order_(order) {}

  // The takeover that was committed. `journal` is told what is missing before there is no way back.
  Result<core::Takeover> Run(FailoverFacts facts, Journal* journal) {
    RETURN_IF_ERROR(BringOver(&facts));
    missing_ = MakeFailoverPlan(facts).missing;
    if (missing_ > options_.max_missing) {
      return Status::Refused(
          fmt::format("{0} entries that {1} committed are in no surviving region, and at most {2} "
                      "may be missing. Start replicas of {1} if you can, or accept this with "
                      "--max-missing {0}; the entries are reconciled when its disks return",
                      missing_, options_.dead, options_.max_missing));
    }
    journal->End(core::JournalState::kRunning, {{"missing", missing_}});
    ASSIGN_OR_RETURN(const uint64_t attempt, Begin());
    // Who lives, or has just come up again, is refused from now on: what its writers took until now
    // ends here.
    for (size_t i = 0; i < sides_.dead.size(); ++i) {
      if (!facts.dead[i].recoverable) continue;
      const auto closed = CloseStreams(cluster_.context(), cluster_.config(), *sides_.dead[i],
                                       cluster_.store(), kCloseWithin);
      if (!closed.ok()) {
        Say(
            fmt::format("cannot fence the old writer of {}, which may keep writing until it learns "
                        "of the failover: {}",
                        sides_.dead[i]->name, closed.status().message()));
      }
    }
    return Follow(attempt);
  }
  uint64_t missing() const { return missing_; }
  // The regions take it from there, whatever becomes of who ordered it.
  bool has_begun() const { return has_begun_; }

 private:
  // What only the replicas of the dead have is committed, and pulled by those that live.
  Status BringOver(FailoverFacts* facts) {
    std::vector<StreamWriters> writers;  // until all is read
    for (size_t i = 0; i < sides_.dead.size(); ++i) {
      if (!facts->dead[i].recoverable) continue;
      auto closed = CloseStreams(cluster_.context(), cluster_.config(), *sides_.dead[i],
                                 cluster_.store(), kCloseWithin);
      if (!closed.ok()) {
        Say(fmt::format("cannot recover the entries that only the replicas of {} have: {}",
                        sides_.dead[i]->name, closed.status().ToString()));
        continue;
      }
      for (const auto& [stream, writer] : *closed) {
        facts->dead[i].committed[stream] = writer->Status().committed.value();
      }
      writers.push_back(std::move(closed).value());
    }
    if (writers.empty()) return {};
    std::string told;
    while (true) {
      const uint64_t missing = MakeFailoverPlan(*facts).missing;
      if (missing == 0) return {};
      Tell(&told, fmt::format("{} entries are still to be pulled from the replicas of {}", missing,
                              options_.dead));
      if (core::SteadyNow() > end_) return {};  // the caller looks at what is missing
      std::this_thread::sleep_for(kLookEvery);
      ASSIGN_OR_RETURN(facts->live, cluster_.LiveReports(sides_));
    }
  }

  Result<uint64_t> Begin() {
    coordination::TakeoverOrder order;
    for (const core::RegionConfig* region : sides_.dead) order.dead.push_back(region->incarnation);
    order.heir = sides_.heir->incarnation;
    order.by = WhoAsks();
    order.at = core::WallNow();
    order.order = order_;
    coordination::BeginTakeover begin(order, router::IncarnationsOf(cluster_.config()),
                                      coordination::Token(core::RandomBits() | 1));
    RETURN_IF_ERROR(cluster_.store().Run(begin, kStoreTimeout));
    has_begun_ = true;
    return begin.attempt();
  }

  Result<core::Takeover> Follow(uint64_t attempt) {
    std::string told;
    while (true) {
      ASSIGN_OR_RETURN(const TakeoverView view, cluster_.View());
      const auto& under_way = view.record.state.attempt;
      if (!under_way || under_way->id != attempt) {
        const core::Takeover* death =
            view.record.state.committed.DeathOf(sides_.dead.front()->incarnation);
        if (death != nullptr) return *death;
        return Status::Refused("the failover was aborted by " + view.record.aborted_by);
      }
      std::string awaited;
      for (const Incarnation one : view.Awaited()) {
        awaited += (awaited.empty() ? "" : ", ") + view.NameOf(one);
      }
      Tell(&told, awaited.empty()
                      ? fmt::format("waiting for {} to complete the failover", options_.heir)
                      : fmt::format("waiting for {} to {}", awaited,
                                    under_way->filling
                                        ? "apply all entries up to the cut"
                                        : "stop replaying and report the applied positions"));
      if (core::SteadyNow() > end_) {
        return Status::Unavailable(fmt::format(
            "the failover did not finish within {} s and is still running: {}; `homeport region "
            "failover status` shows its progress, and `abort` cancels it",
            options_.wait_s, told));
      }
      std::this_thread::sleep_for(kLookEvery);
    }
  }

  static void Tell(std::string* told, std::string what) {
    if (*told == what) return;
    Say(what);
    *told = std::move(what);
  }

  FailoverCluster& cluster_;
  const Options& options_;
  const FailoverSides& sides_;
  const core::Instant end_;
  const uint64_t order_;
  bool has_begun_ = false;
  uint64_t missing_ = 0;
};

int Apply(const Globals& globals, const Options& options) {
  constexpr const char* kVerb = "region failover apply";
  const auto config = LoadCluster(globals);
  if (!config.ok()) return PrintError(kVerb, config.status());
  if (const auto sides = SidesOf(*config, options); !sides.ok()) {
    return PrintError(kVerb, sides.status());
  }
  const auto cluster = FailoverCluster::Connect(globals, options.heir);
  if (!cluster.ok()) return PrintError(kVerb, cluster.status());
  if (Status bad = CheckAuthority((*cluster)->client(), kVerb); !bad.ok())
    return PrintError(kVerb, bad);
  const auto sides = SidesOf((*cluster)->config(), options);
  auto facts = (*cluster)->Gather(*sides);
  if (!facts.ok()) return PrintError(kVerb, facts.status());
  if (globals.format == Format::kTable) Print(*facts, MakeFailoverPlan(*facts));
  if (options.confirm != options.dead) {
    return PrintError(
        kVerb,
        Status::BadRequest(
            options.confirm.empty()
                ? fmt::format("after a failover, this incarnation of {} can never serve again",
                              options.dead)
                : fmt::format("--confirm={} does not match {}", options.confirm, options.dead)),
        fmt::format("if that is what you want, add --confirm={}", options.dead));
  }
  Journal journal(&(*cluster)->client(), "failover", ArgumentsOf(options),
                  sides->dead.front()->incarnation);
  journal.Begin();
  const core::Instant begun = core::SteadyNow();
  Application application(**cluster, options, *sides, journal.id());
  const auto takeover = application.Run(std::move(*facts), &journal);
  if (!takeover.ok()) {
    // Its heir writes down how it ends.
    const bool goes_on =
        application.has_begun() && takeover.status().code() == core::Code::kUnavailable;
    journal.End(goes_on ? core::JournalState::kRunning : core::JournalState::kFailed,
                {{"missing", application.missing()}}, {takeover.status().ToString()});
    return PrintError(kVerb, takeover.status());
  }
  const double seconds = std::chrono::duration<double>(core::SteadyNow() - begun).count();
  journal.End(core::JournalState::kDone, {{"missing", application.missing()}},
              router::JournalLinesOf((*cluster)->config(), *takeover));
  if (globals.format == Format::kJson) {
    PrintJson({{"region", options.dead},
               {"heir", options.heir},
               {"takeover", takeover->number},
               {"missing", application.missing()},
               {"seconds", seconds},
               {"journal", journal.number()}});
    return kExitOk;
  }
  PrintLine(fmt::format("{} is now the successor of {}: failover {} finished after {:.1f} s",
                        options.heir, options.dead, takeover->number, seconds));
  Say(fmt::format("to check the result, run `homeport region failover verify {}`", options.dead));
  return kExitOk;
}

// ---- verify

// What is not well yet; empty: all is.
std::vector<std::string> Troubles(const core::Takeovers& takeovers, const core::RegionConfig& dead,
                                  const std::vector<router::RegionReport>& live,
                                  const std::string& heir) {
  std::vector<std::string> troubles;
  for (const router::RegionReport& report : live) {
    if (!report.takeovers.IsDead(dead.incarnation)) {
      troubles.push_back(fmt::format("{} has not learned of the failover", report.region));
    }
    for (const auto& stream : report.streams) {
      if (stream.stream.incarnation() != dead.incarnation) continue;
      const uint64_t cut = takeovers.CutOf(stream.stream).value();
      if (stream.applied == cut) continue;
      troubles.push_back(fmt::format("{} has applied {}/{} up to entry {}, but the cut is at {}",
                                     report.region, dead.name, stream.stream.shard().value(),
                                     stream.applied, cut));
    }
    if (report.region == heir && !report.ready) troubles.push_back(heir + " is not ready");
  }
  return troubles;
}

int VerifyTaken(const Globals& globals, const Options& options) {
  constexpr const char* kVerb = "region failover verify";
  const auto cluster = FailoverCluster::Connect(globals, "");
  if (!cluster.ok()) return PrintError(kVerb, cluster.status());
  const ClusterConfig& config = (*cluster)->config();
  if (Status bad = CheckRegion(config, options.dead); !bad.ok()) return PrintError(kVerb, bad);
  const core::RegionConfig& dead = *config.FindRegion(options.dead);
  const core::Instant end = core::SteadyNow() + std::chrono::seconds(options.wait_s);
  std::vector<std::string> troubles;
  std::string heir;
  while (true) {
    const auto view = (*cluster)->View();
    if (!view.ok()) return PrintError(kVerb, view.status());
    const core::Takeovers& takeovers = view->record.state.committed;
    if (!takeovers.IsDead(dead.incarnation)) {
      return PrintError(
          kVerb, Status::BadRequest(options.dead + " was not failed over"),
          "`homeport region failover status` shows whether a failover is in progress");
    }
    heir = view->NameOf(takeovers.HeirOf(dead.incarnation));
    const auto live = (*cluster)->LiveReports({{&dead}, nullptr});
    troubles = live.ok() ? Troubles(takeovers, dead, *live, heir)
                         : std::vector<std::string>{live.status().message()};
    if (troubles.empty() || core::SteadyNow() > end) break;
    std::this_thread::sleep_for(kLookEvery);
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"region", options.dead},
               {"heir", heir},
               {"well", troubles.empty()},
               {"troubles", troubles}});
  } else if (troubles.empty()) {
    PrintLine(
        fmt::format("{} is the successor of {}, and every surviving region has applied all entries "
                    "up to the cut",
                    heir, options.dead));
  }
  for (const std::string& trouble : troubles) Say(trouble);
  return troubles.empty() ? kExitOk : kExitFailed;
}

// ---- status, abort

Json ToJson(const TakeoverView& view) {
  const auto names = [&](const std::vector<Incarnation>& all) {
    Json list = Json::array();
    for (const Incarnation one : all) list.push_back(view.NameOf(one));
    return list;
  };
  Json json = {{"takeovers", Json::array()}, {"attempt", nullptr}};
  for (const core::Takeover& one : view.record.state.committed.all()) {
    json["takeovers"].push_back(
        {{"number", one.number}, {"dead", names(one.dead)}, {"heir", view.NameOf(one.heir)}});
  }
  if (const auto& attempt = view.record.state.attempt) {
    json["attempt"] = {{"id", attempt->id},
                       {"dead", names(attempt->dead)},
                       {"heir", view.NameOf(attempt->heir)},
                       {"phase", attempt->filling ? "filling" : "asking"},
                       {"waits_for", names(view.Awaited())},
                       {"by", view.record.by},
                       {"at", FormatTime(view.record.at.count())}};
  }
  return json;
}

int ShowStatus(const Globals& globals) {
  constexpr const char* kVerb = "region failover status";
  const auto cluster = FailoverCluster::Connect(globals, "");
  if (!cluster.ok()) return PrintError(kVerb, cluster.status());
  const auto view = (*cluster)->View();
  if (!view.ok()) return PrintError(kVerb, view.status());
  const Json json = ToJson(*view);
  if (globals.format == Format::kJson) {
    PrintJson(json);
    return kExitOk;
  }
  Table table({"TAKEOVER", "DEAD", "HEIR"});
  for (const Json& one : json["takeovers"]) {
    table.Add({std::to_string(one["number"].get<uint32_t>()),
               fmt::format("{}", fmt::join(one["dead"].get<std::vector<std::string>>(), ", ")),
               one["heir"].get<std::string>()});
  }
  if (!table.empty()) table.Print();
  if (view->record.state.attempt) {
    const auto awaited = json["attempt"]["waits_for"].get<std::vector<std::string>>();
    PrintLine(view->DescribeAttempt());
    PrintLine(fmt::format(
        "  {}; waiting for {}", json["attempt"]["phase"].get<std::string>(),
        awaited.empty() ? "the successor region" : fmt::format("{}", fmt::join(awaited, ", "))));
  } else {
    PrintLine("no failover is in progress");
  }
  return kExitOk;
}

int Abort(const Globals& globals) {
  constexpr const char* kVerb = "region failover abort";
  const auto cluster = FailoverCluster::Connect(globals, "");
  if (!cluster.ok()) return PrintError(kVerb, cluster.status());
  if (Status bad = CheckAuthority((*cluster)->client(), kVerb); !bad.ok())
    return PrintError(kVerb, bad);
  const auto view = (*cluster)->View();
  if (!view.ok()) return PrintError(kVerb, view.status());
  const auto& attempt = view->record.state.attempt;
  if (!attempt) return PrintError(kVerb, Status::BadRequest("no failover is in progress"));
  coordination::AbortTakeover abort(attempt->id, WhoAsks(),
                                    coordination::Token(core::RandomBits() | 1));
  const Status aborted = (*cluster)->store().Run(abort, kStoreTimeout);
  if (!aborted.ok()) return PrintError(kVerb, aborted);
  Journal journal(&(*cluster)->client(), "failover abort", view->NameOf(attempt->dead.front()),
                  attempt->dead.front());
  journal.End(core::JournalState::kDone, {}, {view->DescribeAttempt()});
  // Whoever ordered it may have ended long ago.
  Journal ordered(
      &(*cluster)->client(), "failover",
      fmt::format("{} --to {}", view->NameOf(attempt->dead.front()), view->NameOf(attempt->heir)),
      attempt->dead.front(), view->record.order);
  ordered.End(core::JournalState::kStopped, {}, {"aborted by " + WhoAsks()});
  if (globals.format == Format::kJson) {
    PrintJson({{"aborted", attempt->id}, {"journal", journal.number()}});
  } else {
    PrintLine("aborted: " + view->DescribeAttempt());
  }
  return kExitOk;
}

}  // namespace

void AddFailover(CommandLine& line, flags::App* region) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<Options>();
  flags::App* noun =
      region->add_subcommand("failover", "Hand a failed region's users to a successor region");
  noun->require_subcommand(1);
  noun->fallthrough();
  const auto add_sides = [&](flags::App* verb) {
    verb->add_option("region", options->dead, "The failed region")->required()->type_name("REGION");
    verb->add_option("--to", options->heir, "The successor region, which becomes the users' home")
        ->required()
        ->type_name("REGION");
    verb->add_option("--also-dead", options->also_dead,
                     "Other regions that are down and are failed over with the first,\n"
                     "separated by commas")
        ->type_name("REGIONS");
  };
  const auto add_wait = [&](flags::App* verb) {
    verb->add_option("--wait", options->wait_s, "How long to wait for the live regions")
        ->type_name("SECONDS")
        ->capture_default_str();
  };
  add_sides(line.Add(noun, "plan",
                     "Show what would be missing after a failover, and change nothing",
                     [&globals, options] { return Plan(globals, *options); })
                ->example("homeport region failover plan sh --to hk"));
  flags::App* apply = line.Add(noun, "apply", "Permanently fail a region over to its successor",
                               [&globals, options] { return Apply(globals, *options); });
  apply->example("homeport region failover apply sh --to hk --confirm=sh");
  add_sides(apply);
  add_wait(apply);
  apply
      ->add_option("--confirm", options->confirm,
                   "The failed region's name, as confirmation. Without it, the command\n"
                   "only says what it would do")
      ->type_name("REGION");
  apply
      ->add_option("--max-missing", options->max_missing,
                   "Refuse if more than this many entries are known to be missing")
      ->type_name("N")
      ->check([](const std::string& text) {  // -1 would be read as all there could ever be
        return text.starts_with('-') ? "expected a number from 0 on, found " + text : "";
      })
      ->capture_default_str();
  flags::App* verify =
      line.Add(noun, "verify",
               "Check that every live region has completed a failover and that the\n"
               "successor is ready",
               [&globals, options] { return VerifyTaken(globals, *options); });
  verify->example("homeport region failover verify sh");
  verify->add_option("region", options->dead, "The region that was failed over")
      ->required()
      ->type_name("REGION");
  add_wait(verify);
  line.Add(noun, "status", "List past failovers and the attempt in progress",
           [&globals] { return ShowStatus(globals); })
      ->example("homeport region failover status");
  line.Add(noun, "abort", "Cancel the failover attempt in progress",
           [&globals] { return Abort(globals); })
      ->example("homeport region failover abort");
}

}  // namespace homeport::cli
