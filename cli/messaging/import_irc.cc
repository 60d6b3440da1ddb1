// homeport import irc: plays IRC logs through the same client path as any client. The reading is in
// irc.h.
#include <fmt/format.h>

#include <map>
#include <set>
#include <utility>

#include "cli/common/progress.h"
#include "cli/common/verbs.h"
#include "cli/messaging/irc.h"
#include "core/config/config.h"
#include "core/config/name_rules.h"
#include "core/input.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

using core::AccountKind;
using core::ClientMessageId;
using core::Uin;
using router::AccountView;

// Through it, each call waits for killed processes to come back.
constexpr std::chrono::seconds kCallTimeout{120};

struct Options {
  std::vector<std::string> files;
  std::string group;
  std::string homes;
  uint64_t run = 0;
};

// Importer: carries out what IrcImport asks for, one line after the other.
//
// The group sees messages in the order of the log: a message is sent only when the one before it
// has its place in the group, or comes from the same stream (sender's home and shard), which keeps
// the order by itself. A join or leave waits for all messages before it.
class Importer {
 public:
  Importer(router::Client& client, const ClusterConfig& config, std::vector<std::string> homes,
           AccountView group, IrcImport import, uint64_t run)
      : client_(client),
        config_(config),
        homes_(std::move(homes)),
        group_(std::move(group)),
        import_(std::move(import)),
        run_(run) {}

  Status Line(std::string_view line);
  // Waits for the last message's place.
  Status Finish() { return AwaitPlaced(); }
  const IrcCounts& counts() const { return import_.counts(); }
  // Users who can be found by their nick, and those whose nick is none by the cluster's rules or
  // somebody else's: names are compared without case.
  uint64_t named() const { return named_; }
  uint64_t unnamed() const { return users_.size() - named_; }

 private:
  struct Sent {
    Uin sender;
    ClientMessageId id;
  };
  Status Do(const IrcAction& action);
  Status CreateUser(size_t user);
  Status Name(size_t user, const std::string& nick);
  Status Post(const AccountView& sender, std::string_view text);
  Status AwaitPlaced();
  bool SameStream(Uin a, Uin b) const;

  router::Client& client_;
  const ClusterConfig& config_;
  const std::vector<std::string> homes_;
  const AccountView group_;
  IrcImport import_;
  const uint64_t run_;
  std::vector<AccountView> users_;
  std::vector<std::string> names_;  // by user: unique in the cluster; "": it has none
  uint64_t named_ = 0;
  std::vector<IrcAction> actions_;
  std::optional<Sent> unplaced_;  // the last message, while it is not known to have its place
};

Status Importer::Line(std::string_view line) {
  actions_.clear();
  import_.Line(line, &actions_);
  for (const IrcAction& action : actions_) RETURN_IF_ERROR(Do(action));
  return {};
}

Status Importer::Do(const IrcAction& action) {
  if (action.kind == IrcAction::Kind::kCreateUser) return CreateUser(action.user);
  const AccountView& user = users_[action.user];
  if (action.kind == IrcAction::Kind::kPost) return Post(user, action.text);
  if (action.kind == IrcAction::Kind::kRename) return Name(action.user, std::string(action.text));
  RETURN_IF_ERROR(AwaitPlaced());
  return action.kind == IrcAction::Kind::kJoin ? client_.Join(group_.uin, user.uin).status()
                                               : client_.Leave(group_.uin, user.uin).status();
}

Status Importer::CreateUser(size_t user) {
  CHECK(user == users_.size(), "users come in order", user, users_.size());
  const std::string& name = import_.name(user);
  const std::string& home = homes_[HomeOfNick(name, homes_.size())];
  ASSIGN_OR_RETURN(AccountView made, FindOrCreate(client_, AccountKind::kUser, name, home));
  users_.push_back(std::move(made));
  names_.emplace_back();
  return Name(user, name);
}

// The new one first: who is interrupted has both.
Status Importer::Name(size_t user, const std::string& nick) {
  const core::NameRules& rules = config_.messaging.handles.rules;
  if (!core::CheckHandle(nick, rules).ok()) return {};
  const Uin uin = users_[user].uin;
  const Result<bool> claimed = client_.ClaimHandle(uin, nick);
  if (claimed.status().code() == core::Code::kTaken) return {};
  RETURN_IF_ERROR(claimed.status());
  const std::string before = std::exchange(names_[user], nick);
  if (before.empty()) ++named_;
  if (before.empty() || core::FoldName(before, rules) == core::FoldName(nick, rules)) return {};
  return client_.Change(core::ReleaseHandle{uin, before}).status();
}

