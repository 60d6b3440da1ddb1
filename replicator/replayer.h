// Replayer: follows one stream of another region: keeps its entries in the relay log and applies
// them here.
//
// Pure but for the Store it is given. Feed it events, carry out what it puts into the Outbox.
//
//   FromRelay --(relay log applied to its end)--> Following --(gone at home)--> NeedsBootstrap
//
//   Following, a run:  delivered --> RelayAppend --(on disk)--> applied, entry by entry
//
//   Stopped, for the home is being taken over, or was: nothing is pulled; what other regions have
//     of it is fetched from them, up to a cut, and goes the same way
//
// A region that began with another's snapshot has rows of entries that its relay log lacks: those
// that the stream's home still has are read first, for the relay log alone
// (docs/internals/bootstrap.md).
//
// Invariants:
//  (1) an entry is applied only when the relay log has it on disk
//  (2) applied() <= end of the relay log <= what the reader delivered; each is contiguous, but for
//      applied() while the relay log lacks what a snapshot held
//  (3) while stopped, received only what was given to the relay log before, and then up to a cut
//  (4) what waits is bounded: past waiting_bytes_max, and while the store refuses writes, the
//      reader is paused
//
// Not thread safe. Design section 5, rules 2 and 3.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "quorum_queue/stream/reader.h"
#include "replicator/applier.h"
#include "replicator/outbox.h"
#include "replicator/run_queue.h"

namespace homeport::replicator {

struct ReplayerOptions {
  StreamId stream;
  core::ApplyContext context;
  RelayEnd relay;                             // 0 when it has nothing of the stream
  std::vector<uint8_t> replicas = {0, 1, 2};  // of the stream's home, in reading order
  uint64_t reader_credit_bytes = 4 << 20;
  uint64_t session_base = 1;
  uint64_t waiting_bytes_max = 16 << 20;
  bool is_fed = false;  // It pulls nothing, and gets its entries through Feed.
};

// Moves `end` to the end of `run`, if that is further. An empty run ends before its first seq.
void ExtendEnd(const quorum_queue::EntryRun& run, RelayEnd* end);

class Replayer {
 public:
  // `store` outlives it.
  Replayer(ReplayerOptions options, core::Store* store);

  // ---- events

  void Start(Instant now, Outbox* out);
  void Answer(Instant now, uint8_t replica, quorum_queue::ReadAnswer answer, Outbox* out);
  void ReadNotSent(Instant now, const quorum_queue::ReadNotSent& event, Outbox* out);
  // The home has these replicas now.
  void SetReplicas(Instant now, std::vector<uint8_t> replicas, Outbox* out);
  // Answer to LoadRelay. REQUIRES: it was asked for.
  void Loaded(Instant now, quorum_queue::EntryRun run, Outbox* out);
  // Takes entries from a relay stream, and skips those that it has. REQUIRES: options.is_fed.
  void Feed(quorum_queue::EntryRun run);
  // Applies entries that the relay log has on disk (tokens up to `persisted`), until about
  // `bytes_max` of payload are done. Returns the bytes.
  uint64_t ApplySome(Instant now, uint64_t persisted, uint64_t bytes_max, Outbox* out);
  // Also tries again what the store refused.
  void Tick(Instant now, uint64_t persisted, Outbox* out);

  // ---- events of a takeover of the stream's home

  // Pulls nothing any more. What the relay log lacks of a snapshot it lacks until it is resumed, or
  // the home is known to be dead.
  void Stop();
  // Gets what is missing up to `cut` from `peers`, one after the other. REQUIRES: stopped.
  void FillTo(Seq cut, std::vector<Incarnation> peers, Outbox* out);
  // Answer to FetchRelay. Ignored when it is none to the last question.
  void Fetched(Instant now, Seq from, quorum_queue::EntryRun run, Outbox* out);
  // Follows the home again.
  void Resume(Instant now, Outbox* out);

  // ---- state

  // ApplySome has something to do at once.
  bool more(uint64_t persisted) const {
    return !waiting_.empty() && waiting_.token() <= persisted && !applier_.blocked();
  }
  std::optional<Instant> NextDeadline() const;
  StreamLag Lag() const;
  // The next entry is gone at its home, and counts: it is not beyond a cut.
  bool needs_bootstrap() const;
  // The relay log still lacks entries that the store has.
  bool lacks_relay() const { return unrelayed_ != Seq(0); }
  // Whose snapshot the store had them from. 0: not known.
  Incarnation snapshot_from() const { return snapshot_from_; }
  StreamId stream() const { return options_.stream; }
  Seq applied() const { return applier_.applied(); }
  uint64_t waiting_bytes() const { return waiting_.bytes(); }
  // All that it was given, in this life and before, is applied.
  bool settled() const { return relay_done_ && waiting_.empty(); }

 private:
  void Follow(Instant now, Outbox* out);
  void Take(quorum_queue::EntryRun run, Outbox* out);
  void Fetch(Outbox* out);
  void StepReader(Instant now, quorum_queue::ReaderEvent event, Outbox* out);
  void PauseOrResume(Instant now, Outbox* out);
  void LookAtUnrelayed();

  const ReplayerOptions options_;
  core::Store* const store_;
  Applier applier_;
  RunQueue waiting_;
  const Incarnation snapshot_from_;
  RelayEnd end_;             // the furthest that was ever received
  Seq received_;             // end of what is in the relay log or given to it
  Seq unrelayed_;            // up to here the store has what the relay log lacks; 0: nothing
  bool loading_ = false;     // LoadRelay is under way
  bool relay_done_ = false;  // what the relay log had at the start is in waiting_, or applied
  bool stopped_ = false;
  std::vector<uint8_t> replicas_;
  uint64_t session_base_;
  std::unique_ptr<quorum_queue::Reader> reader_;  // once following
  bool paused_ = false;
  std::optional<Seq> begins_at_;     // the home has trimmed what comes next; the reader stopped
  std::optional<Seq> held_nowhere_;  // what the reader lacks
  std::vector<quorum_queue::ReaderEffect> effects_;  // kept for its memory
  // While stopped.
  Seq heard_of_;  // its home had committed so much
  Seq cut_;       // fetches up to here
  std::vector<Incarnation> peers_;
  size_t next_peer_ = 0;
  bool fetching_ = false;            // FetchRelay is under way
  std::optional<Instant> fetch_at_;  // all were asked in vain: again then
};

}  // namespace homeport::replicator
