// BackgroundReader: reads a stream for a shard that serves meanwhile: slowly, and with little
// memory.
//
//   Idle --(Start)--> Reading --(what comes next is gone everywhere)--> Gap --(Start)--> Reading
//
// Invariants:
//  (1) each entry from where it was started is at the front once, in order
//  (2) what waits in memory is bounded by the reader's credit
//
// The replicas may be away for as long as they like: it goes on asking. Pure; part of TailReader
// and IntentKeeper; not thread safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "quorum_queue/stream/reader.h"
#include "replicator/outbox.h"
#include "replicator/run_queue.h"

namespace homeport::replicator {

struct BackgroundReaderOptions {
  StreamId stream;
  // Each of its readers has a space of sessions from here on.
  uint64_t session_base = 1;
  bool compress = false;
  std::string held_nowhere = "held_nowhere";  // kind of the note that no replica has an entry
};

class BackgroundReader {
 public:
  // `replicas`: numbers, in reading order.
  BackgroundReader(BackgroundReaderOptions options, std::vector<uint8_t> replicas);

  // ---- events

  // From there on, also when it reads already: what waits is forgotten.
  void Start(Instant now, Seq from, Outbox* out);
  void Stop();
  // What waits is read again from there: the session is over, and with it the credit.
  void SetReplicas(Instant now, std::vector<uint8_t> replicas, Outbox* out);
  void Answer(Instant now, uint8_t replica, quorum_queue::ReadAnswer answer, Outbox* out);
  // Ignored when it is of another reader.
  void ReadNotSent(Instant now, const quorum_queue::ReadNotSent& event, Outbox* out);
  void Tick(Instant now, Outbox* out);

  // ---- entries, to be taken by the owner

  const RunQueue& waiting() const { return waiting_; }
  void Pop() { waiting_.Pop(); }

  // ---- state

  // The stream goes on here behind what is gone; it waits to be started again.
  std::optional<Seq> gap() const { return gap_; }
  bool idle() const { return reader_ == nullptr && !gap_.has_value(); }
  std::optional<Instant> NextDeadline() const;
  // The last entry that the replicas say is committed; 0: none has answered.
  Seq committed() const;

 private:
  void Step(Instant now, quorum_queue::ReaderEvent event, Outbox* out);

  const BackgroundReaderOptions options_;
  std::vector<uint8_t> replicas_;
  uint64_t next_session_base_;
  std::unique_ptr<quorum_queue::Reader> reader_;
  bool paused_ = false;
  std::optional<Seq> gap_;
  RunQueue waiting_;
  std::vector<quorum_queue::ReaderEffect> effects_;  // kept for its memory
};

}  // namespace homeport::replicator
