// Handles: names that are unique in the whole cluster, and the rows behind them.
//
// The name space is cut into partitions. Each is an account of its own kind, with a home and a
// mastership epoch, and moves as users do. A claim has two rows: the handle's, at the home of its
// partition, and one with all handles of an owner, at the owner's home. What decides is the
// owner's.
//
// Pure values. Design section 7, docs/internals/names.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/options.h"
#include "core/ids.h"
#include "core/messaging/model/messaging.capnp.h"
#include "core/messaging/values/handle.h"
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

std::string_view StateName(HandleState state);  // "reserved"
std::string EncodeHandle(const Handle& handle);
std::optional<Handle> DecodeHandle(std::string_view bytes);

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
