// SimCluster is three simulated regions as one client sees them, and the faults that they suffer.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "replicator/tests/failovers.h"
#include "router/tests/nodes/node_world.h"
#include "router/tests/region_gateways.h"

namespace homeport::router {

class SimCluster {
 public:
  static constexpr size_t kRegions = 3;

  SimCluster(uint64_t seed, bool has_nodes);

  // Sends the request to `account`'s home, and retries until the response is final. Calls
  // `when_stuck` whenever several attempts in a row have failed.
  ResponseBody Call(core::Uin account, const RequestBody& request,
                    const std::function<void()>& when_stuck = nullptr);
  // The region that gave the last response.
  size_t responder() const { return responder_; }

  size_t LiveRegion();
  // Soon crashes a shard's primary, so that another node is promoted, or restarts a daemon.
  void CrashPrimary();
  void SetIsolated(size_t region, bool is_isolated);
  // Kills the region, and waits until it has been failed over.
  void FailOver(size_t region);
  void ReturnTails();
  void Heal() { world().StopChaos(); }
  void Settle();

  replicator::World& world() { return all_.world; }

 private:
  ResponseBody Attempt(size_t region, const RequestBody& request);

  NodeWorld all_;
  replicator::Failovers failovers_{&all_.world};
  std::optional<RegionGateways> daemons_;
  std::map<core::Uin, size_t> homes_;
  uint64_t attempts_ = 0;
  std::optional<ResponseBody> response_;  // To the last attempt.
  size_t responder_ = 0;
};

}  // namespace homeport::router
