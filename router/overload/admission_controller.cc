#include "router/overload/admission_controller.h"

#include <algorithm>
#include <utility>

namespace homeport::router {

using core::Duration;
using namespace std::chrono_literals;

namespace {

constexpr Duration kGrowingBacklogAge = 100ms;
constexpr Duration kStandingBacklogAge = 1s;
constexpr int kIntervalsToBegin = 5;
constexpr int kIntervalsToEnd = 10;
constexpr int kScorePerExpiry = 4;
constexpr int kExpiryScoreToBegin = 12;

constexpr Duration kTargetWait = 25ms;
// As in CoDel for servers (Maurer, "Fail at scale", 2015), a queue that does not drain gets a short
// timeout. Classes above the one that is being shed keep a long one.
constexpr Duration kShortTimeout = 40ms;
constexpr Duration kLongTimeout = 400ms;

constexpr double kDecrease = 0.95;
constexpr uint64_t kSharesMax = 32;
constexpr double kShareMin = 4;
constexpr size_t kSenderCounters = 8192;

}  // namespace

AdmissionController::AdmissionController() : by_rank_(kRanks), by_sender_(kSenderCounters) {}

bool AdmissionController::Admit(int rank, uint64_t sender) {
  if (is_shedding_) {
    // Each class has its own count, so that a user's flood of sends leaves its syncs alone.
    uint32_t& sent = by_sender_[(sender + rank / kRanksPerClass) % kSenderCounters];
    if (rank >= level_ || sent >= share_) {
      ++interval_.refused;
      return false;
    }
    interval_.senders += sent++ == 0;
  }
  ++by_rank_[rank];
  ++interval_.admitted;
  return true;
}

bool AdmissionController::Drop(int rank, Duration waited) {
  if (!is_shedding_ || waited <= (rank >= shed_from_ ? kShortTimeout : kLongTimeout)) return false;
  ++interval_.dropped;
  interval_.waited += waited;
  return true;
}

void AdmissionController::Started(Duration waited) {
  ++interval_.started;
  interval_.waited += waited;
}

bool AdmissionController::HasLastingBacklog(const QueueState& queue) {
  const bool has_grown =
      queue.size > std::exchange(queued_before_, queue.size) + interval_.started / 10;
  const bool has_backlog =
      queue.oldest >
      (has_grown || queue.has_expired_work ? kGrowingBacklogAge : kStandingBacklogAge);
  with_backlog_ = has_backlog ? with_backlog_ + 1 : 0;
  // Forwarded requests arrive in bursts, so an overloaded node's queue is sometimes empty.
  expiry_score_ = std::clamp(expiry_score_ + (queue.has_expired_work ? kScorePerExpiry : -1), 0,
                             kExpiryScoreToBegin);
  return with_backlog_ >= kIntervalsToBegin || expiry_score_ == kExpiryScoreToBegin;
}

void AdmissionController::EndInterval(const QueueState& queue) {
  // A short stall drops some requests, but says nothing about the level. So only the mean counts.
  const auto left = static_cast<int64_t>(interval_.started + interval_.dropped);
  const bool is_overloaded =
      queue.was_full || queue.oldest > kGrowingBacklogAge || interval_.waited > kTargetWait * left;
  // The estimate falls slowly, so that one stall does not close the level.
  capacity_ = std::max(static_cast<double>(interval_.started),
                       is_overloaded ? capacity_ * kDecrease : capacity_);
  if (HasLastingBacklog(queue) || queue.was_full) is_shedding_ = true;
  if (is_shedding_) {
    is_overloaded ? Lower() : Raise();
    const auto shares = static_cast<double>(std::clamp<uint64_t>(interval_.senders, 1, kSharesMax));
    share_ = static_cast<uint32_t>(std::max(capacity_ / shares, kShareMin));
    std::ranges::fill(by_sender_, 0);
    const bool is_calm =
        level_ == kRanks && interval_.refused + interval_.dropped == 0 && !is_overloaded;
    without_refusal_ = is_calm ? without_refusal_ + 1 : 0;
    is_shedding_ = without_refusal_ < kIntervalsToEnd;
  }
  if (interval_.admitted > 0) std::ranges::fill(by_rank_, 0);
  interval_ = {};
}

// The level stays within the lowest class that had requests, because those may cost much more than
// the others.
void AdmissionController::Lower() {
  without_overload_ = 0;
  if (interval_.admitted == 0) return;
  while (by_rank_[level_ - 1] == 0) --level_;
  shed_from_ = (level_ - 1) / kRanksPerClass * kRanksPerClass;
  auto admitted = static_cast<double>(interval_.admitted);
  const double wanted = std::min(admitted * kDecrease, capacity_);
  while (level_ > shed_from_ && admitted > wanted) admitted -= by_rank_[--level_];
}

// Callers refuse early, so the demand above the level is unknown. The step is about 3% of the
// class's admitted users, and doubles for as long as the queue stays short.
void AdmissionController::Raise() {
  const int step = std::max(2, level_ % kRanksPerClass / 32) << without_overload_;
  without_overload_ = std::min(without_overload_ + 1, 9);
  level_ = std::min(level_ + std::min(step, kRanksPerClass), kRanks);
  if (level_ == kRanks) shed_from_ = kRanks;
}

}  // namespace homeport::router
