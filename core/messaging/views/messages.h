// Looks up single messages. Each function returns nullopt if this store does not have the message.
#pragma once

#include <optional>
#include "core/messaging/model/rows.h"

namespace homeport::core {

std::optional<SyncMessage> MessageInInbox(const StoreView& store, uint16_t shards, Uin user,
                                          const Stamp& position);
std::optional<SyncMessage> MessageInGroup(const StoreView& store, uint16_t shards, Uin group,
                                          uint64_t group_seq);
// Returns the copy that the recipient or group `to` has, as its sender sees it, without a position.
std::optional<SyncMessage> DeliveredCopy(const StoreView& store, uint16_t shards, Uin sender,
                                         ClientMessageId id, Uin to);

}  // namespace homeport::core
