// AdmissionController decides which requests a server admits, from the time that they wait before
// work on them begins. It follows DAGOR (Zhou et al., SoCC 2018). See docs/internals/overload.md.
//
// It admits everything until the queue has kept growing or has become very old, so a burst, a short
// stall or a deep but bounded pipeline is only delayed. It then sheds until nothing has had to be
// refused for a second.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/time.h"
#include "router/overload/priority.h"

namespace homeport::router {

class AdmissionController {
 public:
  static constexpr core::Duration kInterval = std::chrono::milliseconds(100);

  struct QueueState {
    size_t size = 0;
    core::Duration oldest{0};
    bool was_full = false;
    bool has_expired_work = false;  // Deadlines may be all that keeps the queue from growing.
  };

  AdmissionController();

  // Counts a request that arrives, and returns whether it may join the queue.
  bool Admit(int rank, uint64_t sender);
  // Returns whether the request at the head of the queue must be dropped, and counts it if so.
  bool Drop(int rank, core::Duration waited);
  void Started(core::Duration waited);
  // Call it every kInterval.
  void EndInterval(const QueueState& queue);

  bool is_shedding() const { return is_shedding_; }
  int level() const { return level_; }

 private:
  struct Interval {
    uint64_t admitted = 0;
    uint64_t started = 0;
    uint64_t dropped = 0;
    uint64_t refused = 0;
    uint64_t senders = 0;
    core::Duration waited{0};  // The sum over the started and the dropped requests.
  };

  bool HasLastingBacklog(const QueueState& queue);
  void Lower();
  void Raise();

  bool is_shedding_ = false;
  int level_ = kRanks;
  int shed_from_ = kRanks;  // The first rank of the class in which the level was last lowered.
  double capacity_ = 0;     // About how many requests can start in an interval.
  uint32_t share_ = 0;      // How many of them one sender may have.
  size_t queued_before_ = 0;
  int expiry_score_ = 0;  // It rises in an interval with expired work, and otherwise falls.
  // Each of these counts consecutive intervals.
  int with_backlog_ = 0;
  int without_overload_ = 0;
  int without_refusal_ = 0;

  Interval interval_;
  std::vector<uint32_t> by_rank_;    // The requests admitted in this interval.
  std::vector<uint32_t> by_sender_;  // The same by the hash of their sender, while it sheds.
};

}  // namespace homeport::router
