// homeport conflict list | show | resolve: rows that a dead region had changed, and somebody else
// since. docs/internals/return.md.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "cli/common/accounts.h"
#include "cli/common/journal.h"
#include "cli/common/verbs.h"
#include "cli/common/who_moves.h"
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/operations.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/records.h"
#include "core/messaging/values/contact.h"

namespace homeport::cli {
namespace {

using core::ListedConflict;
using core::Uin;

struct Options {
  std::string id;
  std::string keep;
};

std::string IdOf(const ListedConflict& conflict) {
  return fmt::format("{:016x}", core::ConflictNumber(conflict));
}

class Conflicts {
 public:
  static Result<Conflicts> Load(const Globals& globals) {
    ASSIGN_OR_RETURN(Connection connection, ConnectCluster(globals));
    Conflicts conflicts(std::move(connection));
    Status failed;
    // Any region has them all.
    for (const core::RegionConfig& region : conflicts.connection_.config.regions) {
      if (!globals.via.empty() && region.name != globals.via) continue;
      auto listed = conflicts.client().ConflictsOf(region.name);
      if (listed.ok()) {
        conflicts.all_ = std::move(listed).value();
        return conflicts;
      }
      failed = listed.status();
    }
    return failed;
  }
  router::Client& client() { return *connection_.client; }
  const std::vector<ListedConflict>& all() const { return all_; }

  Result<ListedConflict> Find(const std::string& id) const {
    for (const ListedConflict& one : all_) {
      if (IdOf(one) == id) return one;
    }
    return Status::BadRequest(
        fmt::format("there is no conflict {}; `homeport conflict list` shows them", Printable(id)));
  }

  std::string NameOf(Uin uin) {
    const auto [at, is_new] = names_.try_emplace(uin);
    if (is_new) {
      const auto found = client().Show(uin);
      const bool has_name = found.ok() && found->has_value();
      at->second = has_name ? (*found)->name : std::to_string(uin.value());
    }
    return at->second;
  }

  // "record notes/one"
  std::string What(const ListedConflict& conflict) {
    const std::string& row = conflict.row;
    switch (core::TableOf(row)) {
      case core::Table::kRecord:
        return fmt::format("record {}/{}", core::TableOfRecordKey(row), core::KeyOfRecordKey(row));
      case core::Table::kMember:
        return "member " + NameOf(core::UserOfMemberKey(row));
      case core::Table::kContact:
        return "contact " + NameOf(core::PeerOfKey(row));
      case core::Table::kAccount:
        return "profile";
      case core::Table::kName:
        return "name";
      default:
        return std::string(core::TableName(core::TableOf(row)));
    }
  }

  // A value as people read it; of what is no record in words.
  std::string ValueOf(const std::string& row, const std::string& value) {
    switch (core::TableOf(row)) {
      case core::Table::kRecord: {
        const auto record = core::DecodeRecord(value);
        return record ? record->value : value;
      }
      case core::Table::kMember:
        return "member";
      case core::Table::kContact: {
        const auto contact = core::DecodeContact(value);
        if (!contact) return value;
        return fmt::format("{}{}", contact->blocked ? "blocked " : "", contact->remark);
      }
      case core::Table::kAccount: {
        const auto account = core::DecodeAccount(value);
        if (!account) return value;
        std::string text = account->title;
        for (const core::ProfileField& field : account->fields) {
          text += fmt::format("{}{}={}", text.empty() ? "" : ", ", field.name, field.value);
        }
        if (account->owner != Uin()) text += ", owned by " + NameOf(account->owner);
        return text + (account->closed ? ", closed" : "");
      }
      case core::Table::kName: {
        const auto uin = core::DecodeName(value);
        return uin ? fmt::format("of {}", uin->value()) : value;
      }
      default:
        return value;
    }
  }

  // When the present value was written, or deleted; nullopt: by a version that kept no time.
  std::optional<int64_t> NewWrittenAt(const ListedConflict& one) {
    if (!one.now) return std::nullopt;
    if (one.now->deleted) {
      if (one.now->value.size() != sizeof(uint64_t)) return std::nullopt;
      return static_cast<int64_t>(core::DecodeNumber(one.now->value));
    }
    switch (core::TableOf(one.row)) {
      case core::Table::kRecord: {
        const auto record = core::DecodeRecord(one.now->value);
        return record ? std::optional(record->changed_at_ms) : std::nullopt;
      }
      case core::Table::kContact: {
        const auto contact = core::DecodeContact(one.now->value);
        return contact ? std::optional(contact->changed_at_ms) : std::nullopt;
      }
      case core::Table::kMember:
        return core::DecodeMember(one.now->value);
      case core::Table::kAccount: {
        const auto account = core::DecodeAccount(one.now->value);
        const bool is_known = account && account->changed_at_ms != 0;
        return is_known ? std::optional(account->changed_at_ms) : std::nullopt;
      }
      case core::Table::kName: {  // taken for an account that was then created
        const auto owner = client().Show(core::DecodeName(one.now->value).value_or(Uin()));
        const bool is_there = owner.ok() && owner->has_value();
        return is_there ? std::optional((*owner)->created_at_ms) : std::nullopt;
      }
      default:
        return std::nullopt;
    }
  }

