// Names that an owner released, and for whom. Its home remembers the last of them: the word of a
// release may come to the name's partition late, and a claim of before may come back here, out of a
// dead region's tail.
//
// Pure values. docs/internals/names.md, docs/internals/return.md.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/ids.h"
#include "core/messaging/model/handles.h"

namespace homeport::core {

// Of one owner; the oldest is forgotten first.
inline constexpr size_t kReleasedNamesMax = 32;

struct ReleasedName {
  Claim claim = 0;  // this one is over, and all before it
  Uin heir;         // for whom it is held back; 0: for who had it
  // Of the row with the owner's names, without this one. What was claimed with a lower one was
  // released, whatever the clocks say by which claims are numbered.
  Stamp at;
  bool operator==(const ReleasedName&) const = default;
};

// In the table `taken`, as if for the row with the owner's names. The value is of that row's
// format: names, each with its claim and stamp, and its heir as `lost_to`.
std::string ReleasedNamesKey(ShardId shard, Uin owner);

// `row`: what stands there, if anything. Answers its next value.
std::string WithReleased(const std::optional<std::string>& row, std::string_view folded,
                         ReleasedName released);
// Also what an earlier home of the owner remembered, of which the first is forgotten.
std::string WithOlder(const std::optional<std::string>& row, std::string older);
std::optional<ReleasedName> FindReleased(const std::optional<std::string>& row,
                                         std::string_view folded);

}  // namespace homeport::core
