// Conflicts: rows that a dead region wrote beyond its cut and that were changed elsewhere since it
// died. Both values are kept until somebody decides. docs/internals/return.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.h"
#include "core/messaging/model/conflict_codec.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/values/conflict.h"
#include "core/store/store.h"

namespace homeport::core {

// That a row of a tail was looked at: it comes again when an heir of the heir reads what that one
// had sent on.
struct TakenNote {
  uint32_t takeover = 0;  // in which its region died
  Stamp stamp;            // that it had there
  Stamp as;               // that it got here; Stamp(): it is in conflict
  bool operator==(const TakenNote&) const = default;
};
// The notes of one row, one for each failover whose tails had the row.
struct Taken {
  TakenNote last;  // The note that was written last.
  std::vector<TakenNote> others = {};

  std::optional<TakenNote> Of(uint32_t takeover) const;
  // Replaces the note of the same failover, and keeps the rest.
  void Add(const TakenNote& note);
};
std::string EncodeTaken(const Taken& taken);
std::optional<Taken> DecodeTaken(std::string_view bytes);

// Those after `after`, of all shards, at most `max`; of the last shard they are the last when there
// are fewer. *next: where the following page begins after; empty: there is none.
inline constexpr size_t kConflictPageMax = 100;
inline constexpr uint64_t kConflictPageBytesMax = 512 << 10;
std::vector<ListedConflict> ListConflicts(const StoreView& store, uint16_t shards,
                                          ConflictPlace after, std::optional<ConflictPlace>* next);

// What people call it: the same wherever, and whenever, it is asked for.
uint64_t ConflictNumber(const ListedConflict& conflict);

}  // namespace homeport::core
