// How a row store removes the rows of a deleted account. It leaves no tombstones, because their
// keys would keep what is to be forgotten. The account's own row takes their place: it refuses the
// rows that a former home's stream brings late.
#pragma once

#include <array>
#include <string>
#include "core/messaging/model/chat_rows.h"

namespace homeport::core {

// The tables that lose all rows of a deleted account, in key order.
inline constexpr std::array kErasedTables = {
    Table::kMember,  Table::kGroupMessage, Table::kInbox,    Table::kRemembered,  Table::kDevice,
    Table::kContact, Table::kConversation, Table::kRecord,   Table::kRecordTable, Table::kExecuted,
    Table::kChange,  Table::kRecordChange, Table::kConflict, Table::kTaken};
bool IsErasedTable(Table table);

// Returns the key after the owner's last row in the table. An inbox keeps its end row.
std::string EndOfOwner(ShardId shard, Table table, Uin owner);

// The keys from `first` to before `end`, or the key of a name in `first`.
struct ErasedRange {
  Uin owner;
  std::string first;
  std::string end = {};
};

// Adds the deletions to `batch`. Returns kCorrupt if the range reaches beyond the owner's rows.
Status ApplyErasure(const StoreView& store, uint16_t shards, ShardId shard,
                    const ErasedRange& range, WriteBatch* batch);

// Returns whether a row of the table `name` binds the name to an account that has released it.
bool IsRetiredBinding(const StoreView& store, std::string_view key, std::string_view value);

}  // namespace homeport::core
