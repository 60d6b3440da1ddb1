// The state of a handle at its partition, and the handles that one owner has. model/handles.h
// encodes and stores them. See docs/internals/names.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/ids.h"

namespace homeport::core {

// Number of a claim: of one name each is higher than those before it. About the time of its
// reservation in ms, so that an owner's home can rule out all that are older than one.
using Claim = uint64_t;

enum class HandleState : uint8_t {
  kFree = 0,      // a claim ended that was never confirmed
  kReserved = 1,  // the owner's home has not confirmed it yet
  kOwned = 2,
  kHeld = 3,  // released, and held back until `until_ms`
};

// Who says that it owns a name, and by which claim.
struct HandleClaim {
  Uin owner;
  Claim claim = 0;
  bool operator==(const HandleClaim&) const = default;
};
struct Handle {
  HandleState state = HandleState::kFree;
  Uin owner;  // the last one, when it has none
  Claim claim = 0;
  std::string spelled;   // as it was claimed
  int64_t since_ms = 0;  // of the state
  int64_t until_ms = 0;  // held
  Uin heir = {};         // held, or reserved by a question: for whom; 0: for `owner`
  uint32_t asks = 0;     // reserved: how often the owner's home was asked
  int64_t asked_at_ms = 0;
  uint32_t takeover = 0;  // owned: of its owner's epoch when the owner's home said so last
  // Reserved, after a takeover or a Confirm that came late: whose turn it is if its owner turns out
  // to be none.
  std::vector<HandleClaim> others = {};
  bool operator==(const Handle&) const = default;
};

struct OwnedHandle {
  std::string name;  // folded
  std::string spelled;
  Claim claim = 0;
  int64_t since_ms = 0;
  Uin lost_to = {};       // not 0: another one has it, by a claim that came first (a conflict)
  uint32_t takeover = 0;  // of the epoch in which it was claimed last, also by its home itself
  // Of the row when the owner itself claimed the name last. What it did with the name in a dead
  // region counts if it has a higher one.
  Stamp at = {};
  bool operator==(const OwnedHandle&) const = default;
};
struct OwnedHandles {
  std::vector<OwnedHandle> handles;  // in the order of their claims
  Claim ended_through = 0;           // no claim up to here is taken any more

  const OwnedHandle* Find(std::string_view folded) const;
  // The one that the owner claimed with this stamp of the row.
  const OwnedHandle* ClaimedAt(const Stamp& stamp) const;
  // By whatever claim, and not lost.
  bool Has(std::string_view folded) const;
  // By this very claim, and not lost.
  bool Owns(std::string_view folded, Claim claim) const;
};
inline constexpr size_t kHandlesMax = 16;  // of one owner, lost ones included

}  // namespace homeport::core
