// PendingPlaces: where the intents stand in a region's store that nobody has consumed yet, of the
// entries applied since it was made. So what is consumed is deleted by its key, and not looked for:
// a queue in RocksDB has many deleted rows in front.
//
// A hint beside the store: what it does not know is looked up there. Not thread safe.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "core/messaging/entries/entry.h"

namespace homeport::core {

class PendingPlaces {
 public:
  // Intents of one stream for one shard of one region.
  struct Line {
    Incarnation role;
    ShardId target;
    StreamId source;
    auto operator<=>(const Line&) const = default;
  };

  // Entry `seq` of `source` is being applied, perhaps once more.
  void Begin(StreamId source, Seq seq) { known_from_.try_emplace(source, seq); }
  void Add(const Line& line, const Cursor& place);
  // The places in (after, through], ascending; nullopt when it may not know all of them.
  // REQUIRES: what is up to `after` is gone from the store.
  std::optional<std::vector<Cursor>> Between(const Line& line, const Cursor& after,
                                             const Cursor& through);

 private:
  static constexpr size_t kPlacesMax = 4096;  // of a line; a region may be away for days

  struct Queue {
    std::deque<Cursor> places;
    Cursor forgotten;  // what is up to here may be missing
  };
  std::map<StreamId, Seq> known_from_;
  std::map<Line, Queue> queues_;
};

}  // namespace homeport::core
