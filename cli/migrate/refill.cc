// homeport region refill: who lived in a region before it was drained comes back.
#include <fmt/format.h>

#include <set>
#include <utility>

#include "cli/common/region_orders.h"
#include "cli/migrate/drained_list.h"
#include "cli/migrate/homecoming.h"
#include "cli/migrate/moving.h"
#include "core/io/files.h"
#include "core/messaging/model/operations.h"

namespace homeport::cli {
namespace {

using core::AccountKind;
using core::RegionOrder;
using core::RegionState;
using core::Uin;

constexpr const char* kVerb = "region refill";
constexpr std::chrono::seconds kMoveTimeout{60};

struct Options {
  std::string region;
  std::string list;
  std::string rate = "200/s";  // as that of a drain
};

Result<std::set<Uin>> ReadList(const std::string& path) {
  if (core::Exists(path)) return ReadDrainedList(path);
  return Status::BadRequest(
      fmt::format("{} does not exist: `region drain` writes it on the machine where it runs; use "
                  "--list to name another file",
                  path));
}

Status CheckOpen(const Globals& globals, const ClusterConfig& config, const std::string& region) {
  RETURN_IF_ERROR(CheckLives(globals, config, region));
  ASSIGN_OR_RETURN(const std::vector<RegionState> known, LoadOrders(globals, config));
  for (const RegionOrder order : {RegionOrder::kBlock, RegionOrder::kDrain}) {
    const RegionState* state =
        core::FindState(known, config.FindRegion(region)->incarnation, order);
    if (state == nullptr || !state->on) continue;
    return Status::Refused(fmt::format("{}; run `homeport region un{} {}` first",
                                       DescribeOrder(config, *state), core::OrderName(order),
                                       region));
  }
  return {};
}

// Those of the list that live elsewhere, as their old home knows it.
struct Away {
  Homecoming home;
  std::set<Uin> unknown;  // of a region that died since: perhaps its disks still have them
};
Result<Away> WhoIsAway(router::Client& client, const core::RegionConfig& region,
                       const std::set<Uin>& listed) {
  Away away{{}, listed};
  std::set<std::string> from;
  for (const AccountKind kind :
       {AccountKind::kUser, AccountKind::kGroup, AccountKind::kPartition}) {
    ASSIGN_OR_RETURN(const auto all, client.List(kind, region.name));
    for (const router::AccountView& one : all) {
      if (away.unknown.erase(one.uin) == 0) continue;
      if (one.home == region.incarnation) continue;
      away.home.moves.push_back({one.uin, region.incarnation});
      from.insert(one.home_region);
    }
  }
  if (!listed.empty() && away.unknown.size() == listed.size()) {
    return Status::BadRequest(
        fmt::format("{} knows none of the {} accounts in the list; is it the right list?",
                    region.name, listed.size()));
  }
  away.home.from.assign(from.begin(), from.end());
  return away;
}

int Refill(const Globals& globals, const Options& options) {
  const Result<double> rate = ParseRate(options.rate);
  if (!rate.ok()) return PrintError(kVerb, rate.status());
  const auto connection = ConnectCluster(globals, kMoveTimeout);
  if (!connection.ok()) return PrintError(kVerb, connection.status());
  const ClusterConfig& config = connection->config;
  if (Status bad = CheckRegion(config, options.region); !bad.ok()) return PrintError(kVerb, bad);
  const auto path = FindDrainedList(globals, options.region, options.list);
  if (!path.ok()) return PrintError(kVerb, path.status());
  const auto listed = ReadList(*path);
  if (!listed.ok()) return PrintError(kVerb, listed.status());
  if (Status shut = CheckOpen(globals, config, options.region); !shut.ok()) {
    return PrintError(kVerb, shut);
  }
  const core::RegionConfig& region = *config.FindRegion(options.region);
  router::Client& client = *connection->client;
  auto away = WhoIsAway(client, region, *listed);
  if (!away.ok()) return PrintError(kVerb, away.status());
  if (listed->empty()) {
    Say(
        fmt::format("{} is empty: either all users are back, or the drain ran on another machine, "
                    "which `homeport history` names",
                    *path));
  }
  const int code = BringHome(globals, &client, "refill", region, std::move(away->home), *rate);
  if (code != kExitOk) return code;
  // Whoever was on the way elsewhere by another's order was not moved.
  const auto left = WhoIsAway(client, region, *listed);
  if (!left.ok()) return PrintError(kVerb, left.status());
  if (!left->home.moves.empty()) {
    return PrintError(kVerb,
                      Status::Unavailable(fmt::format("{} accounts are still in other regions",
                                                      left->home.moves.size())),
                      "run the same command again to retry the rest");
  }
  if (!left->unknown.empty()) {
    Say(fmt::format(
        "{} does not know {} accounts in the list, so they stay listed; once the failed region's "
        "entries are reconciled, run the same command again to bring them back",
        region.name, left->unknown.size()));
  }
  // Or somebody drains it again, whose list this is.
  if (!CheckOpen(globals, config, options.region).ok()) return kExitOk;
  if (Status kept = WriteDrainedList(*path, left->unknown); !kept.ok()) {
    return PrintError(kVerb, kept);
  }
  return kExitOk;
}

}  // namespace

void AddRefill(CommandLine& line, flags::App* region) {
  const auto options = std::make_shared<Options>();
  flags::App* verb =
      line.Add(region, "refill", "Move back everything that `region drain` moved out of a region",
               [&globals = line.globals, options] { return Refill(globals, *options); });
  verb->example("homeport region refill sh");
  verb->add_option("region", options->region, "The region that was drained")
      ->required()
      ->type_name("REGION");
  verb->add_option("--list", options->list,
                   "The list of accounts that `region drain` wrote (default:\n"
                   "drained-REGION.txt beside cluster.toml)")
      ->type_name("FILE");
  AddRate(verb, &options->rate);
}

}  // namespace homeport::cli
