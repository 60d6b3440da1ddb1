// Handles: names that are unique in the whole cluster, and the rows behind them.
//
// The name space is cut into partitions. Each is an account of its own kind, with a home and a
// mastership epoch, and moves as users do. A claim has two rows: the handle's, at the home of its
// partition, and one with all handles of an owner, at the owner's home. What decides is the
// owner's.
//
// Pure values. Design section 7, docs/names.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/options.h"
#include "core/ids.h"
#include "core/messaging/model/messaging.capnp.h"
#include "core/store/store.h"

namespace homeport::core {

// ---- partitions

// The account of partition `number`, born where the cluster's configuration says.
Uin HandlePartition(uint16_t number, const HandleOptions& options);
// Of a name as it is compared (name_rules.h).
Uin PartitionOfHandle(std::string_view folded, const HandleOptions& options);
// Whether the id is one that only partitions have. No other id is ever so high.
bool IsHandlePartition(Uin uin);
uint16_t NumberOfPartition(Uin partition);  // REQUIRES: IsHandlePartition()

// ---- rows

// Number of a claim: of one name each is higher than those before it. About the time of its
// reservation in ms, so that an owner's home can rule out all that are older than one.
using Claim = uint64_t;

enum class HandleState : uint8_t {
  kFree = 0,      // a claim ended that was never confirmed
  kReserved = 1,  // the owner's home has not confirmed it yet
  kOwned = 2,
  kHeld = 3,  // released, and held back until `until_ms`
};
std::string_view StateName(HandleState state);  // "reserved"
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
std::string EncodeHandle(const Handle& handle);
std::optional<Handle> DecodeHandle(std::string_view bytes);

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
std::string EncodeOwnedHandles(const OwnedHandles& owned);
std::optional<OwnedHandles> DecodeOwnedHandles(std::string_view bytes);

// ---- what the two homes tell one another

enum class HandleTelling : uint8_t {
  kConfirm = 0,  // to the partition: the owner's home has written that it owns the name
  kFree = 1,     // to the partition: the claim is none any more, and never will be again
  kAsk = 2,      // to the owner: is this claim yours?
  kLost = 3,     // to the owner: another one had the name first
};
struct HandleNews {
  HandleTelling telling = HandleTelling::kConfirm;
  std::string name;  // folded
  Claim claim = 0;
  Uin owner;              // who claims; of kLost: who has it
  std::string spelled{};  // confirm
  bool asked = false;     // confirm, free: the answer to a question, or to a claim
  bool released = false;  // free: it was owned, and is held back
  Uin heir = {};          // free: for whom
  bool operator==(const HandleNews&) const = default;
};
void FillHandleNews(const HandleNews& from, wire::HandleNews::Builder to);
HandleNews ReadHandleNews(wire::HandleNews::Reader from);

// ---- queries

// As this store knows it; who reserved it owns it when its own row says so already. nullopt: nobody
// ever claimed it.
std::optional<Handle> FindHandle(const StoreView& store, uint16_t shards,
                                 const HandleOptions& options, std::string_view folded);
OwnedHandles HandlesOf(const StoreView& store, uint16_t shards, Uin owner);

}  // namespace homeport::core
