// Operations: what operators ordered of whole regions, and the journal of what they did.
//
// Rows of shard 0. Each region writes rows of its own only, and all are replicated: an order that
// was given to several regions, because one may be out of reach, has a row by each. Which order of
// a kind counts for a region is then decided alike everywhere: that with the highest number.
//
// Pure values. docs/internals/admin_commands.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.h"
#include "core/messaging/values/admin.h"
#include "core/status.h"
#include "core/store/store.h"

namespace homeport::core {

std::string_view OrderName(RegionOrder order);  // "drain", "block"

// kBadRequest, kTooLarge: no such order can be.
Status CheckRegionState(const RegionState& state);
// "sh is being drained to hk, ca by ann@ops1 since 2026-...": `name` and `to` as people know them.
std::string DescribeState(const RegionState& state, const std::string& name, const std::string& to);

std::string EncodeRegionState(const RegionState& state);
std::optional<RegionState> DecodeRegionState(std::string_view bytes);

// Of each region and kind the one that counts, by region and kind, ascending.
std::vector<RegionState> LoadRegionStates(const StoreView& store);
// The same from what several regions know. nullptr: nothing was ever ordered.
const RegionState* FindState(const std::vector<RegionState>& states, Incarnation region,
                             RegionOrder order);
void MergeState(RegionState state, std::vector<RegionState>* states);

// ---- the journal

std::string_view JournalStateName(JournalState state);  // "running"

inline constexpr size_t kJournalMax = 1000;  // records of one region; the oldest go
inline constexpr size_t kJournalWhatMax = 1024;
inline constexpr size_t kJournalCountsMax = 32;
inline constexpr size_t kJournalLinesMax = 64;
inline constexpr size_t kJournalPageMax = 100;
Status CheckJournal(const JournalRecord& record);

std::string EncodeJournal(const JournalRecord& record);
std::optional<JournalRecord> DecodeJournal(std::string_view bytes);

// Records after a place, in no order that means anything, at most kJournalPageMax. *next: where the
// following page begins after; nullopt: there is none.
std::vector<JournalRecord> ListJournal(const StoreView& store, JournalPlace after,
                                       std::optional<JournalPlace>* next);
// One record of each id, by number: the one that tells most of how it ended, or the latest. Regions
// may have one each: who writes it turns to another when the first takes it no more (it died,
// perhaps).
std::vector<JournalRecord> MergeJournal(std::vector<JournalRecord> records);

}  // namespace homeport::core
