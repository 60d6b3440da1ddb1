// ProbedLoop is a NodeLoop with a side entrance for World, whose workloads use commands and results
// that the client protocol does not carry. The requests of NodeSet::Ask never take that entrance.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "router/nodes/node_loop.h"

namespace homeport::router {

class ProbedLoop final : public NodeLoop {
 public:
  using OnResult = std::function<void(const core::CommandResult&)>;
  using OnFound = std::function<void(quorum_queue::EntryRun)>;
  using NodeLoop::NodeLoop;

  void Execute(core::Command command, OnResult on_result, bool has_passed_barrier) {
    if (node_.PrimaryOf(core::ShardOfCommand(command, config_.shards)).node != number_) {
      core::CommandResult refused;
      refused.status = core::Status::Unavailable("not the primary");
      return on_result(refused);
    }
    const replicator::Ticket ticket(++last_ticket_);
    direct_[ticket] = {command, std::move(on_result), has_passed_barrier};
    StepNode(environment_->Now(), replicator::Execute{ticket, std::move(command)});
  }

  // Runs the refused commands again whose barrier has passed. Returns whether there were any.
  bool RetryRefused() {
    bool has_retried = false;
    while (!before_barrier_.empty() && node_.BarrierRound() >= before_barrier_.front().round) {
      Direct direct = std::move(before_barrier_.front());
      before_barrier_.pop_front();
      Execute(std::move(direct.command), std::move(direct.on_result), true);
      has_retried = true;
    }
    return has_retried;
  }

  void LookUp(core::StreamId stream, core::Seq from, OnFound on_found) {
    const replicator::Ticket ticket(++last_ticket_);
    lookups_[ticket] = std::move(on_found);
    StepNode(environment_->Now(), replicator::LookUpRelayed{ticket, stream, from});
  }

 private:
  struct Direct {
    core::Command command;
    OnResult on_result;
    bool has_passed_barrier = false;
    replicator::Round round = {};
  };

  // A refusal may rest on stale rows of another shard, so it is final only after a barrier.
  void TakeDone(const replicator::Done& done) override {
    auto direct = direct_.extract(done.ticket);
    if (direct.empty()) return NodeLoop::TakeDone(done);
    const core::Code code = done.result.status.code();
    if (code == core::Code::kOk || code == core::Code::kMoved || core::IsNotNow(code) ||
        direct.mapped().has_passed_barrier) {
      return direct.mapped().on_result(done.result);
    }
    direct.mapped().round = node_.WantBarrier();
    before_barrier_.push_back(std::move(direct.mapped()));
  }

  void TakeFound(core::Instant now, const replicator::RelayedFound& found) override {
    auto lookup = lookups_.extract(found.ticket);
    if (lookup.empty()) return NodeLoop::TakeFound(now, found);
    lookup.mapped()(found.run);
  }

  uint64_t last_ticket_ = uint64_t{1} << 62;  // Above those of the gateway.
  std::map<replicator::Ticket, Direct> direct_;
  std::deque<Direct> before_barrier_;
  std::map<replicator::Ticket, OnFound> lookups_;
};

}  // namespace homeport::router
