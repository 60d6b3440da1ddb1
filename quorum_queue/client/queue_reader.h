// QueueReader: reads one stream in order, for programs that want a log and not a machine: a Reader
// with its sockets and the real clock.
//
//   auto reader = QueueReader::Open(context, options);
//   const QueueAnswer answer = (*reader)->Next(1s);
//   if (const auto* entries = std::get_if<Entries>(&answer)) ...   // each once: 1, 2, 3 ...
//
// One thread; works while Next is called. Asks the replicas directly: no writer is needed.
#pragma once

#include <memory>
#include <variant>
#include <vector>

#include "core/time.h"
#include "quorum_queue/client/queue_endpoint.h"
#include "quorum_queue/stream/reader.h"

namespace homeport::quorum_queue {

struct QueueReaderOptions {
  ReaderOptions reader;  // its replicas is ignored; session_base, unless set, random
  std::vector<QueueClient::Endpoint> replicas;  // nearest first
};

struct Entry {
  Seq seq;
  WriterEpoch epoch;    // of the writer that appended it
  SharedBytes payload;  // empty for the entry that opens a writer's epoch
};

using Entries = std::vector<Entry>;
// The next entry is gone from the log: open another reader at `first`, the first that is kept.
struct Trimmed {
  Seq first;
};
// An alarm: the next entry is committed, and no replica that answers holds it. It is asked for
// again and again, and never skipped.
struct HeldNowhere {
  Seq seq;
};
using QueueAnswer = std::variant<Entries, Trimmed, HeldNowhere>;

class QueueReader {
 public:
  static core::Result<std::unique_ptr<QueueReader>> Open(core::Context& context,
                                                         QueueReaderOptions options);
  ~QueueReader();

  // The next entries, or why there are none. Empty: nothing came within that time. May be called
  // again after every answer.
  QueueAnswer Next(core::Duration within);
  ReaderStatus Status() const;

 private:
  class Driver;
  explicit QueueReader(std::unique_ptr<Driver> driver);
  std::unique_ptr<Driver> driver_;
};

}  // namespace homeport::quorum_queue
