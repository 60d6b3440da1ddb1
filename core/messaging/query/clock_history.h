// ClockHistory decides which timestamps are certainly old, even if wall clocks have jumped.
//
// Rows carry the wall time of the region that wrote them. A clock that is ahead now, or that was
// behind when a row was written, makes the row look older than it is. This class therefore counts
// the region's running time, which comes from a monotonic clock and stops while the daemon is down.
// For every timestamp that the region writes or replays, it notes the offset from the running time.
// A row is older than a period only if it is so under the lowest offset seen during that period.
//
// Invariants:
//  (1) both the ends and the offsets of the spans ascend
//  (2) Cutoff(period) is below every timestamp observed during the last `period` of running time
//
// Pure and not thread safe. See "Clocks and retention" in docs/build/messaging.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/time.h"

namespace homeport::core {

class ClockHistory {
 public:
  // Starts a history at running time 0. `last_known` is the latest time that is known to have
  // passed. With 0, nothing is old until a whole period of running time has passed.
  explicit ClockHistory(WallMs last_known = WallMs(0));

  // Returns nullopt for bytes that Encode did not produce.
  static std::optional<ClockHistory> Decode(std::string_view bytes);
  std::string Encode() const;

  WallMs running() const { return running_; }
  void Advance(WallMs elapsed) { running_ += elapsed; }
  // Notes a timestamp that is being written to the row store.
  void Observe(WallMs timestamp);

  // Returns the time up to which timestamps are certainly at least `period` old.
  WallMs Cutoff(WallMs period) const;

 private:
  // No timestamp observed since the previous span's end had a lower offset.
  struct Span {
    WallMs until;   // In running time.
    WallMs offset;  // A timestamp minus the running time at which it was observed.
  };
  void MergeClosestSpans();

  WallMs running_{0};
  std::vector<Span> spans_;
};

}  // namespace homeport::core
