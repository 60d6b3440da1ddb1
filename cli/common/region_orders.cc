#include "cli/common/region_orders.h"

#include <fmt/format.h>

#include <utility>

#include "core/messaging/model/operations.h"
#include "router/directory/region_states.h"

namespace homeport::cli {

using core::RegionState;

Result<Connection> ConnectToLook(Globals globals) {
  globals.timeout_s = 0;
  return ConnectCluster(globals, kOrderTimeout);
}

int64_t NowMs() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

Result<std::vector<RegionState>> LoadOrders(const Globals& globals, const ClusterConfig& config) {
  ASSIGN_OR_RETURN(const Connection connection, ConnectCluster(globals, kOrderTimeout));
  std::vector<RegionState> states;
  Status failed;
  bool answered = false;
  for (const core::RegionConfig& region : config.regions) {
    auto report = connection.client->ReportOf(region.name);
    if (!report.ok()) {
      failed = report.status();
      continue;
    }
    answered = true;
    for (RegionState& state : report->states) core::MergeState(std::move(state), &states);
  }
  if (!answered) return failed;
  return states;
}

Status CheckLives(const Globals& globals, const ClusterConfig& config, const std::string& region) {
  ASSIGN_OR_RETURN(const Connection connection, ConnectCluster(globals, kOrderTimeout));
  const core::Incarnation incarnation = config.FindRegion(region)->incarnation;
  for (const core::RegionConfig& other : config.regions) {
    if (other.name == region) continue;
    const auto report = connection.client->ReportOf(other.name);
    if (!report.ok()) continue;
    if (!report->takeovers.IsDead(incarnation)) return {};
    return Status::Refused(
        fmt::format("{} is dead, and its users are now in its successor region, {}", region,
                    router::NamesOf(config, {report->takeovers.HeirOf(incarnation)})));
  }
  return {};
}

std::string DescribeOrder(const ClusterConfig& config, const RegionState& state) {
  return core::DescribeState(state, router::NamesOf(config, {state.region}),
                             router::NamesOf(config, state.to));
}

Json ToJson(const ClusterConfig& config, const RegionState& state) {
  Json json = {
      {"order", core::OrderName(state.order)}, {"on", state.on}, {"at", FormatTime(state.at_ms)}};
  PutBytes(&json, "by", "by_base64", state.by);
  if (state.to.empty()) return json;
  json["to"] = Json::array();
  for (const core::Incarnation to : state.to) json["to"].push_back(router::NamesOf(config, {to}));
  return json;
}

std::vector<std::string> CommittedLines(router::Client& client, const std::string& region) {
  const auto report = client.ReportOf(region);
  if (!report.ok()) return {};
  uint64_t entries = 0;
  for (const auto& shard : report->shards) entries += shard.committed;
  return {fmt::format("at the beginning {} had committed {} entries", region, entries)};
}

}  // namespace homeport::cli
