// homeport user migrate: one user, those of a list, or a share of a region.
#include <fmt/format.h>

#include <set>

#include "cli/common/accounts.h"
#include "cli/common/region_orders.h"
#include "cli/common/verbs.h"
#include "cli/common/who_moves.h"
#include "cli/migrate/drained_list.h"
#include "cli/migrate/moving.h"
#include "core/input.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

using core::AccountKind;
using core::Uin;
using router::AccountView;

struct Options {
  std::string name;  // one user
  std::string to;
  std::string file;  // names, one a line
  std::string from;  // region
  double fraction = 1;
  std::string rate;  // "200/s"
  bool groups = false;
};

struct Chosen {
  std::vector<Uin> who;
  std::vector<std::string> from;  // regions; of one user by name: none
};

Result<Chosen> OfRegion(router::Client& client, const Options& options) {
  Chosen chosen{{}, {options.from}};
  std::vector<AccountKind> kinds = {AccountKind::kUser};
  if (options.groups) kinds.push_back(AccountKind::kGroup);
  for (const AccountKind kind : kinds) {
    ASSIGN_OR_RETURN(const std::vector<AccountView> all, client.List(kind, options.from));
    for (const AccountView& one : all) {
      const bool there = one.home_region == options.from && one.adopted;
      if (there && ShareOf(one.uin) < options.fraction) chosen.who.push_back(one.uin);
    }
  }
  return chosen;
}

// A name may begin or end with a space or a quote, so the line is first tried as it stands.
Result<AccountView> FindListed(router::Client& client, std::string_view line) {
  std::string_view name = core::Trimmed(line);
  name = name.substr(0, name.find_last_not_of(",;") + 1);  // A spreadsheet's empty columns.
  if (name.size() > 2 && name.starts_with('"') && name.ends_with('"')) {
    name = name.substr(1, name.size() - 2);
  }
  if (name != line && core::CheckName(line).ok()) {
    ASSIGN_OR_RETURN(const auto exact, client.Find(AccountKind::kUser, std::string(line)));
    if (exact) return *exact;
  }
  RETURN_IF_ERROR(core::CheckName(name));
  return FindAccount(client, AccountKind::kUser, std::string(name));
}

Result<Chosen> OfList(router::Client& client, const Options& options) {
  ASSIGN_OR_RETURN(const std::string text, core::ReadTextFile(options.file, kListBytesMax));
  Chosen chosen;
  std::set<Uin> seen;
  std::set<std::string> homes;
  for (const core::TextLine& line : core::LinesOf(text)) {
    const Result<AccountView> found = FindListed(client, line.text);
    if (!found.ok()) {
      return Status(found.status().code(),
                    fmt::format("{}:{}: {}", options.file, line.number, found.status().message()));
    }
    const AccountView& user = *found;
    if (!seen.insert(user.uin).second) continue;
    chosen.who.push_back(user.uin);
    if (user.home_region != options.to) homes.insert(user.home_region);
  }
  if (chosen.who.empty()) {
    return Status::BadRequest(fmt::format("{} lists no users", options.file));
  }
  chosen.from.assign(homes.begin(), homes.end());
  return chosen;
}

Result<Chosen> OfName(router::Client& client, const Options& options) {
  ASSIGN_OR_RETURN(const AccountView user, FindAccount(client, AccountKind::kUser, options.name));
  if (!user.adopted) {
    const auto mover =
        FindMoverOf(LoadJournal(client, user.home_region), options.name, user.home_region, NowMs());
    return Status::Refused(
        fmt::format("{} is already moving to {}{}; it will be served there in a moment",
                    Printable(options.name), user.home_region, mover ? ", " + ByWhom(*mover) : ""));
  }
  if (user.home_region == options.to) {
    return Status::BadRequest(
        fmt::format("{} already has the home region {}", Printable(options.name), options.to));
  }
  return Chosen{{user.uin}, {}};
}

void Print(const Moved& moved, Format format) {
  const MigratorCounts& counts = moved.counts;
  if (format == Format::kJson) {
    return PrintJson({{"moved", counts.moved},
                      {"there_already", counts.there_already},
                      {"failed", counts.failed},
                      {"unarrived", counts.unarrived},
                      {"seconds", moved.seconds},
                      {"journal", moved.journal}});
  }
  Table table({"MOVED", "THERE ALREADY", "FAILED", "UNARRIVED", "SECONDS", "JOURNAL"});
  table.Add({FormatCount(counts.moved), FormatCount(counts.there_already),
             FormatCount(counts.failed), FormatCount(counts.unarrived),
             fmt::format("{:.1f}", moved.seconds), std::to_string(moved.journal)});
  table.Print();
}

