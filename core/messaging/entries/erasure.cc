#include "core/messaging/entries/erasure.h"

#include <algorithm>

namespace homeport::core {

bool IsErasedTable(Table table) {
  return std::ranges::find(kErasedTables, table) != kErasedTables.end();
}

std::string EndOfOwner(ShardId shard, Table table, Uin owner) {
  return table == Table::kInbox ? InboxEndKey(shard, owner)
                                : PrefixEnd(OwnerPrefix(shard, table, owner));
}

Status ApplyErasure(const StoreView& store, uint16_t shards, ShardId shard,
                    const ErasedRange& range, WriteBatch* batch) {
  if (ReplicatedTableOf(range.first, shard) == Table::kName) {
    std::optional<std::string> bytes = store.Get(range.first);
    for (const WriteBatch::Op op : *batch) {  // The same entry may have bound the name.
      if (op.key == range.first) bytes = op.value;
    }
    const std::optional<Row> row = DecodeRow(bytes.value_or(""));
    if (row && DecodeName(row->value) == range.owner) batch->Delete(range.first);
    return {};
  }
  const Table table = range.first.size() >= kOwnerPrefixBytes ? TableOf(range.first) : Table();
  if (!IsErasedTable(table) || !range.first.starts_with(OwnerPrefix(shard, table, range.owner)) ||
      range.end < range.first || range.end > EndOfOwner(shard, table, range.owner)) {
    return Status::Corrupt("entry that erases rows outside its account");
  }
  store.Scan(range.first, range.end, [&](std::string_view key, std::string_view) {
    batch->Delete(key);
    if (table == Table::kMember) batch->Delete(MembershipKeyOf(key, shards));
    return true;
  });
  return {};
}

bool IsRetiredBinding(const StoreView& store, std::string_view key, std::string_view value) {
  return store.Get(RetiredNameKey(key, DecodeName(value).value_or(Uin()))).has_value();
}

}  // namespace homeport::core
