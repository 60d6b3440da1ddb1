#include "core/messaging/views/messages.h"

#include "core/messaging/model/keys.h"
#include "core/messaging/query/sync.h"

namespace homeport::core {

std::optional<SyncMessage> MessageInInbox(const StoreView& store, uint16_t shards, Uin user,
                                          const Stamp& position) {
  const auto item = store.Get(InboxKey(ShardOf(user, shards), user, position));
  SyncMessage message;
  if (!item || !ReadItem(store, shards, *item, &message).ok()) return std::nullopt;
  message.epoch = position.epoch;
  message.version = position.version.value();
  return message;
}

std::optional<SyncMessage> MessageInGroup(const StoreView& store, uint16_t shards, Uin group,
                                          uint64_t group_seq) {
  SyncMessage message;
  const std::string item = EncodeInboxItem({std::nullopt, group, group_seq});
  if (!ReadItem(store, shards, item, &message).ok() || message.expired) return std::nullopt;
  return message;
}

std::optional<SyncMessage> DeliveredCopy(const StoreView& store, uint16_t shards, Uin sender,
                                         ClientMessageId id, Uin to) {
  const auto row = ReadRow(store, RememberedKey(ShardOf(to, shards), to, sender, id));
  const auto copy = row && !row->deleted ? DecodeRemembered(row->value) : std::nullopt;
  if (!copy) return std::nullopt;
  auto message = copy->group_seq != 0
                     ? MessageInGroup(store, shards, to, copy->group_seq)
                     : MessageInInbox(store, shards, to, copy->PositionIn(row->stamp));
  if (!message || message->id != copy->message) return std::nullopt;
  if (copy->group_seq == 0) message->to = to;
  message->epoch = {};
  message->version = 0;
  return message;
}

}  // namespace homeport::core
