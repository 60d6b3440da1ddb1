// TakeoverParticipant: this region's part in taking over dead regions: stops pulling their streams,
// tells how far it has them, gets what others have more, and learns what was committed.
//
// Pure but for the Store it is given. Feed it events, carry out what it puts into the Outbox.
//
//   Idle --(attempt)--> Draining --(quiet, or long enough)--> Settling --(all applied)--> Flushing
//         <--(gone)---  pulls on                              pulls nothing                  |
//                                          Settling <--(cuts)-- Telling <--(on its disk)-----/
//
// What it tells when it is Telling: first its positions; once there are cuts, that it has all.
//
// Invariants:
//  (1) a position that was told is on the disk, and with it the freeze: until the attempt is gone
//      or committed, nothing of its dead is applied but up to a cut, also after a restart
//  (2) when it tells a position, all that its relay log has of the stream is applied: what a shard
//      did because of an entry is never beyond the cut
//  (3) what it tells a position of, others can get while those live that take part: a region that
//      began with a snapshot pulls on until its relay log has what no live region may have
//  (4) takeovers are learned in their order, each when the dead streams are applied to their cuts
//
// Part of Region. Not thread safe. docs/internals/failover.md.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/config/options.h"
#include "core/messaging/failover/takeover_attempt.h"
#include "core/store/store.h"
#include "core/time.h"
#include "replicator/outbox.h"
#include "replicator/replayer.h"

namespace homeport::replicator {

class TakeoverParticipant {
 public:
  // `known` is what `store` has of takeovers; it is kept so. All outlive it. `replayers` are of all
  // streams of other regions, by stream, and not started yet.
  TakeoverParticipant(const RegionOptions& options, core::Store* store, core::Takeovers* known,
                      std::vector<Replayer*> replayers);

  // ---- events

  // A region that was declared dead stops at once.
  void Start(Outbox* out);
  void Known(Instant now, const core::TakeoverState& state, Outbox* out);
  // An applied entry tells of this one.
  void Heard(const core::Takeover& takeover, Outbox* out);
  // Something may have moved, or time has passed.
  void Advance(Instant now, Outbox* out);
  // A flush of all that the store has now begins; it ended.
  void FlushBegins();
  void Flushed(Instant now, bool ok, Outbox* out);

  // ---- state

  bool wants_flush() const { return phase_ == Phase::kFlushing && !flush_under_way_; }
  std::optional<Instant> NextDeadline() const;
  // Without roles.
  TakeoverStatus Status() const;

 private:
  enum class Phase : uint8_t { kIdle, kDraining, kSettling, kFlushing, kTelling };

  bool Learn(const core::Takeover& takeover, Outbox* out);
  void Begin(Instant now, const core::TakeoverAttempt& attempt, Outbox* out);
  void Settle(Instant now, Outbox* out);
  void End(Instant now, Outbox* out);
  void StopForGood(const core::Takeover& takeover, Outbox* out);
  // When nothing more is to be expected from the dead, unless something comes.
  Instant QuietAt(Instant now) const;
  // Whether the others can get all that this region has of the dead, from it or from another one.
  bool CanBeCompleted() const;
  // Of the attempt's dead, by stream.
  std::vector<Replayer*> DeadStreams() const;
  std::vector<core::Cut> Positions() const;
  // Those that end below the cut.
  std::vector<core::Cut> Missing() const;
  std::vector<Incarnation> Peers() const;

  const Incarnation self_;
  const std::vector<Incarnation> regions_;
  const TakeoverOptions options_;
  core::Store* store_;
  core::Takeovers* known_;
  const std::vector<Replayer*> replayers_;
  Phase phase_ = Phase::kIdle;
  std::optional<core::TakeoverAttempt> attempt_;  // unless idle
  std::vector<core::Cut> drained_;                // positions when they last moved
  Instant drain_until_{};
  std::optional<Instant> next_;   // when to look again, though nothing came
  bool flush_under_way_ = false;  // of all that is to be told
};

}  // namespace homeport::replicator
