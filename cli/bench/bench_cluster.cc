#include "cli/bench/bench_cluster.h"

#include <fmt/format.h>

#include <sstream>
#include <thread>
#include <utility>

#include "cli/common/http_get.h"
#include "cli/common/output.h"
#include "cli/security/local_tokens.h"
#include "core/tls/security.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::seconds kLookEvery{1};
constexpr int kLooksMax = 1800;

Result<bool> IsSettled(const ClusterConfig& config) {
  std::vector<std::string> addresses;
  for (const core::RegionConfig& region : config.regions) {
    for (const std::string& address : region.HttpAddresses()) addresses.push_back(address);
  }
  for (const std::string& address : addresses) {
    ASSIGN_OR_RETURN(const HttpAnswer page, HttpGet(address, "/metrics", 10 * kLookEvery));
    std::istringstream lines(page.body);
    for (std::string line; std::getline(lines, line);) {
      const bool is_work = line.starts_with("homeport_region_compaction_debt_bytes") ||
                           line.starts_with("homeport_region_lag_entries");
      if (is_work && !line.ends_with(" 0")) return false;
    }
  }
  return true;
}

// An operator's requests would each be audited, so a benchmark acts as a service where it can.
void ActAsService(const ClusterConfig& config) {
  core::Security security = core::ProcessSecurity();
  const Result<LocalTokens> tokens = LocalTokens::Open(config);
  if (!security.token.empty() || !tokens.ok()) return;
  core::Claims claims{.subject = "bench", .is_service = true};
  if (config.security.auth.operator_tokens) claims.operator_role = core::Role::kOperator;
  security.token = tokens->Sign(&claims, std::chrono::days(1));
  core::SetProcessSecurity(std::move(security));
}

Result<ClusterConfig> StartWith(UpOptions up, std::unique_ptr<TemporaryCluster>* temporary) {
  up.make.user_rate = 1'000'000;  // The limit is checked, but is never reached.
  up.processes = true;
  ASSIGN_OR_RETURN(*temporary, TemporaryCluster::Start(up));
  ActAsService((*temporary)->config());
  return (*temporary)->config();
}

Result<ClusterConfig> StartTemporary(bool wan, bool secure,
                                     std::unique_ptr<TemporaryCluster>* temporary) {
  Say(fmt::format(
      "neither --data nor --config was given, so this runs on a temporary cluster of two regions{}",
      wan ? " with a WAN box between them" : ""));
  UpOptions up;
  up.make.wan = wan;
  up.make.secure = secure;
  up.make.regions = {"sh", "hk"};
  return StartWith(std::move(up), temporary);
}

}  // namespace

Result<ClusterConfig> ClusterToMeasure(const Globals& globals, bool wan,
                                       std::unique_ptr<TemporaryCluster>* temporary) {
  if (globals.data.empty() && globals.config.empty()) return StartTemporary(wan, false, temporary);
  ASSIGN_OR_RETURN(ClusterConfig config, LoadCluster(globals));
  if (globals.cert.empty()) ActAsService(config);
  return config;
}

Result<ClusterConfig> SecureClusterToMeasure(const Globals& globals, bool wan,
                                             std::unique_ptr<TemporaryCluster>* temporary) {
  if (globals.data.empty() && globals.config.empty()) return StartTemporary(wan, true, temporary);
  return Status::BadRequest("--secure is for a temporary cluster; leave out --data and --config");
}

Result<ClusterConfig> StartRegionToMeasure(bool secure, uint16_t nodes,
                                           std::unique_ptr<TemporaryCluster>* temporary) {
  Say("neither --data nor --config was given, so this runs on a temporary cluster of one region");
  UpOptions up;
  up.make.regions = {"sh"};
  up.make.secure = secure;
  up.make.nodes = nodes;
  up.make.api_rate = 0;
  return StartWith(std::move(up), temporary);
}

Status AwaitSettled(const ClusterConfig& config) {
  uint64_t quiet_looks = 0;
  for (int looks = 1; looks <= kLooksMax; ++looks) {
    std::this_thread::sleep_for(kLookEvery);
    ASSIGN_OR_RETURN(const bool is_settled, IsSettled(config));
    quiet_looks = is_settled ? quiet_looks + 1 : 0;
    // The next flush may set off another compaction.
    if (quiet_looks <= config.flush_seconds) continue;
    Say(fmt::format("settled after {} s", looks));
    return {};
  }
  return Status::Unavailable("the regions are still replaying or compacting; is a client writing?");
}

}  // namespace homeport::cli
