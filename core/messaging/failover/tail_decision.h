// The decision that an owner's home makes about one row of a failed region's tail. See
// "Reconciliation rules" in docs/internals/return.md.
#pragma once

#include <cstdint>
#include <optional>

#include "core/ids.h"
#include "core/messaging/failover/conflicts.h"

namespace homeport::core {

struct TailRowFacts {
  uint32_t takeover = 0;  // The failover in which the row's writer was declared dead.
  Stamp stamp;            // The row's stamp in the tail.
  Stamp last_change;      // The stamp of the current row's last change, or Stamp() if it has none.
  bool is_equal = false;  // The current row already has the tail's value.
  std::optional<TakenNote> note;  // The last version of the row seen in this failover's tails.
  std::optional<Stamp> conflict;  // The tail stamp of this failover's listed conflict for the row.
};

enum class TailAction : uint8_t {
  kSkip,      // This version or a later one has been reconciled.
  kAccept,    // The current row has this value already.
  kApply,     // Write the value. If that is refused, the row is a conflict.
  kConflict,  // The row has changed since the failover, so keep both values.
};

struct TailDecision {
  TailAction action = TailAction::kSkip;
  // Nobody but this failover's tails has changed the row, so their next version may be applied.
  bool is_free = false;
  // If the value is not applied, list it as the conflict. False if it is listed already.
  bool lists_conflict = false;
  // If the value is applied or accepted, remove the conflict, which only recorded a refusal.
  bool drops_conflict = false;
  bool operator==(const TailDecision&) const = default;
};

// Returns whether a row last changed at `last_change` is still as the dead region knew it when it
// wrote the version `stamp`. Every home that serves the owner after the failover writes with an
// epoch in that failover or a later one.
bool IsUnchangedSince(uint32_t takeover, const Stamp& stamp, const Stamp& last_change);

TailDecision DecideTailRow(const TailRowFacts& facts);

}  // namespace homeport::core
