#include "core/messaging/failover/surviving_sends.h"

#include <string>
#include <utility>

#include "core/config/config.h"
#include "core/messaging/entries/intents.h"
#include "core/messaging/model/fingerprint.h"
#include "core/messaging/model/keys.h"

namespace homeport::core {
namespace {

// The messages in question were in flight when their region failed, so they are at the front of any
// backlog that has built up since. Reading whole backlogs would stall the failover.
constexpr size_t kRowsPerQueueMax = 4096;
// The key prefixes that identify a queue: the shard and the table, and then the source stream, the
// role and the source stream, or the parked intents' target.
constexpr size_t kPendingQueueBytes = 3 + 8;
constexpr size_t kRolePendingQueueBytes = 3 + 2 + 8;
constexpr size_t kParkedQueueBytes = 3 + 8;

using Survivor = SurvivingSends::Survivor;

Survivor SurvivorOf(Message message) {
  const std::string body = std::exchange(message.body, {});
  const bool is_edited = std::exchange(message.revision, {}) != Stamp();
  message.edited_at_ms = 0;
  return {std::move(message), body.empty() || is_edited ? 0 : FingerprintOfBody(body)};
}

}  // namespace

SurvivingSends::SurvivingSends(const StoreView* store, Takeovers takeovers, ShardId shard,
                               uint16_t shards)
    : store_(*store), takeovers_(std::move(takeovers)), shard_(shard), shards_(shards) {
  for (ShardId target(0); target.value() < shards; ++target) {
    ScanQueues(target, Table::kPending, kPendingQueueBytes);
    ScanQueues(target, Table::kRolePending, kRolePendingQueueBytes);
    ScanQueues(target, Table::kParked, kParkedQueueBytes);
  }
}

void SurvivingSends::ScanQueues(ShardId shard, Table table, size_t queue_key_bytes) {
  std::string from = TablePrefix(shard, table);
  const std::string end = PrefixEnd(from);
  while (!from.empty()) {
    std::string queue;
    size_t rows = 0;
    const std::string first = std::exchange(from, {});
    store_.Scan(first, end, [&](std::string_view key, std::string_view value) {
      if (key.substr(0, queue_key_bytes) != queue) {
        queue = key.substr(0, queue_key_bytes);
        rows = 0;
      }
      if (table != Table::kParked) {
        NoteInTransit(value);
      } else if (const auto row = DecodeRow(value); row && !row->deleted) {
        NoteInTransit(row->value);
      } else {
        return true;
      }
      if (++rows < kRowsPerQueueMax) return true;
      from = PrefixEnd(queue);
      return false;
    });
  }
}

void SurvivingSends::NoteInTransit(std::string_view pending_intent) {
  std::optional<AddressedIntent> pending = DecodePendingIntent(pending_intent);
  if (!pending) return;
  const IntentKind kind = pending->intent.kind;
  const Message& message = pending->intent.message;
  const bool is_message =
      kind == IntentKind::kDeliver || kind == IntentKind::kPost || kind == IntentKind::kAccepted;
  if (!is_message || !IsOfDeadRegion(message.id) || ShardOf(message.sender, shards_) != shard_) {
    return;
  }
  const Survivor survivor = SurvivorOf(message);
  for (const Uin to : pending->target.users) {
    in_transit_.try_emplace({message.sender, message.client_message, to}, survivor);
  }
}

std::optional<Survivor> SurvivingSends::Find(Uin sender, ClientMessageId key, Uin to) const {
  if (auto delivered = FindDelivered(sender, key, to)) return delivered;
  const auto found = in_transit_.find({sender, key, to});
  if (found == in_transit_.end()) return std::nullopt;
  return found->second;
}

std::optional<Survivor> SurvivingSends::FindDelivered(Uin sender, ClientMessageId key,
                                                      Uin to) const {
  const ShardId shard = ShardOf(to, shards_);
  const std::optional<Row> row = ReadRow(store_, RememberedKey(shard, to, sender, key));
  const auto remembered = row && !row->deleted ? DecodeRemembered(row->value) : std::nullopt;
  if (!remembered || !IsOfDeadRegion(remembered->message)) return std::nullopt;

  // The delivered copy has the sender's time and epoch, unless it has been deleted.
  std::optional<Message> copy;
  if (remembered->group_seq != 0) {
    const auto bytes = ReadLive(store_, GroupMessageKey(shard, to, remembered->group_seq));
    if (const auto posted = DecodeGroupMessage(bytes.value_or(""))) copy = posted->message;
  } else {
    const Stamp position = remembered->PositionIn(row->stamp);
    const auto bytes = store_.Get(InboxKey(shard, to, position));
    if (const auto item = DecodeInboxItem(bytes.value_or(""))) copy = item->message;
  }
  if (!copy || copy->id != remembered->message) {
    return SurvivorOf({remembered->message, sender, key, remembered->at_ms, {}});
  }
  return SurvivorOf(std::move(*copy));
}

bool SurvivingSends::IsOfDeadRegion(MessageId id) const {
  return takeovers_.IsDead(BirthIncarnation(Uin(id.value())));
}

}  // namespace homeport::core
