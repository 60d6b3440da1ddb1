// Region snapshot: what the store of one region gives another one to begin with, page by page, in
// key order (docs/internals/bootstrap.md).
//
// All that is true of any store that has applied the same entries: replicated tables, positions,
// cursors of all roles, reports, and what each region has still to consume. Not how the giving
// region itself stands.
//
// Pure but for the stores. Not thread safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/ids.h"
#include "core/messaging/model/keys.h"
#include "core/store/store.h"

namespace homeport::core {

bool GoesAlong(Table table);

struct SnapshotPage {
  std::string rows;  // each: sizes of key and value, u32 big-endian, then both
  uint64_t count = 0;
  bool is_last = false;
};
// Rows after the key `after` (empty: from the first on), at most about `bytes_max`, but one.
// A node that copies a peer of its own region takes all tables.
enum class SnapshotTables : uint8_t { kForAnotherRegion, kAll };
SnapshotPage ReadSnapshotPage(const StoreView& store, std::string_view after, uint64_t bytes_max,
                              SnapshotTables tables = SnapshotTables::kForAnotherRegion);

// What is installed and how far, from a page to the next: the last key that `store` has. Empty: no
// row yet.
std::string InstalledThrough(const StoreView& store);
// Writes a page, as one batch. kCorrupt, and nothing is written, when it is none.
Status InstallSnapshotPage(std::string_view rows, Store* store,
                           SnapshotTables tables = SnapshotTables::kForAnotherRegion);
// After the last page: what waits in the region `from` waits there still, and not in `self`, which
// the store is for; and the relay log has none of the entries that the store has. One batch, and
// nothing when it is done already. What is installed is durable after the next Flush.
Status FinishSnapshot(uint16_t shards, Incarnation from, Incarnation self, Store* store);

// Up to where `store` has a stream from a snapshot and its region's relay log lacks entries; 0: it
// lacks none.
Seq UnrelayedThrough(const StoreView& store, StreamId stream);
// Then: whose snapshot it was. 0: not known.
Incarnation UnrelayedFrom(const StoreView& store, StreamId stream);

}  // namespace homeport::core
