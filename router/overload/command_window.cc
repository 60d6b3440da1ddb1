#include "router/overload/command_window.h"

#include <algorithm>
#include <chrono>

namespace homeport::router {
namespace {

constexpr size_t kWindowMin = 64;
constexpr core::Duration kLatencyAllowed = std::chrono::milliseconds(25);
constexpr double kRateDecay = 0.9;

}  // namespace

void CommandWindow::Finished(core::Duration latency, bool was_committed) {
  ++finished_;
  if (was_committed) fastest_ = std::min(fastest_, latency);
}

void CommandWindow::EndInterval(core::Duration length, bool is_shedding) {
  using Seconds = std::chrono::duration<double>;
  per_second_ =
      std::max(static_cast<double>(finished_) / Seconds(length).count(), per_second_ * kRateDecay);
  // With slow disks the window shrinks to its minimum, where the latency is that of the disks.
  if (fastest_ != core::Duration::max() && (size_ == kWindowMin || fastest_ < commit_time_)) {
    commit_time_ = fastest_;
  }
  const Seconds allowed = std::max(kLatencyAllowed, 3 * commit_time_);
  size_ = is_shedding
              ? std::clamp(static_cast<size_t>(per_second_ * allowed.count()), kWindowMin, kSizeMax)
              : kSizeMax;
  finished_ = 0;
  fastest_ = core::Duration::max();
}

}  // namespace homeport::router
