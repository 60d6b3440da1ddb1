// RetryBudget limits the retries that a client sends to a region that sheds load.
//
// A retry takes a token and returns it if it is admitted. Ten other admitted requests earn one, and
// so does a tenth of a second. Once the region has stopped shedding, a retry returns two tokens, so
// that a backlog drains even over a slow link. It reads no clock. Not thread safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/time.h"

namespace homeport::router {

class RetryBudget {
 public:
  static constexpr double kTokensMax = 100;

  // Returns false if the retry must wait.
  bool Take(core::Instant now) {
    const std::chrono::duration<double> passed = now - std::exchange(refilled_at_, now);
    Add(10 * passed.count());
    if (tokens_ < 1) return false;
    --tokens_;
    return true;
  }
  void Admitted(bool was_retry, bool is_shedding) {
    Add(was_retry ? 1 : 0.1);
    if (was_retry && !is_shedding) Add(1);
  }

 private:
  void Add(double tokens) { tokens_ = std::min(tokens_ + tokens, kTokensMax); }

  double tokens_ = kTokensMax;
  core::Instant refilled_at_;
};

}  // namespace homeport::router
