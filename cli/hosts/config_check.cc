// homeport config check | pull: validates a configuration and compares it with the running cluster.
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>

#include "cli/common/credentials.h"
#include "cli/common/verbs.h"
#include "cli/common/versions.h"
#include "cli/hosts/membership.h"
#include "cli/hosts/placement.h"
#include "cli/security/cert_store.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/tls/cluster_tls.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::days kWarnOfExpiryBefore{30};

struct CheckOptions {
  std::string file;
  bool offline = false;
  bool strict = false;
};

void CheckFiles(const ClusterConfig& config, std::vector<ConfigWarning>* warnings) {
  const auto warn = [&](std::string detail) { warnings->push_back({"files", std::move(detail)}); };
  if (struct stat file = {}; ::stat(config.file.c_str(), &file) == 0 && (file.st_mode & S_IROTH)) {
    warn(config.file + " holds the cluster's secret, and every user can read it");
  }
  if (const std::string keys = config.PathOf(config.security.auth.keys);
      !keys.empty() && !core::Exists(keys)) {
    warn(keys + ", which [auth] names, does not exist");
  }
  if (config.security.tls == core::TlsMode::kOff) return;
  const CertStore store(config);
  const auto certificates = store.List();
  if (!certificates.ok()) return warn(certificates.status().message());
  for (const CertStore::Entry& entry : *certificates) {
    if (entry.certificate.expires_at > core::WallNow() + kWarnOfExpiryBefore) continue;
    warn(fmt::format("{} expires at {}", entry.file,
                     FormatTime(entry.certificate.expires_at.count())));
  }
  if (!store.HasAuthorityKey()) return;  // A host has only its own certificates.
  for (const core::ProcessInfo& process : core::ProcessesOf(config)) {
    if (core::Exists(core::CertificateStemOf(config, process) + ".crt")) continue;
    warn(process.Name() + " has no certificate; `homeport cert create` makes it");
  }
}

struct Comparison {
  std::vector<ProcessVersion> versions;
  std::vector<std::string> differences;
  bool is_running = false;
};

Comparison Compare(const Globals& globals, const ClusterConfig& config) {
  Comparison found;
  if (const Status usable = UseCredentials(globals, config); !usable.ok()) {
    Say("the running cluster cannot be asked: " + usable.message());
    return found;
  }
  found.versions = AskVersions(config);
  found.is_running = std::ranges::any_of(found.versions, &ProcessVersion::is_up);
  if (!found.is_running) return found;
  for (const ProcessVersion& one : found.versions) {
    if (!one.is_up) Say(fmt::format("{} was not compared: {}", one.process.Name(), one.why_not));
    if (one.differs.empty()) continue;
    found.differences.push_back(
        fmt::format("the configuration of {} {}", one.process.Name(), one.DescribeConfig()));
  }
  ClusterConfig merged = config;
  if (const Result<bool> lacks = MergePublishedMembership(&merged); lacks.ok() && *lacks) {
    found.differences.emplace_back(
        "the cluster's regions have changed; `homeport config pull` updates the file");
  }
  return found;
}

int CheckConfig(Globals globals, const CheckOptions& options) {
  if (!options.file.empty()) {
    globals.data.clear();
    globals.config = options.file;
  }
  const Result<ClusterConfig> config = LoadConfigOnly(globals);
  if (!config.ok()) return PrintError("config check", config.status());
  std::vector<ConfigWarning> warnings = JudgePlacement(*config);
  CheckFiles(*config, &warnings);
  const Comparison live = options.offline ? Comparison() : Compare(globals, *config);
  if (globals.format == Format::kJson) {
    Json json = {{"file", config->file},
                 {"valid", true},
                 {"warnings", Json::array()},
                 {"compared", live.is_running},
                 {"differences", live.differences},
                 {"versions", Json::array()}};
    for (const ConfigWarning& warning : warnings) {
      json["warnings"].push_back({{"check", warning.check}, {"detail", warning.detail}});
    }
    for (const ProcessVersion& one : live.versions) json["versions"].push_back(one.ToJson());
    PrintJson(json);
  } else {
    PrintLine(config->file + " is valid");
    for (const ConfigWarning& warning : warnings) PrintLine("warning: " + warning.detail);
    for (const std::string& difference : live.differences) PrintLine("difference: " + difference);
    if (live.is_running && live.differences.empty()) {
      PrintLine("no running process reports another configuration");
    } else if (!live.is_running && !options.offline) {
      PrintLine("no process responds, so the file was not compared with a running cluster");
    }
  }
  return live.differences.empty() && (warnings.empty() || !options.strict) ? kExitOk : kExitFailed;
}

int PullConfig(const Globals& globals) {
  Result<ClusterConfig> config = LoadCluster(globals);
  const Result<bool> changed = config.ok() ? PullMembership(&*config) : config.status();
  if (!changed.ok()) return PrintError("config pull", changed.status());
  if (globals.format == Format::kJson) {
    PrintJson({{"file", config->file}, {"changed", *changed}});
  } else if (!*changed) {
    PrintLine(config->file + " already has the cluster's regions");
  }
  return kExitOk;
}

}  // namespace

void AddConfig(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<CheckOptions>();
  flags::App* noun = line.AddNoun("config", "Check or update a configuration file");
  flags::App* check = line.Add(
      noun, "check", "Validate a file, warn of unsafe placement, and compare it with the cluster",
      [&globals, options] { return CheckConfig(globals, *options); });
  check->example("homeport config check /etc/homeport/cluster.toml");
  check->add_option("file", options->file, "The file (default: that of --data or --config)")
      ->type_name("FILE");
  check->add_flag("--offline", options->offline, "Do not connect to the cluster");
  check->add_flag("--strict", options->strict, "Exit with 1 if there is a warning");
  line.Add(noun, "pull", "Update the file with the regions that were added, rejoined or removed",
           [&globals] { return PullConfig(globals); })
      ->example("homeport config pull --data ./plan");
}

}  // namespace homeport::cli
