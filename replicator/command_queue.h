// CommandQueue: a shard's commands, from their arrival to their answer, in the order in which they
// came.
//
//   Add --> queued --(ExecuteFirst)--> evaluated --(AnswerFirst, once committed)--> answered
//      \      \--(deadline)--> refused: not begun \--(deadline)--> refused: outcome unknown; its
//       \--(too many)--> refused                                   late answer is silent
//
// Invariants:
//  (1) deadlines ascend from the first that is evaluated to the last that is queued
//  (2) each command is answered once
//
// Pure; not thread safe.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>

#include "core/messaging/evaluate/evaluator.h"
#include "replicator/outbox.h"

namespace homeport::replicator {

class CommandQueue {
 public:
  // `timeout`: how long a command waits for its answer.
  CommandQueue(ShardId shard, size_t queued_max, core::Duration timeout)
      : shard_(shard), queued_max_(queued_max), timeout_(timeout) {}

  void Add(Instant now, Ticket ticket, core::Command command, Outbox* out,
           Instant start_by = Instant::max());
  size_t queued() const { return queued_.size(); }
  bool has_queued() const { return !queued_.empty(); }
  // Refuses the first command if its caller has given up, and returns whether it did.
  // REQUIRES: has_queued()
  bool RefuseFirstIfLate(Instant now, Outbox* out);
  // REQUIRES: has_queued()
  void ExecuteFirst(core::Evaluator* evaluator);
  size_t evaluated() const { return evaluated_.size(); }
  // What the first of those that are evaluated say holds. REQUIRES: there are so many.
  // `are_confirmed` becomes Done::is_confirmed.
  void AnswerFirst(size_t commands, Outbox* out, bool are_confirmed = false);
  // Refuses the commands whose deadline has passed, and names `stall` as the cause if there is one.
  void AnswerExpired(Instant now, const std::optional<WriteStall>& stall, Outbox* out);
  std::optional<Instant> NextDeadline() const;
  // The region stops: all are refused.
  void Stop(const std::string& why, Outbox* out);

 private:
  struct Queued {
    Ticket ticket;
    Instant deadline;
    core::Command command;
    Instant start_by;
  };
  struct Evaluated {
    Ticket ticket;
    Instant deadline;
    core::CommandResult result;
  };

  const ShardId shard_;
  const size_t queued_max_;
  const core::Duration timeout_;
  std::deque<Queued> queued_;
  std::deque<Evaluated> evaluated_;
  size_t expired_ = 0;  // of evaluated_, from the front: they were refused
};

}  // namespace homeport::replicator
