#include "replicator/command_queue.h"

#include <fmt/format.h>

#include <utility>

#include "core/check.h"
#include "core/format.h"

namespace homeport::replicator {

using core::Status;

namespace {

constexpr uint64_t kRetryAfterMs = 100;

Status Expired(const std::optional<WriteStall>& stall, std::string_view outcome) {
  if (!stall) {
    return Status::NoQuorum(fmt::format("2 of 3 replicas did not confirm in time; {}", outcome));
  }
  if (stall->cause == WriteStall::Cause::kStoreFailing) {
    return Status::Unavailable(fmt::format("{}; {}", stall->detail, outcome));
  }
  return Status::NoQuorum(
      fmt::format("2 of 3 replicas did not confirm in time: {}; {}", stall->detail, outcome));
}

}  // namespace

void CommandQueue::Add(Instant now, Ticket ticket, core::Command command, Outbox* out,
                       Instant start_by) {
  if (queued_.size() >= queued_max_) {
    out->Refuse(
        ticket,
        Status::Overloaded(kRetryAfterMs, fmt::format("shard {} has {} commands waiting; try again "
                                                      "in {} ms",
                                                      shard_, queued_.size(), kRetryAfterMs)));
    return;
  }
  queued_.push_back({ticket, now + timeout_, std::move(command), start_by});
}

bool CommandQueue::RefuseFirstIfLate(Instant now, Outbox* out) {
  if (now <= queued_.front().start_by) return false;
  out->Refuse(
      queued_.front().ticket,
      Status::Overloaded(kRetryAfterMs, "the request's timeout passed before it could start"));
  queued_.pop_front();
  return true;
}

void CommandQueue::ExecuteFirst(core::Evaluator* evaluator) {
  Queued& first = queued_.front();
  evaluated_.push_back({first.ticket, first.deadline, evaluator->Execute(first.command)});
  queued_.pop_front();
}

void CommandQueue::AnswerFirst(size_t commands, Outbox* out, bool are_confirmed) {
  CHECK(commands <= evaluated_.size(), "each command is answered once", commands,
        evaluated_.size());
  for (; commands > 0; --commands) {
    if (expired_ > 0) {
      --expired_;
    } else {
      out->Answer(evaluated_.front().ticket, std::move(evaluated_.front().result), are_confirmed);
    }
    evaluated_.pop_front();
  }
}

void CommandQueue::AnswerExpired(Instant now, const std::optional<WriteStall>& stall, Outbox* out) {
  while (expired_ < evaluated_.size() && evaluated_[expired_].deadline <= now) {
    out->Refuse(
        evaluated_[expired_++].ticket,
        Expired(stall,
                "the outcome is unknown; retry with the same client message id to find out"));
  }
  if (expired_ < evaluated_.size()) return;
  while (!queued_.empty() && queued_.front().deadline <= now) {
    out->Refuse(
        queued_.front().ticket,
        Expired(stall, "this command waited for earlier ones and was not started; try again"));
    queued_.pop_front();
  }
}

std::optional<Instant> CommandQueue::NextDeadline() const {
  if (expired_ < evaluated_.size()) return evaluated_[expired_].deadline;
  if (!queued_.empty()) return queued_.front().deadline;
  return std::nullopt;
}

void CommandQueue::Stop(const std::string& why, Outbox* out) {
  for (size_t i = expired_; i < evaluated_.size(); ++i) {
    out->Refuse(evaluated_[i].ticket,
                Status::Unavailable("the region is stopping, and the outcome is unknown until you "
                                    "retry with the same client message id: " +
                                    why));
  }
  for (const Queued& queued : queued_) {
    out->Refuse(queued.ticket,
                Status::Unavailable(
                    "the region is stopping, and this command was not started; try again: " + why));
  }
  evaluated_.clear();
  expired_ = 0;
  queued_.clear();
}

}  // namespace homeport::replicator
