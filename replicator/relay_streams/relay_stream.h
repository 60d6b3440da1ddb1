// RelayStream follows one relay stream, or writes it, and yields its committed records in order.
//
//   following --(Open)--> opening --(read up to its Open entry)--> open --(fenced)--> deposed
//
// Open and Follow are allowed in every state. Both forget the records that are not committed yet;
// those that commit after all are read from the replicas.
//
// Invariant: Take yields each committed record once, in order, and no other.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "quorum_queue/stream/reader.h"
#include "quorum_queue/stream/writer.h"
#include "replicator/outbox.h"

namespace homeport::replicator {

struct RelayStreamOptions {
  quorum_queue::WriterOptions writer;  // Its `stream` is the relay stream.
  uint64_t reader_credit_bytes = 4 << 20;
  uint64_t session_base = 1;
};

class RelayStream {
 public:
  // `next` is the first record to yield. Nothing is read before ReadAt.
  RelayStream(const RelayStreamOptions& options, Seq next);

  void ReadAt(Instant now, const ReadOwnStreamsAt& place, Outbox* out);
  void Open(Instant now, quorum_queue::Grant grant, Outbox* out);
  void Follow(Instant now, Outbox* out);
  void Answer(Instant now, uint8_t replica, quorum_queue::ReplicaAnswer answer, Outbox* out);
  void ReadNotSent(Instant now, const quorum_queue::ReadNotSent& event, Outbox* out);
  void Tick(Instant now, Outbox* out);
  // Stops or resumes reading, for a consumer that is behind.
  void SetPaused(Instant now, bool paused, Outbox* out);

  // These two take effect at the next Flush. REQUIRES: is_open().
  void Append(std::string record);
  void Trim(Seq through) { trim_ = std::max(trim_, through); }
  void Flush(Instant now, Outbox* out);

  // Returns the next committed record, if there is one.
  std::optional<core::SharedBytes> Take();

  bool is_open() const { return writer_ != nullptr && reader_ == nullptr && !is_deposed_; }
  bool is_deposed() const { return is_deposed_; }
  // The next record has been trimmed, so this node's store can no longer catch up.
  bool has_gap() const { return has_gap_; }
  // The epoch of the writer and the seq of its Open entry. Both are 0 until that entry commits.
  core::WriterEpoch epoch() const { return open_ == Seq(0) ? core::WriterEpoch() : epoch_; }
  Seq open() const { return open_; }
  // The seq that the next appended record gets. REQUIRES: is_open().
  Seq next_appended() const { return next_ + uncommitted_.size(); }
  uint64_t uncommitted_bytes() const { return uncommitted_bytes_; }
  // The numbers of the replicas, in the order in which this node reads them.
  std::vector<uint8_t> ReadingOrder() const;
  std::optional<Instant> NextDeadline() const;

 private:
  void Reset();
  void StartReader(Instant now, Outbox* out);
  void StepReader(Instant now, quorum_queue::ReaderEvent event, Outbox* out);
  void StepWriter(Instant now, quorum_queue::WriterEvent event, Outbox* out);
  void FinishOpening();

  const RelayStreamOptions options_;
  ReadOwnStreamsAt place_;
  uint64_t sessions_;
  std::unique_ptr<quorum_queue::Reader> reader_;  // Null once the stream is open.
  bool is_paused_ = false;
  bool has_gap_ = false;
  Seq next_;  // The first record that has not been put into committed_.
  std::deque<core::SharedBytes> committed_;

  std::unique_ptr<quorum_queue::Writer> writer_;  // Null in a follower.
  RegionReplicas granted_;
  core::WriterEpoch epoch_;
  Seq open_;
  bool is_deposed_ = false;
  std::deque<core::SharedBytes> uncommitted_;  // From next_ on.
  size_t submitted_ = 0;                       // How many of them the writer has accepted.
  uint64_t uncommitted_bytes_ = 0;
  Seq trim_;
  Seq trim_told_;  // The highest trim point passed to the writer.
};

}  // namespace homeport::replicator
