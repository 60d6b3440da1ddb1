// Missed: what a group has still to send to a member of whom it learned late. From step to step it
// travels as the one row of a TailNews to the group, under a key that no tail's news have.
//
// Pure values. docs/internals/return.md, rule 4.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/ids.h"
#include "core/messaging/entries/tail.h"

namespace homeport::core {

struct Missed {
  Uin user;
  int64_t joined_at_ms = 0;
  uint64_t after = 0;    // the group's messages behind this place
  uint64_t through = 0;  // those behind this one he gets as a member
  bool operator==(const Missed&) const = default;
};
TailRow RowOf(ShardId shard, Uin group, const Missed& missed);
// nullopt: it is any other row.
std::optional<Missed> MissedOf(const TailRow& row);

// Of the row with the group's place, a number, when this member's leaving was taken from a tail: up
// to there he has missed nothing. Only versions before 0.4 use it.
std::string LeftAtKey(ShardId shard, Uin group, Uin user);

}  // namespace homeport::core
