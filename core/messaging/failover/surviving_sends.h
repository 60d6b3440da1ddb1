// Finds messages that survived a failover although the entry that accepted them did not.
//
// A failed region's streams are cut independently. The entry that delivered, forwarded or parked a
// message can therefore be before its cut while the entry that accepted the message is in the tail.
// If the sender resends such a message, its new home must return the original id.
//
// Not thread safe. See "A resent message keeps its id" in docs/internals/return.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>

#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/store/store.h"

namespace homeport::core {

class SurvivingSends {
 public:
  // Serves the senders of `shard`. `store` has every stream of the dead regions up to its cut, and
  // outlives this object.
  SurvivingSends(const StoreView* store, Takeovers takeovers, ShardId shard, uint16_t shards);

  struct Survivor {
    Message message;           // Without its body.
    uint32_t fingerprint = 0;  // The body's fingerprint, or 0 if the body is no longer stored.
  };
  // Returns the message that a dead region accepted under this key for `to`.
  std::optional<Survivor> Find(Uin sender, ClientMessageId key, Uin to) const;

 private:
  void ScanQueues(ShardId shard, Table table, size_t queue_key_bytes);
  void NoteInTransit(std::string_view pending_intent);
  std::optional<Survivor> FindDelivered(Uin sender, ClientMessageId key, Uin to) const;
  bool IsOfDeadRegion(MessageId id) const;

  const StoreView& store_;
  const Takeovers takeovers_;
  const ShardId shard_;
  const uint16_t shards_;
  // The messages that were not yet delivered at construction. No new ones can appear later.
  std::map<std::tuple<Uin, ClientMessageId, Uin>, Survivor> in_transit_;
};

}  // namespace homeport::core
