// Pulse: whether a loop still turns and whether its region serves, told by the loop, for the HTTP
// thread that answers /healthz and /readyz.
//
// Everything may be called from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

#include "core/io/clock.h"
#include "core/os/http.h"
#include "core/time.h"
#include "replicator/region.h"
#include "router/wire/views.h"

namespace homeport::router {

class Pulse {
 public:
  void Turned(core::Instant now) { turned_.store(now.time_since_epoch().count()); }
  void Tell(core::Health ready);
  core::Health Healthy() const;
  core::Health Ready() const;
  // Returns a description if the event loop has been blocked for seconds, else an empty string.
  std::string WhyStuck() const;

 private:
  std::atomic<int64_t> turned_ = core::SteadyNow().time_since_epoch().count();
  mutable std::mutex mutex_;
  core::Health ready_ = {false, "starting"};
};

// Whether the region serves, and the first reason why it does not.
core::Health ReadinessOf(bool ready, const replicator::RegionStatus& status,
                         const std::vector<RegionReport::Problem>& problems = {});

}  // namespace homeport::router
