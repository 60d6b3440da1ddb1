// CommandWindow limits the commands that have started but not finished, so that a backlog forms in
// the request queue, where it is measured and can still be refused.
//
// By Little's law, its size under overload is the rate of commands times the latency allowed.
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
  void Finished(core::Duration latency, bool was_committed);
  void EndInterval(core::Duration length, bool is_shedding);
  size_t size() const { return size_; }

 private:
  size_t size_ = kSizeMax;
  double per_second_ = 0;
  core::Duration commit_time_{0};  // The latency of a command that does not queue, or less.
  uint64_t finished_ = 0;          // In this interval.
  core::Duration fastest_ = core::Duration::max();
};

}  // namespace homeport::router
