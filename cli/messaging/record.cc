// homeport record put | get | list | delete: records of a team's table (docs/build/extending.md),
// read at a level, and written only over a version.
#include <fmt/format.h>

#include <map>
#include <optional>

#include "cli/common/accounts.h"
#include "cli/common/verbs.h"
#include "core/text.h"

namespace homeport::cli {
namespace {

using core::SyncRecord;

struct Options {
  std::string user;
  std::string table;
  std::string key;
  std::string value;
  std::string expects;   // "0.1.17", or "none"
  std::string at_least;  // likewise
  bool any = false;
};

// "none": there is no record.
Result<std::optional<core::Stamp>> ParseVersion(const std::string& text) {
  if (text.empty()) return std::optional<core::Stamp>();
  if (text == "none") return std::optional(core::Stamp());
  const std::optional<core::Stamp> version = core::ParsePlace(text);
  if (version) return version;
  return Status::BadRequest(
      fmt::format("expected a version like 0.1.17, or none; found {}", Printable(text)));
}

int PrintWritten(const char* verb, const Result<router::RecordWritten>& written, Format format,
                 const char* yes, const char* no) {
  if (!written.ok()) return PrintError(verb, written.status());
  if (format == Format::kJson) {
    PrintJson({{"changed", written->changed}, {"version", core::FormatPlace(written->version)}});
  } else {
    PrintLine(fmt::format("{}, version {}", written->changed ? yes : no,
                          core::FormatPlace(written->version)));
  }
  return kExitOk;
}

Json ToJson(const SyncRecord& record) {
  Json json;
  PutBytes(&json, "key", "key_base64", record.key);
  PutBytes(&json, "value", "base64", record.value);
  json["changed_at"] = FormatTime(record.changed_at_ms);
  return json;
}

// All there are now, by key.
Result<std::map<std::string, SyncRecord>> ReadAll(const Globals& globals, const Options& options) {
  ASSIGN_OR_RETURN(const auto found, FindUser(globals, options.user));
  std::map<std::string, SyncRecord> records;
  std::string snapshot;
  for (bool more = true; more;) {
    ASSIGN_OR_RETURN(auto page, found.client->SyncRecords(found.user.uin, options.table, snapshot,
                                                          {}, core::Duration(0)));
    for (SyncRecord& record : page.records) {
      // It may have changed while the pages were read.
      if (record.deleted) {
        records.erase(record.key);
      } else {
        records[record.key] = std::move(record);
      }
    }
    snapshot = std::move(page.snapshot);
    more = page.more;
  }
  return records;
}

int Put(const Globals& globals, const Options& options) {
  const auto expects = ParseVersion(options.expects);
  if (!expects.ok()) return PrintError("record put", expects.status());
  const auto found = FindUser(globals, options.user);
  if (!found.ok()) return PrintError("record put", found.status());
  const auto written = found->client->WriteRecord(
      core::PutRecord{found->user.uin, options.table, options.key, options.value, {}, *expects});
  return PrintWritten("record put", written, globals.format, "put", "nothing changed");
}

int Delete(const Globals& globals, const Options& options) {
  const auto expects = ParseVersion(options.expects);
  if (!expects.ok()) return PrintError("record delete", expects.status());
  const auto found = FindUser(globals, options.user);
  if (!found.ok()) return PrintError("record delete", found.status());
  const auto written = found->client->WriteRecord(
      core::DeleteRecord{found->user.uin, options.table, options.key, {}, *expects});
  return PrintWritten("record delete", written, globals.format, "deleted",
                      "there was no such record");
}

int Get(const Globals& globals, const Options& options) {
  const auto at_least = ParseVersion(options.at_least);
  if (!at_least.ok()) return PrintError("record get", at_least.status());
  const auto found = FindUser(globals, options.user);
  if (!found.ok()) return PrintError("record get", found.status());
  using router::ReadLevel;
  const ReadLevel level = options.any             ? ReadLevel::kAny
                          : at_least->has_value() ? ReadLevel::kCritical
                                                  : ReadLevel::kLatest;
  const auto read = found->client->ReadRecord(found->user.uin, options.table, options.key, level,
                                              at_least->value_or(core::Stamp()));
  if (!read.ok()) return PrintError("record get", read.status());
  if (!read->record) {
    return PrintError("record get",
                      core::Status::BadRequest(fmt::format(
                          "table {} has no record {} (version {})", Printable(options.table),
                          Printable(options.key), core::FormatPlace(read->version))));
  }
  if (globals.format == Format::kJson) {
    Json json = ToJson({options.key, false, read->record->value, read->record->changed_at_ms});
    json["version"] = core::FormatPlace(read->version);
    PrintJson(json);
  } else {
    PrintData(read->record->value);
  }
  return kExitOk;
}

int List(const Globals& globals, const Options& options) {
  const auto records = ReadAll(globals, options);
  if (!records.ok()) return PrintError("record list", records.status());
  Json list = Json::array();
  Table table({"KEY", "VALUE", "CHANGED"});
  for (const auto& [key, record] : *records) {
    table.Add({Printable(key), Printable(record.value), FormatTime(record.changed_at_ms)});
    list.push_back(ToJson(record));
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"records", std::move(list)}});
  } else {
    table.Print();
  }
  return kExitOk;
}

}  // namespace

void AddRecord(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  flags::App* noun =
      line.AddNoun("record", "Read and write a user's records in an application-defined table");
  const auto add = [&](const char* verb, const char* help,
                       int (*act)(const Globals&, const Options&)) {
    flags::App* app = line.Add(noun, verb, help, [&globals = line.globals, options, act] {
      return act(globals, *options);
    });
    app->add_option("user", options->user, "The user who owns the records")->required();
    app->add_option("table", options->table, "The name of the table")->required();
    return app;
  };
  flags::App* put = add("put", "Create or replace a record", Put);
  put->example("homeport record put alice drafts bob 'See you at noon'");
  put->add_option("key", options->key, "The record's key")->required();
  put->add_option("value", options->value,
                  "The value: JSON or any text. Homeport does not interpret it")
      ->required();
  flags::App* get = add("get", "Read a record, by default from the user's home region", Get);
  get->example("homeport record get alice drafts bob");
  get->add_option("key", options->key, "The record's key")->required();
  flags::Option* any =
      get->add_flag("--any", options->any, "Read from the nearest region, whose copy may be stale");
  get->add_option("--at-least", options->at_least,
                  "Read this version or a later one from any region")
      ->type_name("VERSION")
      ->excludes(any);
  add("list", "List a user's records in a table", List)
      ->example("homeport record list alice drafts");
  flags::App* remove = add("delete", "Delete a record", Delete);
  remove->example("homeport record delete alice drafts bob --if-version 0.1.17");
  remove->add_option("key", options->key, "The record's key")->required();
  for (flags::App* write : {put, remove}) {
    write
        ->add_option("--if-version", options->expects,
                     "Refuse the write unless the record has this version. The value `none`\n"
                     "requires that the record does not exist")
        ->type_name("VERSION");
  }
}

}  // namespace homeport::cli