  // When the region was taken over that had the old value; nullopt: no journal tells.
  std::optional<int64_t> DiedAt(const ListedConflict& conflict) {
    if (!journal_) journal_ = LoadJournal(client(), "");
    const std::string line = fmt::format("takeover {}", conflict.old.takeover);
    for (const core::JournalRecord& record : *journal_) {
      const auto& lines = record.lines;
      const bool is_it = std::find(lines.begin(), lines.end(), line) != lines.end();
      if (record.kind == "failover" && is_it) return record.begun_at_ms;
    }
    return std::nullopt;
  }

 private:
  explicit Conflicts(Connection connection) : connection_(std::move(connection)) {}
  Connection connection_;
  std::vector<ListedConflict> all_;
  std::map<Uin, std::string> names_;
  std::optional<std::vector<core::JournalRecord>> journal_;
};

// For people. Whatever is in conflict was changed after the region died.
std::string NewIsOf(Conflicts& conflicts, const ListedConflict& one) {
  if (const auto written_at = conflicts.NewWrittenAt(one)) return FormatTime(*written_at);
  const auto died_at = conflicts.DiedAt(one);
  return died_at ? "after " + FormatTime(*died_at) : "after the failover";
}

Json ToJson(Conflicts& conflicts, const ListedConflict& one) {
  Json json = {{"id", IdOf(one)},
               {"owner_uin", std::to_string(one.owner.value())},
               {"takeover", one.old.takeover}};
  PutBytes(&json, "owner", "owner_base64", conflicts.NameOf(one.owner));
  PutBytes(&json, "what", "what_base64", conflicts.What(one));
  json["old"] = {{"deleted", one.old.deleted}, {"written_at", FormatTime(one.old.written_at_ms)}};
  if (!one.old.deleted) {
    PutBytes(&json["old"], "value", "value_base64", conflicts.ValueOf(one.row, one.old.value));
  }
  const bool is_there = one.now && !one.now->deleted;
  json["new"] = {{"deleted", !is_there}};
  if (is_there) {
    PutBytes(&json["new"], "value", "value_base64", conflicts.ValueOf(one.row, one.now->value));
  }
  if (const auto written_at = conflicts.NewWrittenAt(one)) {
    json["new"]["written_at"] = FormatTime(*written_at);
  } else if (const auto died_at = conflicts.DiedAt(one)) {
    json["new"]["written_after"] = FormatTime(*died_at);
  }
  return json;
}

std::string Short(const std::string& text) {
  constexpr size_t kShown = 40;
  const std::string shown = Printable(text.substr(0, kShown));
  return text.size() > kShown ? shown + "..." : shown;
}

int List(const Globals& globals) {
  auto conflicts = Conflicts::Load(globals);
  if (!conflicts.ok()) return PrintError("conflict list", conflicts.status());
  if (globals.format == Format::kJson) {
    Json list = Json::array();
    for (const ListedConflict& one : conflicts->all()) list.push_back(ToJson(*conflicts, one));
    PrintJson({{"conflicts", std::move(list)}});
    return kExitOk;
  }
  Table table({"ID", "OWNER", "WHAT", "OLD", "NEW", "OLD IS OF", "NEW IS OF"});
  for (const ListedConflict& one : conflicts->all()) {
    const bool is_there = one.now && !one.now->deleted;
    table.Add({IdOf(one), Printable(conflicts->NameOf(one.owner)), Printable(conflicts->What(one)),
               one.old.deleted ? "(deleted)" : Short(conflicts->ValueOf(one.row, one.old.value)),
               is_there ? Short(conflicts->ValueOf(one.row, one.now->value)) : "(deleted)",
               FormatTime(one.old.written_at_ms), NewIsOf(*conflicts, one)});
  }
  table.Print();
  return kExitOk;
}

int Show(const Globals& globals, const Options& options) {
  auto conflicts = Conflicts::Load(globals);
  if (!conflicts.ok()) return PrintError("conflict show", conflicts.status());
  const auto found = conflicts->Find(options.id);
  if (!found.ok()) return PrintError("conflict show", found.status());
  const Json json = ToJson(*conflicts, *found);
  if (globals.format == Format::kJson) {
    PrintJson(json);
    return kExitOk;
  }
  const bool is_there = found->now && !found->now->deleted;
  PrintLine(fmt::format("{}  {} of {}", options.id, Printable(conflicts->What(*found)),
                        Printable(conflicts->NameOf(found->owner))));
  PrintLine(fmt::format("  old value, written {} by the region that was lost in failover {}:",
                        FormatTime(found->old.written_at_ms), found->old.takeover));
  PrintLine("    " + (found->old.deleted
                          ? std::string("(deleted)")
                          : Printable(conflicts->ValueOf(found->row, found->old.value))));
  PrintLine(fmt::format("  new (current) value, written {}:", NewIsOf(*conflicts, *found)));
  PrintLine("    " + (is_there ? Printable(conflicts->ValueOf(found->row, found->now->value))
                               : std::string("(deleted)")));
  Say(fmt::format("to resolve it, run `homeport conflict resolve {} --keep new|old`", options.id));
  return kExitOk;
}

std::string WordsOf(const Options& options) {
  return options.id + " --keep " + options.keep;
}

// For the journal: whose it is, and the value that is given up, which is nowhere else afterwards.
std::vector<std::string> AccountOf(Conflicts& conflicts, const ListedConflict& one,
                                   const std::string& keep) {
  constexpr size_t kValueMax = core::kJournalWhatMax - 100;
  const bool is_old = keep == "new";
  std::string given_up = fmt::format("given up, the {} value", is_old ? "old" : "new");
  if (is_old ? one.old.deleted : !one.now || one.now->deleted) {
    given_up += ": (deleted)";
  } else {
    const std::string value = conflicts.ValueOf(one.row, is_old ? one.old.value : one.now->value);
    if (value.size() > kValueMax) {
      given_up += fmt::format(", the first {} of its {} bytes", kValueMax, value.size());
    }
    given_up += ": " + value.substr(0, kValueMax);
  }
  return {fmt::format("{} of {}", conflicts.What(one), conflicts.NameOf(one.owner)), given_up};
}

core::JournalState StateAfter(const Result<bool>& changed) {
  if (changed.ok()) return *changed ? core::JournalState::kDone : core::JournalState::kFailed;
  // Without an answer it may have come true.
  const core::Code code = changed.status().code();
  const bool is_unknown = code == core::Code::kUnavailable || code == core::Code::kNoQuorum;
  return is_unknown ? core::JournalState::kStopped : core::JournalState::kFailed;
}

// It is gone: who asks for the same has it.
int PrintResolved(const Globals& globals, const Options& options, const core::JournalRecord& by) {
  const bool is_same = by.what == WordsOf(options);
  const std::string how = fmt::format(
      "conflict {} was already resolved by {} at {}: {}", Printable(options.id), Printable(by.by),
      FormatTime(by.changed_at_ms), Printable(by.what.substr(by.what.find(' ') + 1)));
  const std::string more =
      fmt::format("`homeport history show {}` shows the discarded value", by.number);
  if (!is_same) return PrintError(kResolveKind, Status::Refused(how), more);
  return PrintChanged(kResolveKind, false, globals.format, "", how.c_str());
}

int Resolve(const Globals& globals, const Options& options) {
  auto conflicts = Conflicts::Load(globals);
  if (!conflicts.ok()) return PrintError(kResolveKind, conflicts.status());
  router::Client& client = conflicts->client();
  const auto found = conflicts->Find(options.id);
  if (!found.ok()) {
    const auto by = FindResolver(LoadJournal(client, ""), options.id);
    return by ? PrintResolved(globals, options, *by) : PrintError(kResolveKind, found.status());
  }
  Journal journal(&client, kResolveKind, WordsOf(options));
  journal.Begin(AccountOf(*conflicts, *found, options.keep));
  if (Status second = journal.GiveWay(); !second.ok()) {
    return PrintError(kResolveKind, second, kAfterTheOther);
  }
  const core::ResolveConflict command{found->owner, found->row, found->old.takeover,
                                      found->old.stamp, options.keep == "old"};
  const Result<bool> changed = client.Change(command);
  const char* const already = "it was already resolved";
  std::vector<std::string> lines;
  if (!changed.ok()) lines.push_back(changed.status().ToString());
  if (changed.ok() && !*changed) lines.emplace_back(already);
  journal.End(StateAfter(changed), {}, lines);
  if (changed.ok() && !*changed) {
    const auto by = FindResolver(LoadJournal(client, ""), options.id, journal.id());
    if (by) return PrintResolved(globals, options, *by);
  }
  return PrintChanged(kResolveKind, changed, globals.format, "resolved", already);
}

}  // namespace

void AddConflict(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<Options>();
  flags::App* noun =
      line.AddNoun("conflict",
                   "Inspect and resolve conflicts: rows that a failed region changed and\n"
                   "that were also changed after the failover");
  line.Add(noun, "list", "List the unresolved conflicts", [&globals] { return List(globals); })
      ->example("homeport conflict list");
  flags::App* show = line.Add(noun, "show", "Show both values of a conflict",
                              [&globals, options] { return Show(globals, *options); });
  show->example("homeport conflict show 5f3a9c0e71b2d846");
  flags::App* resolve =
      line.Add(noun, "resolve", "Resolve a conflict by choosing which value to keep",
               [&globals, options] { return Resolve(globals, *options); });
  resolve->example("homeport conflict resolve 5f3a9c0e71b2d846 --keep old");
  for (flags::App* verb : {show, resolve}) {
    verb->add_option("id", options->id, "The conflict's id, as shown by `conflict list`")
        ->required();
  }
  resolve
      ->add_option("--keep", options->keep,
                   "`new` keeps the current value; `old` restores the failed region's")
      ->required()
      ->check(flags::IsMember({"new", "old"}));
}

}  // namespace homeport::cli
