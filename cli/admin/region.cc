// homeport region drain | undrain | block | unblock: operators' orders of whole regions.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "cli/common/accounts.h"
#include "cli/common/region_orders.h"
#include "cli/common/verbs.h"
#include "cli/common/who_moves.h"
#include "cli/migrate/drained_list.h"
#include "cli/migrate/homecoming.h"
#include "cli/migrate/moving.h"
#include "core/io/clock.h"
#include "core/messaging/model/operations.h"

namespace homeport::cli {
namespace {

using core::AccountKind;
using core::Incarnation;
using core::RegionOrder;
using core::RegionState;
using core::Uin;
using router::AccountView;

constexpr std::chrono::seconds kMoveTimeout{60};
constexpr std::chrono::seconds kLookEvery{1};

struct Options {
  std::string region;
  std::string to;  // "hk,ca"
  std::string list;
  // More would take over 10 % of what those who stay get done: docs/reference/performance.md.
  std::string rate = "200/s";
};

RegionState NewOrder(Incarnation region, RegionOrder order, bool on, const RegionState* before) {
  RegionState state;
  state.region = region;
  state.order = order;
  state.on = on;
  state.number = before != nullptr ? before->number + 1 : 1;
  state.by = WhoAsks();
  state.at_ms = NowMs();
  return state;
}

// ---- drain

Result<std::vector<Incarnation>> TargetsOf(const ClusterConfig& config, const Options& options) {
  std::vector<Incarnation> to;
  for (const std::string& name : SplitCommas(options.to)) {
    RETURN_IF_ERROR(CheckRegion(config, name));
    const Incarnation incarnation = config.FindRegion(name)->incarnation;
    if (name == options.region) {
      return Status::BadRequest(fmt::format("{} cannot be drained to itself", name));
    }
    if (std::find(to.begin(), to.end(), incarnation) == to.end()) to.push_back(incarnation);
  }
  if (to.empty())
    return Status::BadRequest("name the regions that receive the users, as in --to hk,ca");
  return to;
}

// Users, groups and partitions of names at home there, or on the way there, and where each is to
// go: of all of them the same, whenever it is asked.
Result<std::vector<core::MoveHome>> WhoLivesIn(router::Client& client, const std::string& region,
                                               const std::vector<Incarnation>& to) {
  std::vector<core::MoveHome> moves;
  const auto add = [&](Uin uin) {
    const auto share = static_cast<size_t>(ShareOf(uin) * static_cast<double>(to.size()));
    moves.push_back({uin, to[std::min(share, to.size() - 1)]});
  };
  for (const AccountKind kind :
       {AccountKind::kUser, AccountKind::kGroup, AccountKind::kPartition}) {
    ASSIGN_OR_RETURN(const std::vector<AccountView> all, client.List(kind, region));
    for (const AccountView& one : all) {
      if (one.home_region == region) add(one.uin);
    }
  }
  return moves;
}

struct DrainOrder {
  RegionState state;
  bool is_new = false;  // else it was given before, by whoever
};

Result<DrainOrder> PlanDrain(const Globals& globals, const ClusterConfig& config,
                             const Options& options, const std::vector<Incarnation>& to) {
  ASSIGN_OR_RETURN(const std::vector<RegionState> known, LoadOrders(globals, config));
  const Incarnation region = config.FindRegion(options.region)->incarnation;
  for (const Incarnation target : to) {
    for (const RegionOrder order : {RegionOrder::kDrain, RegionOrder::kBlock}) {
      const RegionState* state = core::FindState(known, target, order);
      if (state == nullptr || !state->on) continue;
      return Status::Refused(DescribeOrder(config, *state) + "; choose another region");
    }
  }
  const RegionState* last = core::FindState(known, region, RegionOrder::kDrain);
  if (last != nullptr && last->on) {
    if (last->to == to) {
      Say(DescribeOrder(config, *last) + "; resuming that drain");
      return DrainOrder{*last};
    }
    return Status::Refused(fmt::format("{}; run `homeport region undrain {}` first",
                                       DescribeOrder(config, *last), options.region));
  }
  DrainOrder order{NewOrder(region, RegionOrder::kDrain, true, last), true};
  order.state.to = to;
  return order;
}

Status GiveDrain(const Globals& globals, const std::string& region, const RegionState& order) {
  ASSIGN_OR_RETURN(const Connection connection, ConnectCluster(globals, kOrderTimeout));
  return connection.client->OrderRegion(region, order).status();
}

// What is ordered instead, as the region itself knows it; empty: `order` still counts, or nobody
// answers.
std::string WhatReplaced(const Connection& connection, const RegionState& order) {
  const std::string& region = connection.config.FindRegion(order.region)->name;
  const auto report = connection.client->ReportOf(region);
  if (!report.ok()) return {};
  const RegionState* last = core::FindState(report->states, order.region, order.order);
  if (last == nullptr || last->SameOrder(order) || last->number < order.number) return {};
  return DescribeOrder(connection.config, *last);
}

// Moves until nobody is left. Who was born or came while the last ones moved goes with the next
// pass. `look`: by which it is seen who is left. `list`: where it is kept who lived there.
Status DrainAll(const Connection& look, const Options& options, const std::vector<Incarnation>& to,
                const std::string& list, Mover* mover, size_t* left) {
  const auto ask = [&] { return WhoLivesIn(*look.client, options.region, to); };
  while (true) {
    ASSIGN_OR_RETURN(std::vector<core::MoveHome> moves, mover->AskPatiently(kMoveTimeout, ask));
    *left = moves.size();
    if (moves.empty()) {
      mover->AllDone();
      return {};
    }
    std::vector<Uin> who;
    for (const core::MoveHome& move : moves) who.push_back(move.subject);
    RETURN_IF_ERROR(AddToDrainedList(list, who));
    const uint64_t before = mover->counts().moved + mover->counts().there_already;
    const bool goes_on = mover->Move(std::move(moves));
    const bool came_further = mover->counts().moved + mover->counts().there_already > before;
    if (goes_on && came_further) continue;
    ASSIGN_OR_RETURN(moves, ask());
    *left = moves.size();
    return {};
  }
}

void PrintDrained(const Options& options, const Moved& moved, size_t left, const std::string& list,
                  Format format) {
  if (format == Format::kJson) {
    return PrintJson({{"region", options.region},
                      {"moved", moved.counts.moved},
                      {"failed", moved.counts.failed},
                      {"unarrived", moved.counts.unarrived},
                      {"left", left},
                      {"seconds", moved.seconds},
                      {"list", list},
                      {"journal", moved.journal}});
  }
  Table table({"REGION", "MOVED", "FAILED", "UNARRIVED", "LEFT", "SECONDS", "JOURNAL"});
  table.Add({options.region, FormatCount(moved.counts.moved), FormatCount(moved.counts.failed),
             FormatCount(moved.counts.unarrived), FormatCount(left),
             fmt::format("{:.1f}", moved.seconds), std::to_string(moved.journal)});
  table.Print();
}

// Moves all who live there, for as long as the order counts.
int MoveAway(const Globals& globals, const Options& options, const Connection& connection,
             const Connection& look, const RegionState& order, double per_second,
             const std::string& list, Journal* journal) {
  constexpr const char* kVerb = "region drain";
  MigratorOptions moving;
  moving.per_second = per_second;
  Mover mover("drain", moving, connection.client.get(), journal);
  mover.EndWhen([&, look_at = core::SteadyNow()]() mutable -> std::string {
    if (core::SteadyNow() < look_at) return {};
    look_at = core::SteadyNow() + kLookEvery;
    return WhatReplaced(look, order);
  });
  size_t left = 0;
  const Status listed = DrainAll(look, options, order.to, list, &mover, &left);
  std::string missing;
  if (!listed.ok())
    missing = "the drain was interrupted, and it is not known which accounts remain: " +
              listed.ToString();
  if (listed.ok() && left > 0)
    missing = fmt::format("{} accounts remain in {}", left, options.region);
  if (missing.empty() && mover.counts().unarrived > 0) {
    missing = fmt::format(
        "{} accounts have left, but their new home did not confirm in time that it serves them",
        mover.counts().unarrived);
  }
  const Moved moved = mover.End(missing);
  PrintDrained(options, moved, left, list, globals.format);
  if (!mover.why_ended().empty()) {
    return PrintError(kVerb, moved.why,
                      "if you still want to drain the region, run the same command again");
  }
  if (!moved.ok) return PrintError(kVerb, moved.why, "run the same command again to move the rest");
  const auto kept = ReadDrainedList(list);
  if (kept.ok() && kept->empty()) {
    Say(fmt::format(
        "{} is drained; it had no users when this command started. If it was drained earlier from "
        "another machine, the list of its users is on that machine (see `homeport history`)",
        options.region));
    return kExitOk;
  }
  Say(
      fmt::format("{0} is drained, and {1} lists its former users; to bring them back, run "
                  "`homeport region undrain {0}`, then `homeport region refill {0}`",
                  options.region, list));
  return kExitOk;
}

int Drain(const Globals& globals, const Options& options) {
  constexpr const char* kVerb = "region drain";
  const Result<double> rate = ParseRate(options.rate);
  if (!rate.ok()) return PrintError(kVerb, rate.status());
  const auto connection = ConnectCluster(globals, kMoveTimeout);
  if (!connection.ok()) return PrintError(kVerb, connection.status());
  const ClusterConfig& config = connection->config;
  if (Status bad = CheckRegion(config, options.region); !bad.ok()) return PrintError(kVerb, bad);
  const auto to = TargetsOf(config, options);
  if (!to.ok()) return PrintError(kVerb, to.status());
  if (Status dead = CheckLives(globals, config, options.region); !dead.ok()) {
    return PrintError(kVerb, dead);
  }
  const auto order = PlanDrain(globals, config, options, *to);
  if (!order.ok()) return PrintError(kVerb, order.status());
  const auto look = ConnectToLook(globals);
  if (!look.ok()) return PrintError(kVerb, look.status());
  if (Status bad = CheckAuthority(*look->client, kVerb, core::Role::kOperator); !bad.ok())
    return PrintError(kVerb, bad);
  const auto list = FindDrainedList(globals, options.region, options.list);
  if (!list.ok()) return PrintError(kVerb, list.status());
  // Before anything is ordered: without it nobody could be brought back.
  if (Status kept = AddToDrainedList(*list, {}); !kept.ok()) {
    return PrintError(kVerb, kept,
                      "name a file for the list of the drained users with --list FILE");
  }
  router::Client& client = *connection->client;
  Journal journal(&client, "drain", fmt::format("{} --to {}", options.region, options.to),
                  config.FindRegion(options.region)->incarnation);
  std::vector<std::string> lines = MovesUsersOf({options.region});
  for (std::string& line : CommittedLines(client, options.region)) lines.push_back(line);
  lines.push_back("who lived there is in " + *list);
  journal.Begin(std::move(lines));
  if (Status second = journal.GiveWay(); !second.ok()) {
    return PrintError(kVerb, second, kAfterTheOther);
  }
  const Status given = order->is_new ? GiveDrain(globals, options.region, order->state) : Status();
  if (!given.ok()) {
    journal.End(core::JournalState::kFailed, {}, {given.message()});
    return PrintError(kVerb, given);
  }
  journal.WriteBy(look->client.get());
  return MoveAway(globals, options, *connection, *look, order->state, *rate, *list, &journal);
}

// ---- the others

// Gives it to all of `at` that can be reached, the first one deciding.
int Give(const Globals& globals, const char* verb, const Connection& connection,
         const RegionState& order, const std::vector<std::string>& at, bool is_new) {
  router::Client& client = *connection.client;
  const std::string name = connection.config.FindRegion(order.region)->name;
  std::vector<std::string> told;
  std::vector<std::pair<std::string, std::string>> not_told;
  Status failed;
  for (const std::string& region : at) {
    const Result<bool> taken = client.OrderRegion(region, order);
    if (taken.ok()) {
      told.push_back(region);
      continue;
    }
    failed = taken.status();
    not_told.emplace_back(region, failed.ToString());
    // Somebody else was first, or it must not be.
    const auto code = failed.code();
    if (code == core::Code::kRefused || code == core::Code::kBadRequest) break;
  }
  const bool refused =
      failed.code() == core::Code::kRefused || failed.code() == core::Code::kBadRequest;
  if (told.empty() || refused) return PrintError(verb, failed);
  if (is_new) {
    Journal journal(&client, std::string(verb).substr(std::string("region ").size()), name,
                    order.region);
    JournalCounts counts = {{"told", told.size()}, {"not_told", not_told.size()}};
    std::vector<std::string> lines;
    for (const auto& [region, why] : not_told) lines.push_back(region + ": " + why);
    journal.End(core::JournalState::kDone, counts, lines);
  }
  for (const auto& [region, why] : not_told) {
    Say(fmt::format("{} was not notified, and will learn of the change by replication: {}", region,
                    why));
  }
  if (globals.format == Format::kJson) {
    Json json = {
        {"region", name}, {"changed", is_new}, {"told", told}, {"not_told", Json::array()}};
    for (const auto& [region, why] : not_told) json["not_told"].push_back(region);
    PrintJson(json);
  } else {
    PrintLine(fmt::format("{}; notified: {}", DescribeOrder(connection.config, order),
                          fmt::join(told, ", ")));
  }
  return kExitOk;
}

// The regions in the order in which they are told: the one that it is about last, for it may be out
// of reach.
std::vector<std::string> OthersFirst(const ClusterConfig& config, const std::string& region) {
  std::vector<std::string> names;
  for (const core::RegionConfig& one : config.regions) {
    if (one.name != region) names.push_back(one.name);
  }
  names.push_back(region);
  return names;
}

int Switch(const Globals& globals, const Options& options, const char* verb, RegionOrder order,
           bool on) {
  const auto connection = ConnectCluster(globals, kOrderTimeout);
  if (!connection.ok()) return PrintError(verb, connection.status());
  const ClusterConfig& config = connection->config;
  if (Status bad = CheckRegion(config, options.region); !bad.ok()) return PrintError(verb, bad);
  const auto known = LoadOrders(globals, config);
  if (!known.ok()) return PrintError(verb, known.status());
  const Incarnation region = config.FindRegion(options.region)->incarnation;
  const RegionState* last = core::FindState(*known, region, order);
  const bool is_so = last != nullptr ? last->on == on : !on;
  if (is_so && last == nullptr) {
    Say(fmt::format("{} was never {}", options.region,
                    order == RegionOrder::kBlock ? "blocked" : "drained"));
    if (globals.format == Format::kJson)
      PrintJson({{"region", options.region}, {"changed", false}});
    return kExitOk;
  }
  // Given again for those who have not heard of it.
  const RegionState given = is_so ? *last : NewOrder(region, order, on, last);
  return Give(globals, verb, *connection, given, OthersFirst(config, options.region), !is_so);
}

}  // namespace

void AddRegion(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<Options>();
  flags::App* noun = line.AddNoun("region", "Add, drain, block, fail over and restore regions");
  const auto add = [&](const char* verb, const char* help, std::function<int()> act) {
    flags::App* app = line.Add(noun, verb, help, std::move(act));
    app->add_option("region", options->region, "The name of the region")
        ->required()
        ->type_name("REGION");
    return app;
  };
  flags::App* drain = add("drain",
                          "Move all users, groups and handle partitions out of a region, and\n"
                          "stop it from accepting new users",
                          [&globals, options] { return Drain(globals, *options); });
  drain->example("homeport region drain sh --to hk,ca --rate 200/s");
  drain->add_option("--to", options->to, "The destination regions, separated by commas")
      ->required()
      ->type_name("REGIONS");
  drain
      ->add_option("--list", options->list,
                   "The file that records the moved accounts for `region refill`\n"
                   "(default: drained-REGION.txt beside cluster.toml)")
      ->type_name("FILE");
  AddRate(drain, &options->rate);
  add("undrain", "Cancel a drain and let the region accept new users again", [&globals, options] {
    return Switch(globals, *options, "region undrain", RegionOrder::kDrain, false);
  })->example("homeport region undrain sh");
  add("block", "Stop sending clients to a region and stop it from serving any",
      [&globals, options] {
        return Switch(globals, *options, "region block", RegionOrder::kBlock, true);
      })
      ->example("homeport region block sh");
  add("unblock", "Let a blocked region serve clients again", [&globals, options] {
    return Switch(globals, *options, "region unblock", RegionOrder::kBlock, false);
  })->example("homeport region unblock sh");
  AddRegionAdd(line, noun);
  AddRegionMake(line, noun);
  AddRegionRemove(line, noun);
  AddRegionKill(line, noun);
  AddFailover(line, noun);
  AddRejoin(line, noun);
  AddRefill(line, noun);
}

}  // namespace homeport::cli
