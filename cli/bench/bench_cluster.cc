#include "cli/bench/bench_cluster.h"

#include <fmt/format.h>

#include <sstream>
#include <thread>

#include "cli/common/http_get.h"
#include "cli/common/output.h"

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

}  // namespace

Result<ClusterConfig> ClusterToMeasure(const Globals& globals, bool wan,
                                       std::unique_ptr<TemporaryCluster>* temporary) {
  if (!globals.data.empty() || !globals.config.empty()) return LoadCluster(globals);
  Say(fmt::format("no --data or --config: on a temporary cluster of two regions{}",
                  wan ? " with a WAN box between them" : ""));
  UpOptions up;
  up.make.wan = wan;
  up.make.regions = {"sh", "hk"};
  up.processes = true;
  ASSIGN_OR_RETURN(*temporary, TemporaryCluster::Start(up));
  return (*temporary)->config();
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
  return Status::Unavailable("the regions go on replaying or compacting: does somebody write?");
}

}  // namespace homeport::cli
