#include "daemon/health/pulse.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "core/format.h"
#include "daemon/health/region_problems.h"

namespace homeport::router {

using core::Duration;

namespace {

constexpr Duration kSilentMax = std::chrono::seconds(10);
constexpr Duration kStuckAfter = std::chrono::seconds(5);

core::Health NoWrites(std::string_view cause, std::string_view detail) {
  return {false, fmt::format("{}{}: {}", core::kNoWritesPrefix, cause, detail)};
}

}  // namespace

void Pulse::Tell(core::Health ready) {
  std::lock_guard lock(mutex_);
  ready_ = std::move(ready);
}

core::Health Pulse::Healthy() const {
  const Duration silent = core::SteadyNow().time_since_epoch() - Duration(turned_.load());
  if (silent < kSilentMax) return {};
  return {false, fmt::format("the region's event loop has not run for {} s",
                             std::chrono::duration_cast<std::chrono::seconds>(silent).count())};
}

std::string Pulse::WhyStuck() const {
  const Duration silent = core::SteadyNow().time_since_epoch() - Duration(turned_.load());
  if (silent < kStuckAfter) return "";
  return fmt::format("the region's event loop has been stuck for {} s",
                     std::chrono::duration_cast<std::chrono::seconds>(silent).count());
}

core::Health Pulse::Ready() const {
  if (const std::string why = WhyStuck(); !why.empty()) return NoWrites(kLoopStuck, why);
  std::lock_guard lock(mutex_);
  return ready_;
}

core::Health ReadinessOf(bool ready, const replicator::RegionStatus& status,
                         const std::vector<RegionReport::Problem>& problems) {
  if (ready && StopsWrites(problems)) return NoWrites(problems[0].cause, problems[0].detail);
  core::Health health{ready, ""};
  for (const replicator::ShardStatus& shard : status.shards) {
    if (shard.ready || !health.text.empty()) continue;
    health.text = fmt::format("shard {}: {}", shard.shard.value(), shard.why_not);
  }
  for (const replicator::StreamLag& stream : status.streams) {
    if (!stream.begins_at.has_value() || !health.text.empty()) continue;
    health.text = fmt::format(
        "needs bootstrap: it has stream {} up to entry {}, but the stream's home now begins at "
        "entry {}",
        stream.stream, stream.applied, *stream.begins_at);
  }
  return health;
}

}  // namespace homeport::router