Status Importer::Post(const AccountView& sender, std::string_view text) {
  if (unplaced_ && !SameStream(unplaced_->sender, sender.uin)) RETURN_IF_ERROR(AwaitPlaced());
  // The same run gives the same line the same id: a run that broke off is repeated without sending
  // anything twice.
  const ClientMessageId id(run_ + counts().lines);
  RETURN_IF_ERROR(client_.Send(sender.uin, id, group_.uin, true, text).status());
  unplaced_ = Sent{sender.uin, id};
  return {};
}

Status Importer::AwaitPlaced() {
  if (!unplaced_) return {};
  RETURN_IF_ERROR(client_.AwaitSequenced(group_.uin, unplaced_->sender, unplaced_->id).status());
  unplaced_.reset();
  return {};
}

bool Importer::SameStream(Uin a, Uin b) const {
  if (a == b) return true;
  return core::BirthIncarnation(a) == core::BirthIncarnation(b) &&
         core::ShardOf(a, config_.shards) == core::ShardOf(b, config_.shards);
}

// Names of the group's members before the import.
Result<std::set<std::string, std::less<>>> MemberNames(router::Client& client, Uin group) {
  std::set<std::string, std::less<>> names;
  ASSIGN_OR_RETURN(const auto members, client.Members(group));
  if (members.empty()) return names;
  const std::set<Uin> uins(members.begin(), members.end());
  ASSIGN_OR_RETURN(const auto users, client.List(AccountKind::kUser));
  for (const AccountView& user : users) {
    if (uins.contains(user.uin)) names.insert(user.name);
  }
  return names;
}

// Refuses a log that the import could not finish, before it has any effect.
Status CheckLog(const std::string& file, std::string_view log) {
  bool is_recognised = false;
  for (const core::TextLine& line : core::LinesOf(log)) {
    const IrcLine parsed = ParseIrcLine(line.text);
    if (parsed.kind == IrcLine::Kind::kOther) continue;
    is_recognised = true;
    Status fits = core::CheckName(parsed.nick);
    if (fits.ok() && parsed.text.size() > core::kBodyBytesMax) {
      fits =
          Status::TooLarge(core::kBodyBytesMax,
                           fmt::format("a message may have at most {} bytes, but this one has {}",
                                       core::kBodyBytesMax, parsed.text.size()));
    }
    if (!fits.ok()) {
      return Status(fits.code(), fmt::format("{}:{}: {}", file, line.number, fits.message()));
    }
  }
  if (is_recognised) return {};
  return Status::BadRequest(
      fmt::format("{} has no message, join, part or rename in a known format; expected a log of "
                  "irssi, WeeChat or ZNC, or lines like \"[09:19] <nick> text\"",
                  file));
}

Result<std::vector<std::string>> ReadLogs(const std::vector<std::string>& files) {
  constexpr uint64_t kLogBytesMax = 1 << 30;
  std::vector<std::string> logs;
  for (const std::string& file : files) {
    ASSIGN_OR_RETURN(logs.emplace_back(), core::ReadTextFile(file, kLogBytesMax));
    RETURN_IF_ERROR(CheckLog(file, logs.back()));
  }
  return logs;
}

Status PlayAll(const std::vector<std::string>& logs, Importer* importer) {
  uint64_t total = 0;
  for (const std::string& log : logs) ForEachIrcLine(log, [&](std::string_view) { ++total; });
  Progress progress("import", total);
  Status status;
  for (const std::string& log : logs) {
    ForEachIrcLine(log, [&](std::string_view line) {
      if (!status.ok()) return;
      status = importer->Line(line);
      progress.Show(importer->counts().lines,
                    fmt::format("{} messages", FormatCount(importer->counts().messages)));
    });
  }
  return status.ok() ? importer->Finish() : status;
}

struct Imported {
  IrcCounts counts;
  uint64_t named = 0;
  uint64_t unnamed = 0;
};

void Print(const Imported& imported, Format format) {
  const IrcCounts& counts = imported.counts;
  const std::vector<std::pair<const char*, uint64_t>> rows = {
      {"lines", counts.lines},     {"messages", counts.messages},     {"users", counts.users},
      {"joins", counts.joins},     {"leaves", counts.leaves},         {"renames", counts.renames},
      {"skipped", counts.skipped}, {"deliveries", counts.deliveries}, {"named", imported.named}};
  if (format == Format::kJson) {
    Json json;
    for (const auto& [name, count] : rows) json[name] = count;
    return PrintJson(json);
  }
  Table table({"WHAT", "HOW MANY"});
  for (const auto& [name, count] : rows) table.Add({name, FormatCount(count)});
  table.Print();
}

