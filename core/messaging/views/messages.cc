#include "core/messaging/views/messages.h"

#include "core/messaging/model/keys.h"
#include "core/messaging/query/sync.h"
#include "core/messaging/query/visibility.h"

namespace homeport::core {
namespace {

// A recall at a later home gives the row a later epoch than that of the item.
Stamp PositionOfCopy(const StoreView& store, ShardId shard, Uin user, const Remembered& copy,
                     const Stamp& row) {
  Stamp position = copy.PositionIn(row);
  while (copy.recalled && !store.Get(InboxKey(shard, user, position))) {
    const auto earlier =
        store.Last(InboxPrefix(shard, user), InboxKey(shard, user, {position.epoch, {}}));
    if (!earlier) break;
    position.epoch = PlaceOfInboxKey(earlier->first).stamp.epoch;
  }
  return position;
}

}  // namespace

std::optional<SyncMessage> MessageInInbox(const StoreView& store, uint16_t shards, Uin user,
                                          const Stamp& position) {
  const auto item = store.Get(InboxKey(ShardOf(user, shards), user, position));
  SyncMessage message;
  if (!item || !ReadItem(store, shards, *item, &message).ok()) return std::nullopt;
  Visibility(&store, shards).Redact(user, &message);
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
  auto message =
      copy->group_seq != 0
          ? MessageInGroup(store, shards, to, copy->group_seq)
          : MessageInInbox(store, shards, to,
                           PositionOfCopy(store, ShardOf(to, shards), to, *copy, row->stamp));
  if (!message || message->id != copy->message) return std::nullopt;
  if (copy->group_seq == 0) message->to = to;
  message->epoch = {};
  message->version = 0;
  return message;
}

}  // namespace homeport::core
