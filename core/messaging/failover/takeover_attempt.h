// What the coordination store says about takeovers: those that are committed, and the one that is
// being attempted. Written by compare-and-set only; every region is handed each state it goes
// through.
//
//   nothing --(begin)--> asking --(all answered: cuts)--> filling --(all confirmed)--> committed
//      ^                   |                                 |
//      +-------------------+-------------(abort)-------------+
//
// "All" are the incarnations that are alive and not in the attempt's `dead`, the heir included.
//
// Pure values. docs/internals/failover.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.h"
#include "core/messaging/entries/takeovers.h"

namespace homeport::core {

struct TakeoverAttempt {
  uint64_t id = 0;                // never that of an earlier attempt
  std::vector<Incarnation> dead;  // ascending
  Incarnation heir;
  bool filling = false;
  std::vector<Cut> cuts;  // by stream, ascending; once filling
  bool operator==(const TakeoverAttempt&) const = default;

  bool Kills(Incarnation region) const;
};

struct TakeoverState {
  Takeovers committed;
  std::optional<TakeoverAttempt> attempt;
  bool operator==(const TakeoverState&) const = default;
};

// The cuts that these answers make: the highest position of each stream. Each answer by stream,
// ascending.
std::vector<Cut> HighestOf(const std::vector<std::vector<Cut>>& answers);
// What the attempt becomes when it is committed now. REQUIRES: it is filling.
Takeover TakeoverOf(const TakeoverAttempt& attempt, const Takeovers& committed);

std::string EncodeTakeoverAttempt(const TakeoverAttempt& attempt);
std::optional<TakeoverAttempt> DecodeTakeoverAttempt(std::string_view bytes);
std::string EncodeTakeoverState(const TakeoverState& state);
std::optional<TakeoverState> DecodeTakeoverState(std::string_view bytes);

}  // namespace homeport::core
