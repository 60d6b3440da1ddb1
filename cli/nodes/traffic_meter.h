// TrafficMeter measures how well a region serves, for `homeport zone drill`.
//
// It has two sources. The nodes' metrics describe the live traffic. Its own probes, which are
// linearizable reads of every shard and write nothing, show what a client sees, even without
// traffic.
//
// Not thread safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/cluster.h"
#include "core/time.h"

namespace homeport::cli {

struct ServiceSample {
  double requests = 0;
  double errors = 0;   // Requests that failed because the region could not serve them.
  double timed = 0;    // Requests whose latency is known.
  double seconds = 0;  // The sum of those latencies.

  double error_rate() const { return requests > 0 ? errors / requests : 0; }
  double latency_ms() const { return timed > 0 ? 1000 * seconds / timed : 0; }
  ServiceSample& operator+=(const ServiceSample& other);
};
struct TrafficSample {
  ServiceSample live;
  ServiceSample probes;
};

struct HarmLimits {
  double error_rate = 0.001;  // The allowed rise of the share of failed requests.
  double latency_factor = 3;  // The mean latency may grow by this factor, or by `latency_ms`.
  double latency_ms = 50;
};
// Returns in what way `now` is worse than `before`, or an empty string.
std::string HarmOf(const TrafficSample& before, const TrafficSample& now, const HarmLimits& limits);
// Returns the totals on a node's /metrics page.
ServiceSample TotalsOf(std::string_view metrics);

class TrafficMeter {
 public:
  static Result<std::unique_ptr<TrafficMeter>> Open(const ClusterConfig& config,
                                                    const core::RegionConfig& region);
  // Probes for `duration`, and returns what has happened since the last call, or since Open.
  TrafficSample Measure(core::Duration duration);
  // Returns the HTTP address of a node whose metrics could never be read, or an empty string.
  std::string UnreadNode() const;

 private:
  TrafficMeter() = default;
  ServiceSample ReadNodes();

  std::unique_ptr<router::Client> client_;
  std::vector<core::Uin> absent_users_;  // One for each shard.
  size_t probes_sent_ = 0;
  std::map<std::string, std::optional<ServiceSample>> totals_;  // By the node's HTTP address.
};

}  // namespace homeport::cli
