// RelayLookup finds foreign entries in a relay stream, for another region that lacks them during a
// failover.
//
// It serves one request at a time, by reading the stream from the nearest index point. It remembers
// how far it came, so a region that fetches a stream piece by piece causes one pass over the
// records. A replica keeps one subscription per stream and connection, so only the primary may use
// it.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replicator/background_reader.h"
#include "replicator/relay_streams/relay_index.h"

namespace homeport::replicator {

// Asks for entries of a foreign stream, from `from` on.
struct LookUpRelayed {
  Ticket ticket;
  StreamId stream;
  Seq from;
};
// The run is empty if the entry was not found in time.
struct RelayedFound {
  Ticket ticket;
  StreamId stream;
  quorum_queue::EntryRun run;
};

class RelayLookup {
 public:
  // `index` must outlive the lookup.
  RelayLookup(StreamId relay_stream, const RelayIndex* index, uint64_t session_base);

  void Add(const LookUpRelayed& request) { requests_.push_back(request); }
  // Searches what has arrived and begins the next request. `replicas` is the reading order.
  void Advance(Instant now, const std::vector<uint8_t>& replicas, Outbox* out);
  // Responds to every request with an empty run.
  void Cancel();
  void Answer(Instant now, uint8_t replica, quorum_queue::ReadAnswer answer, Outbox* out) {
    reader_.Answer(now, replica, std::move(answer), out);
  }
  void ReadNotSent(Instant now, const quorum_queue::ReadNotSent& event, Outbox* out) {
    reader_.ReadNotSent(now, event, out);
  }

  std::vector<RelayedFound> TakeFound() { return std::exchange(found_, {}); }
  bool is_idle() const { return requests_.empty(); }
  std::optional<Instant> NextDeadline() const;

 private:
  struct Search {
    Instant deadline;
    Seq record;  // The next record to examine.
    quorum_queue::EntryRun run;
    std::string body;
  };
  // Returns whether the search is over.
  bool Continue(Instant now, Search* search, Outbox* out);
  // Returns false if the record holds the next entry, but the entry cannot join the response.
  bool Examine(std::string_view record, Search* search) const;
  void Finish(Search search);

  const RelayIndex* const index_;
  BackgroundReader reader_;
  std::deque<LookUpRelayed> requests_;
  std::optional<Search> search_;  // For the first request.
  // For recent searches, by stream and next seq: no record before this one holds that entry.
  std::map<std::pair<StreamId, Seq>, Seq> resume_at_;
  std::vector<RelayedFound> found_;
};

}  // namespace homeport::replicator
