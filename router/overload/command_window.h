// CommandWindow limits the commands that have started but not finished, so that a backlog forms in
// the request queue, where it is measured and can still be refused.
//
// By Little's law, its size under overload is the rate of commands times the latency allowed.
// If commits keep pausing for longer than that, so small a window would leave the server idle in
// each pause. It then allows more latency for a few seconds.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/time.h"

namespace homeport::router {

class CommandWindow {
 public:
  static constexpr size_t kSizeMax = 4096;

  // `was_committed` is false for a command that did not have to wait for the replicas.
  void Finished(core::Instant now, core::Duration latency, bool was_committed);
  void EndInterval(core::Duration length, bool is_shedding);
  size_t size() const { return size_; }

 private:
  // Raises `for_pauses_` if commits keep pausing for well over `allowed`, and otherwise lowers it.
  void AllowForPauses(core::Duration allowed);

  size_t size_ = kSizeMax;
  double per_second_ = 0;
  core::Duration commit_time_{0};  // The latency of a command that does not queue, or less.
  uint64_t finished_ = 0;          // In this interval.
  core::Duration fastest_ = core::Duration::max();

  core::Instant committed_at_;
  // The longest time in this interval that a command waited while none was committed.
  core::Duration longest_pause_{0};
  int with_pause_ = 0;             // Consecutive intervals that had a long pause.
  core::Duration usual_pause_{0};  // The shortest of those pauses.
  core::Duration for_pauses_{0};   // The latency that is allowed because of them.
};

}  // namespace homeport::router
