// Places of a group's messages (group_seq). They ascend, and the high half of one is the takeover
// of the epoch under which it was given out.
//
// So an heir never gives out again what a dead home may have given out beyond a cut, and a
// reference to a place that nobody has a message for is known as such (docs/internals/failover.md).
#pragma once

#include <cstdint>

namespace homeport::core {

constexpr uint64_t LastPlaceBefore(uint32_t takeover) {
  return uint64_t{takeover} << 32;
}
constexpr uint64_t TakeoverOfPlace(uint64_t group_seq) {
  return group_seq >> 32;
}

}  // namespace homeport::core