// The options, as the journal has them.
std::string Words(const Options& options) {
  std::string words = options.name;
  if (!options.file.empty()) words = "--users " + options.file;
  if (!options.from.empty()) {
    words = fmt::format("--from {} --fraction {}{}", options.from, options.fraction,
                        options.groups ? " --groups" : "");
  }
  return words + " --to " + options.to + (options.rate.empty() ? "" : " --rate " + options.rate);
}

Status CheckRegions(const Globals& globals, const ClusterConfig& config, const Options& options) {
  RETURN_IF_ERROR(CheckRegion(config, options.to));
  if (options.from.empty()) return {};
  RETURN_IF_ERROR(CheckRegion(config, options.from));
  if (options.from == options.to) {
    return Status::BadRequest("--from and --to name the same region");
  }
  return CheckLives(globals, config, options.from);
}

int Migrate(const Globals& globals, const Options& options) {
  const int ways = !options.name.empty() + !options.file.empty() + !options.from.empty();
  if (ways != 1) {
    Say("user migrate: name the users with one of NAME, --users FILE and --from REGION");
    return kExitUsage;
  }
  constexpr const char* kVerb = "user migrate";
  const Result<double> rate = ParseRate(options.rate);
  if (!rate.ok()) return PrintError(kVerb, rate.status());
  const auto connection = ConnectCluster(globals, std::chrono::seconds(60));
  if (!connection.ok()) return PrintError(kVerb, connection.status());
  if (Status bad = CheckRegions(globals, connection->config, options); !bad.ok()) {
    return PrintError(kVerb, bad);
  }
  router::Client& client = *connection->client;
  const Result<Chosen> chosen = !options.name.empty()   ? OfName(client, options)
                                : !options.file.empty() ? OfList(client, options)
                                                        : OfRegion(client, options);
  if (!chosen.ok()) return PrintError(kVerb, chosen.status());

  const core::Incarnation to = connection->config.FindRegion(options.to)->incarnation;
  std::vector<core::MoveHome> moves;
  for (const Uin uin : chosen->who) moves.push_back({uin, to});
  const core::RegionConfig* from = connection->config.FindRegion(options.from);
  const auto look = ConnectToLook(globals);
  if (!look.ok()) return PrintError(kVerb, look.status());
  Journal journal(&client, "migrate", Words(options),
                  from != nullptr ? from->incarnation : core::Incarnation());
  journal.Begin(MovesUsersOf(chosen->from));
  if (Status second = journal.GiveWay(); !second.ok()) {
    return PrintError(kVerb, second, kAfterTheOther);
  }
  journal.WriteBy(look->client.get());
  MigratorOptions moving;
  moving.per_second = *rate;
  Mover mover("migrate", moving, &client, &journal);
  mover.Move(std::move(moves));
  const Moved moved = mover.End();
  Print(moved, globals.format);
  if (moved.ok) return kExitOk;
  return PrintError(kVerb, moved.why, "run the same command again to retry the rest");
}

}  // namespace

void AddMigrate(CommandLine& line, flags::App* noun) {
  const auto options = std::make_shared<Options>();
  flags::App* verb =
      line.Add(noun, "migrate", "Move users to another home region",
               [&globals = line.globals, options] { return Migrate(globals, *options); });
  verb->example("homeport user migrate alice --to hk");
  verb->add_option("name", options->name, "The account name of a single user to move");
  verb->add_option("--to", options->to, "The new home region")->required()->type_name("REGION");
  verb->add_option("--users", options->file, "Move the users named in this file, one per line")
      ->type_name("FILE");
  flags::Option* from = verb->add_option("--from", options->from, "Move the users of this region")
                            ->type_name("REGION");
  verb->add_option("--fraction", options->fraction,
                   "Move only this share of the region's users. They are selected by uin,\n"
                   "so the same users always come first")
      ->check(flags::Range(0.0, 1.0))
      ->needs(from);
  verb->add_flag("--groups", options->groups, "Also move the region's groups")->needs(from);
  AddRate(verb, &options->rate);
}

}  // namespace homeport::cli