// Nobody can be at home where another region goes on.
Result<std::vector<std::string>> RegionsThatLive(router::Client& client,
                                                 const ClusterConfig& config) {
  Status failed;
  for (const core::RegionConfig& asked : config.regions) {
    const auto report = client.ReportOf(asked.name);
    if (!report.ok()) {
      failed = report.status();
      continue;
    }
    std::vector<std::string> names;
    for (const core::RegionConfig& region : config.regions) {
      if (!report->takeovers.IsDead(region.incarnation)) names.push_back(region.name);
    }
    return names;
  }
  return failed;
}

Result<Imported> Import(const Globals& globals, const Options& options,
                        const std::vector<std::string>& logs, uint64_t run) {
  ASSIGN_OR_RETURN(const auto connection,
                   ConnectCluster(globals, kCallTimeout, ConnectAs::kImporter));
  router::Client& client = *connection.client;
  std::vector<std::string> homes = SplitCommas(options.homes);
  if (homes.empty()) {
    ASSIGN_OR_RETURN(homes, RegionsThatLive(client, connection.config));
  }
  for (const std::string& home : homes) RETURN_IF_ERROR(CheckRegion(connection.config, home));
  bool created = false;
  ASSIGN_OR_RETURN(const AccountView group,
                   FindOrCreate(client, AccountKind::kGroup, options.group, homes[0], &created));
  // A run that is repeated cannot tell who was a member before it: its `deliveries` leave them out.
  std::set<std::string, std::less<>> members;
  if (!created && options.run == 0) {
    Say(fmt::format(
        "the group {} already exists, so messages from an earlier import will be sent again",
        Printable(options.group)));
    ASSIGN_OR_RETURN(members, MemberNames(client, group.uin));
  }
  Importer importer(client, connection.config, homes, group, IrcImport(std::move(members)), run);
  const Status played = PlayAll(logs, &importer);
  if (!played.ok()) {
    return Status(played.code(), fmt::format("{} (in line {} of all logs)", played.message(),
                                             importer.counts().lines));
  }
  return Imported{importer.counts(), importer.named(), importer.unnamed()};
}

int ImportIrc(const Globals& globals, const Options& options) {
  const auto logs = ReadLogs(options.files);
  if (!logs.ok()) {
    return PrintError("import irc", logs.status(), "correct the file; nothing was imported");
  }
  const uint64_t run =
      options.run != 0 ? options.run : core::RandomBits() >> 1 | 1;  // room to count up
  const std::string again = fmt::format(
      "the same command with --run {} resumes where this one stops, and sends nothing twice", run);
  Say(again);
  const auto imported = Import(globals, options, *logs, run);
  if (!imported.ok()) {
    const bool may_resume = core::IsNotNow(imported.status().code());
    return PrintError("import irc", imported.status(), may_resume ? again : "");
  }
  Print(*imported, globals.format);
  if (imported->unnamed > 0) {
    Say(fmt::format(
        "{} users got no handle, because their nicks are taken or break the cluster's rules for "
        "handles ([names] in cluster.toml; `up --irc-names` allows all nicks)",
        imported->unnamed));
  }
  return kExitOk;
}

}  // namespace

void AddImport(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  flags::App* noun = line.AddNoun("import", "Import chat logs into a cluster");
  flags::App* irc =
      line.Add(noun, "irc", "Replay IRC logs into a group through the normal client path",
               [&globals = line.globals, options] { return ImportIrc(globals, *options); });
  irc->example("homeport import irc monday.log tuesday.log --group ubuntu --homes sh,hk");
  irc->add_option("files", options->files, "The log files, in the order in which to replay them")
      ->required()
      ->type_name("FILE");
  irc->add_option("--group", options->group,
                  "The group to import into. If it does not exist, it is created in the\n"
                  "first region of --homes")
      ->required()
      ->type_name("GROUP");
  irc->add_option("--homes", options->homes,
                  "Comma-separated home regions for new users, chosen by a hash of the\n"
                  "nick (default: every region that was not failed over)")
      ->type_name("REGIONS");
  irc->add_option("--run", options->run,
                  "Resume the interrupted import that printed this run number")
      ->type_name("NUMBER");
}

}  // namespace homeport::cli
