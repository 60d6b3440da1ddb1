// Helpers for state machines that combine the deadlines of their parts.
#pragma once

#include <algorithm>
#include <optional>

#include "core/time.h"

namespace homeport::replicator {

inline std::optional<core::Instant> Earlier(std::optional<core::Instant> a,
                                            std::optional<core::Instant> b) {
  if (!a) return b;
  return b ? std::min(*a, *b) : *a;
}

inline bool IsDue(std::optional<core::Instant> deadline, core::Instant now) {
  return deadline && *deadline <= now;
}

}  // namespace homeport::replicator
