// RelayIndex maps positions in one relay stream to positions in the foreign streams that it holds.
//
// It keeps a bounded number of points, in one row of the store. The last point tells a restarted
// node where to continue. The others tell which records may be trimmed, and where a search for a
// foreign entry can begin.
//
// Invariants:
//  (1) The points ascend, and there is at least one.
//  (2) The store has applied every entry in the records up to the last point.
//
// It does no I/O except through the Store. Not thread safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/store/store.h"
#include "replicator/relay_streams/relay_record.h"

namespace homeport::replicator {

class RelayIndex {
 public:
  // Loads the shard's row. `store` must outlive the index.
  RelayIndex(ShardId shard, core::Store* store);

  // Takes note of the record after head().
  void Add(const RelayRecord& record);
  // Finds out whether the store has applied more records. Call it after applying entries.
  void LookAtStore();
  // Writes the applied position to the store, unless the store refuses. Returns the position that
  // the store's row now has.
  Seq Save();
  // Forgets the points that only describe records up to `trimmed`.
  void SetTrimmed(Seq trimmed);

  // The last record that was added, and the last view among all records so far.
  const RelayPoint& head() const { return head_.point; }
  const FailoverView& view() const { return *head_.view; }
  // The store has applied all records up to this one.
  Seq applied() const { return applied_.point.record; }
  Seq saved() const { return points_.back().record; }
  // Returns the highest saved position, at most `limit`, up to which the stream holds only entries
  // that are at or below their stream's position in `released`.
  Seq TrimPoint(Seq limit, const std::map<StreamId, Seq>& released) const;
  // Returns a record such that no earlier, untrimmed record holds entry `seq` of `stream`.
  Seq FirstRecordFor(StreamId stream, Seq seq) const;

 private:
  struct Position {
    RelayPoint point;
    std::shared_ptr<const FailoverView> view;
  };
  bool IsApplied(const RelayPoint& point) const;
  void CheckInvariants() const;

  const ShardId shard_;
  core::Store* const store_;
  std::vector<RelayPoint> points_;
  Position head_;
  std::optional<Position> awaited_;  // An earlier head, which a busy store can catch up with.
  Position applied_;
  Seq trimmed_;
};

}  // namespace homeport::replicator
