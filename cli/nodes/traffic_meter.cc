#include "cli/nodes/traffic_meter.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <sstream>
#include <thread>
#include <utility>

#include "cli/common/http_get.h"
#include "core/io/clock.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::milliseconds kProbeEvery{10};
constexpr std::chrono::seconds kProbeTimeout{1};
constexpr std::chrono::seconds kConnectTimeout{5};

std::string HarmOfSource(std::string_view source, const ServiceSample& before,
                         const ServiceSample& now, const HarmLimits& limits) {
  if (now.error_rate() > before.error_rate() + limits.error_rate) {
    return fmt::format("the error rate of {} rose from {:.2f}% to {:.2f}%", source,
                       100 * before.error_rate(), 100 * now.error_rate());
  }
  const double latency_max = std::max(before.latency_ms() * limits.latency_factor,
                                      before.latency_ms() + limits.latency_ms);
  if (now.latency_ms() <= latency_max) return "";
  return fmt::format("the mean latency of {} rose from {:.1f} ms to {:.1f} ms", source,
                     before.latency_ms(), now.latency_ms());
}

}  // namespace

ServiceSample& ServiceSample::operator+=(const ServiceSample& other) {
  requests += other.requests;
  errors += other.errors;
  timed += other.timed;
  seconds += other.seconds;
  return *this;
}

std::string HarmOf(const TrafficSample& before, const TrafficSample& now,
                   const HarmLimits& limits) {
  const std::string live = HarmOfSource("live traffic", before.live, now.live, limits);
  return live.empty() ? HarmOfSource("the probes", before.probes, now.probes, limits) : live;
}

ServiceSample TotalsOf(std::string_view metrics) {
  ServiceSample totals;
  std::istringstream lines{std::string(metrics)};
  for (std::string line; std::getline(lines, line);) {
    const std::string name = line.substr(0, line.find_first_of("{ "));
    const double value = std::strtod(line.c_str() + (line.rfind(' ') + 1), nullptr);
    if (name == "homeport_region_requests_total") totals.requests += value;
    if (name == "homeport_region_command_seconds_count") totals.timed += value;
    if (name == "homeport_region_command_seconds_sum") totals.seconds += value;
    if (name != "homeport_region_errors_total") continue;
    for (const core::Code code :
         {core::Code::kUnavailable, core::Code::kNoQuorum, core::Code::kOverloaded}) {
      if (line.find(fmt::format("code=\"{}\"", core::CodeName(code))) != std::string::npos) {
        totals.errors += value;
      }
    }
  }
  return totals;
}

Result<std::unique_ptr<TrafficMeter>> TrafficMeter::Open(const ClusterConfig& config,
                                                         const core::RegionConfig& region) {
  std::unique_ptr<TrafficMeter> meter(new TrafficMeter());
  router::ClientOptions options;
  options.region = region.name;
  options.timeout = kProbeTimeout;
  options.connect_timeout = kConnectTimeout;
  ASSIGN_OR_RETURN(meter->client_, ConnectTo(config, std::move(options)));
  // Ids count upwards, so the region has given none of these.
  std::map<core::ShardId, core::Uin> of_shard;
  for (uint64_t counter = core::IdCounter(UINT64_MAX); of_shard.size() < config.shards; --counter) {
    const core::Uin uin(core::MakeId(region.incarnation, counter));
    if (of_shard.emplace(core::ShardOf(uin, config.shards), uin).second) {
      meter->absent_users_.push_back(uin);
    }
  }
  for (const std::string& address : region.HttpAddresses()) meter->totals_[address].reset();
  meter->ReadNodes();
  return meter;
}

// Returns what the nodes have counted since the last call.
ServiceSample TrafficMeter::ReadNodes() {
  ServiceSample sum;
  for (auto& [address, last] : totals_) {
    const auto page = HttpGet(address, "/metrics", kProbeTimeout);
    if (!page.ok()) continue;
    const ServiceSample now = TotalsOf(page->body);
    ServiceSample before = std::exchange(last, now).value_or(now);
    if (before.requests > now.requests) before = {};  // The node has restarted.
    sum += {now.requests - before.requests, now.errors - before.errors, now.timed - before.timed,
            now.seconds - before.seconds};
  }
  return sum;
}

std::string TrafficMeter::UnreadNode() const {
  for (const auto& [address, totals] : totals_) {
    if (!totals) return address;
  }
  return "";
}

TrafficSample TrafficMeter::Measure(core::Duration duration) {
  TrafficSample sample;
  for (const core::Instant end = core::SteadyNow() + duration; core::SteadyNow() < end;) {
    const core::Instant begun = core::SteadyNow();
    const core::Uin user = absent_users_[probes_sent_++ % absent_users_.size()];
    // This read goes to the shard's primary, and needs no right to read bodies.
    const bool has_failed = core::IsNotNow(client_->AwaitSequenced(user, user, {}).status().code());
    sample.probes += {1, has_failed ? 1.0 : 0.0, 1,
                      std::chrono::duration<double>(core::SteadyNow() - begun).count()};
    std::this_thread::sleep_for(kProbeEvery);
  }
  sample.live = ReadNodes();
  return sample;
}

}  // namespace homeport::cli
