// How the machines of the queue address a replica.
#pragma once

#include <compare>
#include <cstdint>

#include "quorum_queue/protocol/grants.h"

namespace homeport::quorum_queue {

// A replica's place: group number in the grant, slot 0 .. 2.
struct ReplicaSlot {
  uint16_t group = 0;
  uint8_t slot = 0;
  auto operator<=>(const ReplicaSlot&) const = default;
};

// A replica's number among all that a region ever has: 0, 1, 2 in group 1, and so on. People count
// from 1. Fits: ids end with core::kGroupNumberMax.
constexpr uint8_t NumberOf(GroupId group, uint8_t slot) {
  return static_cast<uint8_t>(3 * (group.value() - 1) + slot);
}
constexpr GroupId GroupOf(uint8_t number) {
  return GroupId(number / 3u + 1);
}

}  // namespace homeport::quorum_queue
