// A row that both a failed region and its successor changed, as operators see it.
// failover/conflicts.h lists them. See docs/internals/return.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/ids.h"
#include "core/messaging/values/row.h"

namespace homeport::core {

// What the dead region had.
struct Conflict {
  uint32_t takeover = 0;      // in which it died
  int64_t written_at_ms = 0;  // by it
  bool deleted = false;
  std::string value;
  Stamp stamp;
  bool operator==(const Conflict&) const = default;
};

struct ListedConflict {
  Uin owner;
  std::string row;  // its whole key (keys.h)
  Conflict old;
  std::optional<Row> now;  // as this store has it
};

// The position after which a page of conflicts begins.
struct ConflictPlace {
  ShardId shard;
  std::string key;  // of the conflict's own row; empty: the shard's first
  bool operator==(const ConflictPlace&) const = default;
};

}  // namespace homeport::core
