// EarlyRefusal remembers the admission levels in one region's responses, so that a client, a
// frontend or a node can refuse a request that would be shed without sending it.
//
// A level expires quickly, so a caller that sends nothing because of it soon tries again.
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "core/time.h"
#include "router/overload/priority.h"

namespace homeport::router {

class EarlyRefusal {
 public:
  // Call it with each response. `error` is the response's error, or null.
  void Learn(core::Instant now, const Priority& of, std::string_view response,
             const core::Status* error);
  // Call it with a response whose request has timed out. If all responses come that late, this is
  // the only way out of the overload. The shard is unknown, so the level applies to all of them.
  void LearnFromLate(core::Instant now, std::string_view response);
  // Returns the level in force if the request should be refused.
  std::optional<AdmissionLevel> Refuses(core::Instant now, const Priority& priority) const;
  bool IsShedding(core::Instant now) const { return now < sheds_until_; }
  // Also covers a short silence, which is common in a region that is overloaded.
  bool HasShedLately(core::Instant now) const {
    return !levels_.empty() && now < sheds_until_ + 2 * kRetryShedAfter;
  }

 private:
  struct Known {
    AdmissionLevel level;
    core::Instant until;
  };
  // A sender that was shed although the level admits it, usually for exceeding its share.
  struct Paused {
    uint64_t sender = 0;
    RequestClass from_class = RequestClass::kBulk;
    core::Instant until;
  };
  size_t ShardIndexOf(const Priority& priority) const;

  core::Instant sheds_until_;
  std::vector<Known> levels_;   // By shard.
  std::vector<Paused> paused_;  // By the hash of the sender. A newer one replaces an older one.
};

}  // namespace homeport::router
