// Puller gets the entries of one foreign stream for the primary that appends them to a relay
// stream.
//
// It has three sources: the replicas of the stream's home; other regions, up to the cut of a
// failover; and the relay log of the daemon that this region was converted from.
//
// Invariant: the runs that it yields leave no gap above what the store has applied.
//
// It does no I/O except through the Store, and reads no clock. Not thread safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/store/store.h"
#include "quorum_queue/stream/reader.h"
#include "replicator/outbox.h"

namespace homeport::replicator {

struct PullerOptions {
  StreamId stream;
  std::vector<uint8_t> replicas;  // The home's, in reading order.
  uint64_t reader_credit_bytes = 4 << 20;
  uint64_t session_base = 1;
  RelayEnd local_log;  // What the local relay log holds. Its `last` is 0 if there is none.
};

class Puller {
 public:
  // `store` must outlive the puller, which starts stopped.
  Puller(PullerOptions options, const core::StoreView* store);

  // Stops and forgets what was pulled. The relay stream holds the foreign stream up to `relayed`.
  void Reset(Seq relayed);
  // Each of the next four selects the source, and may be called again and again.
  // REQUIRES for Import: is_importing().
  void Import(Outbox* out);
  void Follow(Instant now, Outbox* out);
  void FillTo(Seq cut, const std::vector<Incarnation>& peers, Outbox* out);
  void Stop();
  // While it is paused, it asks for nothing more.
  void SetPaused(Instant now, bool paused, Outbox* out);
  void SetReplicas(std::vector<uint8_t> replicas);

  void Answer(Instant now, uint8_t replica, quorum_queue::ReadAnswer answer, Outbox* out);
  void ReadNotSent(Instant now, const quorum_queue::ReadNotSent& event, Outbox* out);
  void Loaded(quorum_queue::EntryRun run, Outbox* out);
  void Fetched(Instant now, const RelayFetched& fetched);
  void Tick(Instant now, Outbox* out);

  // Whether the home has trimmed entries that were not pulled here. A replaced primary finds that
  // too, so the alarm waits for ConfirmGap, which says that this node was still the primary.
  bool suspects_gap() const { return seems_to_begin_at_.has_value(); }
  void ConfirmGap(Outbox* out);

  // Returns what was pulled since the last call. An empty run means what it does in Relayed.
  std::vector<quorum_queue::EntryRun> TakeRuns() { return std::exchange(runs_, {}); }

  StreamId stream() const { return options_.stream; }
  Seq pulled() const { return pulled_; }
  bool is_importing() const { return pulled_ < options_.local_log.last; }
  // Whether the store has rows from a snapshot whose entries have not been pulled.
  bool LacksSnapshotEntries() const;
  // When a replica of the home last responded, if one has since the last Follow began.
  std::optional<Instant> heard() const;
  // Adds what only the puller knows: the home's commit index and the alarms.
  void AddTo(StreamLag* lag) const;
  std::optional<Instant> NextDeadline() const;

 private:
  void StepReader(Instant now, quorum_queue::ReaderEvent event, Outbox* out);
  void Yield(quorum_queue::EntryRun run);
  Seq applied() const;

  PullerOptions options_;
  const core::StoreView* const store_;
  Seq pulled_;  // The highest seq that is in the relay stream or has been yielded.
  std::vector<quorum_queue::EntryRun> runs_;
  bool is_paused_ = false;

  std::unique_ptr<quorum_queue::Reader> reader_;  // Null unless it follows the home.
  Seq home_committed_;
  std::optional<Seq> seems_to_begin_at_;
  std::optional<Seq> begins_at_;
  std::optional<Seq> held_nowhere_;

  bool is_loading_ = false;

  Seq cut_;  // 0 unless it fills.
  size_t peers_ = 0;
  size_t next_peer_ = 0;
  bool is_fetching_ = false;
  std::optional<Instant> fetch_at_;  // Set after every peer has been asked in vain.
};

}  // namespace homeport::replicator
