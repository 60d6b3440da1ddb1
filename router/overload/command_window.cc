#include "router/overload/command_window.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace homeport::router {
namespace {

constexpr size_t kWindowMin = 64;
constexpr core::Duration kLatencyAllowed = std::chrono::milliseconds(25);
constexpr double kRateDecay = 0.9;
constexpr int kIntervalsWithPause = 5;
constexpr core::Duration kForPausesMax = std::chrono::milliseconds(250);

}  // namespace

void CommandWindow::Finished(core::Instant now, core::Duration latency, bool was_committed) {
  ++finished_;
  if (!was_committed) return;
  fastest_ = std::min(fastest_, latency);
  const core::Duration pause = std::min(latency, now - std::exchange(committed_at_, now));
  longest_pause_ = std::max(longest_pause_, pause);
}

void CommandWindow::AllowForPauses(core::Duration allowed) {
  for_pauses_ -= for_pauses_ / 32;
  const core::Duration pause = std::exchange(longest_pause_, {});
  if (finished_ == 0) return;
  usual_pause_ = with_pause_ == 0 ? pause : std::min(usual_pause_, pause);
  // A whole window can commit at once, which explains a pause of about `allowed`.
  with_pause_ = size_ < kSizeMax && pause > allowed * 3 / 2 ? with_pause_ + 1 : 0;
  if (with_pause_ < kIntervalsWithPause) return;
  with_pause_ = 0;
  for_pauses_ = std::min(2 * usual_pause_, kForPausesMax);
}

void CommandWindow::EndInterval(core::Duration length, bool is_shedding) {
  using Seconds = std::chrono::duration<double>;
  per_second_ =
      std::max(static_cast<double>(finished_) / Seconds(length).count(), per_second_ * kRateDecay);
  // With slow disks the window shrinks to its minimum, where the latency is that of the disks.
  if (fastest_ != core::Duration::max() && (size_ == kWindowMin || fastest_ < commit_time_)) {
    commit_time_ = fastest_;
  }
  const core::Duration usual = std::max(kLatencyAllowed, 3 * commit_time_);
  AllowForPauses(std::max(usual, for_pauses_));
  const Seconds allowed = std::max(usual, for_pauses_);
  size_ = is_shedding
              ? std::clamp(static_cast<size_t>(per_second_ * allowed.count()), kWindowMin, kSizeMax)
              : kSizeMax;
  finished_ = 0;
  fastest_ = core::Duration::max();
}

}  // namespace homeport::router
