// ClockGuard keeps a region's ClockHistory up to date and in the row store, and notices when the
// wall clock jumps or disagrees with another region's.
//
// It reads no clock, and its only I/O is the store that it is given. Not thread safe.
#pragma once

#include <optional>
#include <string>

#include "core/ids.h"
#include "core/messaging/query/clock_history.h"
#include "core/store/store.h"
#include "core/time.h"

namespace homeport::replicator {

class ClockGuard {
 public:
  // `store` outlives this object.
  ClockGuard(core::Incarnation self, uint16_t shards, core::Store* store);

  // Call this with the wall clock before anything is written with that time.
  void SeeClock(core::Instant now, core::WallMs wall);
  // Call this for every applied entry, with the time at which its home wrote it.
  void SeeEntry(core::Instant now, core::Incarnation home, core::WallMs written_at);

  const core::ClockHistory& history() const { return history_; }
  // Returns how much later than by the wall clock a row with this lifetime expires.
  core::WallMs DelayOf(core::WallMs lifetime) const;
  // Describes a recent jump or disagreement. Empty if there was none.
  std::string fault() const;
  // Returns a fault that began since the last call, for the log.
  std::optional<std::string> TakeNewFault();

 private:
  void Advance(core::Instant now);
  void Observe(core::WallMs timestamp);
  void Raise(std::string fault, core::WallMs duration);

  const core::Incarnation self_;
  core::Store* const store_;
  core::ClockHistory history_;
  bool was_stored_ = false;              // The history comes from an earlier run.
  std::optional<core::Instant> ran_to_;  // The history's running time is counted up to here.
  std::optional<core::WallMs> offset_;   // The wall clock minus the running time, as last seen.
  // The store has a history that covers offsets down to `saved_offset_` until `save_at_`.
  core::WallMs saved_offset_{0};
  core::WallMs save_at_{0};
  std::string fault_;
  core::WallMs fault_until_{0};  // In running time.
  bool is_fault_new_ = false;
};

}  // namespace homeport::replicator
