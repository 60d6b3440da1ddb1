#include "replicator/command_batcher.h"

#include <algorithm>
#include <utility>

namespace homeport::replicator {
namespace {

constexpr int kSmoothedOver = 8;  // as TCP's round-trip time (RFC 6298)

}  // namespace

void CommandBatcher::Add(Execute command) {
  waiting_.push_back(std::move(command));
  if (timed_.has_value()) ++expected_;
}

std::vector<Execute> CommandBatcher::TakeDue(Instant now) {
  const bool is_complete = waiting_.size() >= std::min(expected_, kEnough);
  if (waiting_.empty() || (!is_complete && now < due_)) return {};
  expected_ = waiting_.size();
  timed_ = waiting_.front().ticket;
  last_went_ = now;
  due_ = now + linger_max_;
  return TakeAll();
}

std::vector<Execute> CommandBatcher::TakeAll() {
  return std::exchange(waiting_, {});
}

void CommandBatcher::Answered(Instant now, Ticket ticket) {
  if (ticket != timed_) return;
  timed_.reset();
  // Capped, so that one stall is soon forgotten.
  commit_time_ += (std::min(now - last_went_, linger_max_) - commit_time_) / kSmoothedOver;
  due_ = last_went_ + std::min(kCommitTimes * commit_time_, linger_max_);
}

std::optional<Instant> CommandBatcher::NextDeadline() const {
  if (waiting_.empty()) return std::nullopt;
  return due_;
}

}  // namespace homeport::replicator
