// EtcdMembers chooses the member of an etcd cluster that requests go to.
//
// A member that hangs accepts connections and never responds, and a write that was sent to it has
// an unknown outcome. So when the current member has been silent for a moment, the client probes it
// with a read, and shortly afterwards probes the others. The first to respond becomes the current
// member. A cluster of one member is never probed.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "core/time.h"

namespace homeport::coordination {

class EtcdMembers {
 public:
  static constexpr core::Duration kTrustedFor = std::chrono::milliseconds(500);
  static constexpr core::Duration kProbeOthersAfter = std::chrono::milliseconds(150);
  static constexpr core::Duration kProbeAgainAfter = std::chrono::milliseconds(200);

  explicit EtcdMembers(size_t count) : members_(count) {}

  size_t current() const { return current_; }
  // Returns whether `member` has responded recently enough to be sent a write.
  bool IsTrusted(core::Instant now, size_t member) const;

  // Records a response to a request or a probe.
  void Heard(core::Instant now, size_t member);
  // Records a failed request. If `member` is the current one, the next one takes its place.
  void Failed(size_t member);

  // Returns the members to probe now. The caller reports the end of each probe.
  std::vector<size_t> TakeDueProbes(core::Instant now);
  void ProbeEnded(core::Instant now, size_t member, bool responded);
  // Returns when TakeDueProbes may next return a member.
  std::optional<core::Instant> NextDeadline() const;

 private:
  struct Member {
    std::optional<core::Instant> heard_at;
    core::Instant next_probe;
    bool is_being_probed = false;
  };

  std::optional<core::Instant> ProbeTime(size_t member) const;

  std::vector<Member> members_;
  size_t current_ = 0;
  std::optional<core::Instant> searching_since_;  // Set while no member is trusted.
};

}  // namespace homeport::coordination
