// homeport audit: the newest records of all processes' audit logs, merged by time.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <set>

#include "cli/common/credentials.h"
#include "cli/common/http_get.h"
#include "cli/common/verbs.h"
#include "core/config/processes.h"
#include "core/input.h"
#include "core/io/files.h"
#include "core/tls/audit_log.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::seconds kAuditPageWithin{3};

struct AuditOptions {
  uint32_t limit = 100;
  std::string who;
  bool refused = false;
};

using PageReader = std::function<Result<core::AuditPage>(uint64_t end)>;

std::string FieldOf(const Json& record, const char* name) {
  const auto found = record.find(name);
  return found != record.end() && found->is_string() ? found->get<std::string>() : "";
}

Result<core::AuditPage> FetchPage(const std::string& address, uint64_t end) {
  ASSIGN_OR_RETURN(const HttpAnswer answer,
                   HttpGet(address, fmt::format("/audit?before={}", end), kAuditPageWithin));
  const size_t first_end = answer.body.find('\n');
  if (answer.code != 200 || first_end == std::string::npos) {
    return Status::Refused(answer.body.substr(0, first_end));
  }
  return core::AuditPage{std::strtoull(answer.body.c_str(), nullptr, /*base=*/10),
                         answer.body.substr(first_end + 1)};
}

// Adds the newest matching records of one log, oldest first.
Status CollectRecords(const PageReader& read, const AuditOptions& options,
                      std::vector<Json>* records) {
  std::vector<Json> found;  // Newest first.
  for (uint64_t end = UINT64_MAX; end > 0 && found.size() < options.limit;) {
    ASSIGN_OR_RETURN(const core::AuditPage page, read(end));
    const std::vector<core::TextLine> lines = core::LinesOf(page.lines);
    for (auto line = lines.rbegin(); line != lines.rend() && found.size() < options.limit; ++line) {
      Json record = Json::parse(line->text, nullptr, false);
      if (record.is_object() &&
          (!options.refused || FieldOf(record, "outcome") == "refused" ||
           record.contains("refusal")) &&
          FieldOf(record, "who").find(options.who) != std::string::npos) {
        found.push_back(std::move(record));
      }
    }
    end = page.begin < end ? page.begin : 0;
  }
  records->insert(records->end(), found.rbegin(), found.rend());
  return {};
}

// Asks each process. The files on this machine stand in for those that cannot be asked.
std::vector<Json> CollectAll(const ClusterConfig& config, const AuditOptions& options,
                             Json* missing) {
  std::vector<Json> records;
  std::set<std::string> collected;
  for (const core::ProcessInfo& process : core::ProcessesOf(config)) {
    if (process.http.empty()) continue;
    const std::string file = AuditFileOf(config, process.Name());
    const Status asked = CollectRecords([&](uint64_t end) { return FetchPage(process.http, end); },
                                        options, &records);
    if (asked.ok()) collected.insert(file);
    if (!asked.ok() && !core::Exists(file)) {
      missing->push_back({{"process", process.Name()}, {"why", asked.message()}});
    }
  }
  const std::string directory = AuditDirectoryOf(config);
  const auto names = core::ListDirectory(directory);
  for (const std::string& name : names.ok() ? *names : std::vector<std::string>()) {
    const std::string file = fmt::format("{}/{}", directory, name);
    if (!name.ends_with(".jsonl") || collected.contains(file)) continue;
    const Status read = CollectRecords([&](uint64_t end) { return core::ReadAuditPage(file, end); },
                                       options, &records);
    if (!read.ok()) missing->push_back({{"process", name}, {"why", read.message()}});
  }
  std::ranges::stable_sort(records, {}, [](const Json& one) { return FieldOf(one, "time"); });
  records.erase(records.begin(),
                records.end() - std::min<std::ptrdiff_t>(options.limit, std::ssize(records)));
  return records;
}

int ShowAudit(const Globals& globals, const AuditOptions& options) {
  const Result<ClusterConfig> config = LoadCluster(globals);
  if (!config.ok()) return PrintError("audit", config.status());
  if (!config->security.is_on()) {
    return PrintError("audit", Status::BadRequest("a cluster without TLS and [auth] keeps no audit "
                                                  "log; `homeport history` shows its journal"));
  }
  Json missing = Json::array();
  const std::vector<Json> records = CollectAll(*config, options, &missing);
  Table table({"TIME", "WHO", "FROM", "WHAT", "OUTCOME", "PROCESS"});
  for (const Json& record : records) {
    std::vector<std::string> row;
    for (const char* name : {"time", "who", "from", "what", "outcome", "process"}) {
      row.push_back(Printable(FieldOf(record, name)));
    }
    if (record.contains("count")) row[3] += fmt::format(" ({} times)", record["count"].dump());
    table.Add(std::move(row));
  }
  globals.format == Format::kJson ? PrintJson({{"records", records}, {"missing", missing}})
                                  : table.Print();
  for (const Json& one : missing) {
    Say(fmt::format("homeport: the log of {} is missing here: {}", FieldOf(one, "process"),
                    FieldOf(one, "why")));
  }
  return missing.empty() ? kExitOk : kExitFailed;
}

}  // namespace

void AddAudit(CommandLine& line) {
  const auto options = std::make_shared<AuditOptions>();
  flags::App* audit =
      line.Add(&line.app, "audit", "Show operators' actions, and everybody's refusals",
               [&globals = line.globals, options] { return ShowAudit(globals, *options); });
  audit->example("homeport audit --who ann --limit 20");
  audit->add_option("--limit", options->limit, "The number of newest records to show")
      ->check(flags::PositiveNumber())
      ->capture_default_str();
  audit->add_option("--who", options->who, "Only records whose sender contains this text")
      ->type_name("TEXT");
  audit->add_flag("--refused", options->refused, "Only refusals");
}

}  // namespace homeport::cli
