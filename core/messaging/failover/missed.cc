// key   = that of the group's message at `after`
// value = user:u64 joined_at_ms:u64 through:u64
#include "core/messaging/failover/missed.h"

#include "core/messaging/model/keys.h"

namespace homeport::core {

TailRow RowOf(ShardId shard, Uin group, const Missed& missed) {
  TailRow row;
  row.key = GroupMessageKey(shard, group, missed.after);
  row.value = EncodeNumber(missed.user.value()) +
              EncodeNumber(static_cast<uint64_t>(missed.joined_at_ms)) +
              EncodeNumber(missed.through);
  return row;
}

std::optional<Missed> MissedOf(const TailRow& row) {
  constexpr size_t kBytes = sizeof(uint64_t);
  if (ReplicatedTableOf(row.key) != Table::kGroupMessage) return std::nullopt;
  if (row.value.size() != 3 * kBytes) return std::nullopt;
  const auto number = [&](size_t n) { return DecodeNumber(row.value.substr(n * kBytes, kBytes)); };
  return Missed{Uin(number(0)), static_cast<int64_t>(number(1)),
                PlaceOfGroupMessageKey(row.key).group_seq, number(2)};
}

std::string LeftAtKey(ShardId shard, Uin group, Uin user) {
  return TakenKey(shard, group, ConversationKey(shard, group, user));  // no group has such a row
}

}  // namespace homeport::core
