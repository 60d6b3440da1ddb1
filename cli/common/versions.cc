#include "cli/common/versions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <xxhash.h>

#include <future>
#include <map>
#include <set>

#include "cli/common/http_get.h"
#include "core/config/security_keys.h"
#include "core/messaging/values/snapshot.h"
#include "core/version.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::milliseconds kVersionTimeout{1000};
constexpr const char* kVersionWithoutRoute = "0.1.0";
constexpr const char* kRegionsPart = "regions";

std::string DigestOf(const std::string& text) {
  return fmt::format("{:016x}", XXH3_64bits(text.data(), text.size()));
}

// Paths and listen addresses may differ between machines, so they are left out.
std::map<std::string, std::string> DigestsOf(const ClusterConfig& config) {
  ClusterConfig settings = config;
  settings.secret = settings.data = "";
  settings.regions = settings.removed = {};
  settings.paths = {};
  settings.security = {};
  settings.coordination = {};

  ClusterConfig store;
  store.coordination = config.coordination;
  store.coordination.listen = store.coordination.http_listen = "";
  store.coordination.etcd = {};

  core::AuthConfig auth = config.security.auth;
  auth.keys = auth.jwks_ca = auth.hs256_secret_file = "";

  std::set<std::string> regions;
  for (const core::RegionConfig* region : config.AllIncarnations()) {
    regions.insert(fmt::format("{} {} {} {} {} {} {}", region->name, region->incarnation.value(),
                               region->gateway, region->api, region->api_url,
                               static_cast<int>(region->placement),
                               fmt::join(region->store.endpoints, " ")));
  }
  for (const core::ProcessInfo& one : core::ProcessesOf(config)) {
    regions.insert(fmt::format("{} {} {} {}", one.Name(), one.endpoint, one.http, one.api));
  }
  // A MAC under the secret, which tells nothing about it.
  const auto key = core::SnapshotKey::FromSecret(fmt::format(
      "digest {} [{}] [{}]", config.secret, fmt::join(config.security.accepted_secrets, " "),
      fmt::join(config.security.retired_secrets, " ")));
  return {{"settings", DigestOf(core::FormatClusterConfig(settings))},
          {"coordination", DigestOf(core::FormatClusterConfig(store))},
          {"security",
           DigestOf(std::string(core::TlsModeName(config.security.tls)) + core::FormatAuth(auth))},
          {"secret", fmt::format("{:016x}", key.Seal("configuration"))},
          {kRegionsPart, DigestOf(fmt::format("{}", fmt::join(regions, ",")))}};
}

}  // namespace

std::string DescribeProcess(const ClusterConfig& config, int64_t started_ms) {
  return core::ToText({{"version", core::kVersion},
                       {"format", kFormatVersion},
                       {"started_ms", started_ms},
                       {"config", DigestsOf(config)}});
}

std::string ProcessVersion::DescribeConfig() const {
  if (started_ms == 0) return "unknown";
  return differs.empty() ? "same" : fmt::format("differs: {}", fmt::join(differs, ", "));
}

Json ProcessVersion::ToJson() const {
  return {{"process", process.Name()},
          {"up", is_up},
          {"version", is_up ? Json(version) : Json(nullptr)},
          {"config_agrees", started_ms != 0 ? Json(differs.empty()) : Json(nullptr)},
          {"config_differs", differs}};
}

ProcessVersion AskVersion(const ClusterConfig& config, const core::ProcessInfo& process) {
  ProcessVersion found{process};
  const Result<HttpAnswer> response = HttpGet(process.http, "/version", kVersionTimeout);
  if (!response.ok()) {
    found.why_not = response.status().message();
    return found;
  }
  if (response->code == 404) {
    found.is_up = true;
    found.version = kVersionWithoutRoute;
    return found;
  }
  try {
    const Json json = Json::parse(response->body);
    found.version = json.at("version");
    found.format = json.at("format");
    found.started_ms = json.at("started_ms");
    for (const auto& [part, digest] : DigestsOf(config)) {
      if (part == kRegionsPart && process.role != core::Role::kNode) continue;
      if (json.at("config").value(part, digest) != digest) found.differs.push_back(part);
    }
    found.is_up = true;
  } catch (const Json::exception&) {
    found = {process, false, fmt::format("{} is not a Homeport process", process.http)};
  }
  return found;
}

std::vector<ProcessVersion> AskVersions(const ClusterConfig& config) {
  std::vector<std::future<ProcessVersion>> asked;
  for (const core::ProcessInfo& process : core::ProcessesOf(config)) {
    if (process.http.empty()) continue;
    asked.push_back(std::async(std::launch::async, AskVersion, std::cref(config), process));
  }
  std::vector<ProcessVersion> versions;
  versions.reserve(asked.size());
  for (auto& one : asked) versions.push_back(one.get());
  return versions;
}

void PrintVersions(const std::vector<ProcessVersion>& versions) {
  Table table({"NAME", "ADDRESS", "VERSION", "CONFIGURATION"});
  for (const ProcessVersion& one : versions) {
    table.Add({one.process.Name(), one.process.http, one.is_up ? Printable(one.version) : "-",
               one.is_up ? one.DescribeConfig() : "-"});
  }
  table.Print();
}

}  // namespace homeport::cli
