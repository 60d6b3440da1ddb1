// Sweep: when a shard looks for inbox items that need not be kept any more, and asks about names
// that were reserved and never taken. Round after round, a few users or names at a time, so that it
// never keeps commands waiting; each at its own pace.
//
// Pure; not thread safe.
#pragma once

#include <algorithm>

#include "core/messaging/evaluate/evaluator.h"
#include "core/time.h"

namespace homeport::replicator {

struct SweepOptions {
  core::Duration step = std::chrono::seconds(1);             // between two entries' worth of users
  core::Duration busy_step = std::chrono::milliseconds(50);  // while there is much to remove
  core::Duration pause = std::chrono::seconds(60);           // between rounds
};

class Sweep {
 public:
  Sweep(SweepOptions options, core::Instant now)
      : options_(options), inboxes_due_(now + options.step), names_due_(inboxes_due_) {}

  core::Instant next() const { return std::min(inboxes_due_, names_due_); }
  // Goes on where the last step ended.
  void Step(core::Instant now, core::Evaluator* evaluator) {
    if (inboxes_due_ <= now) {
      const core::Evaluator::Sweep done = evaluator->TrimInboxes(after_);
      after_ = done.through;
      const bool round_over = after_ == core::Uin() && !done.more;
      inboxes_due_ = now + (round_over  ? options_.pause
                            : done.more ? options_.busy_step
                                        : options_.step);
    }
    if (names_due_ <= now) {
      names_due_ = now + (evaluator->AskAboutClaims() ? options_.step : options_.pause);
    }
  }

 private:
  SweepOptions options_;
  core::Instant inboxes_due_;
  core::Instant names_due_;
  core::Uin after_;
};

}  // namespace homeport::replicator
