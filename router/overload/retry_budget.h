// RetryBudget limits the retries that a client sends to a region that sheds load.
//
// A retry takes a token and returns it if it succeeds. Ten other successes earn one, and so does a
// tenth of a second. It reads no clock. Not thread safe.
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
  void Succeeded(bool was_retry) { Add(was_retry ? 1 : 0.1); }

 private:
  void Add(double tokens) { tokens_ = std::min(tokens_ + tokens, kTokensMax); }

  double tokens_ = kTokensMax;
  core::Instant refilled_at_;
};

}  // namespace homeport::router
