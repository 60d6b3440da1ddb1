#include "core/messaging/failover/region_snapshot.h"

#include <utility>
#include <vector>

#include "core/messaging/model/rows.h"

namespace homeport::core {
namespace {

constexpr size_t kSizeBytes = 4;
constexpr size_t kKeyHeadBytes = 3;
constexpr size_t kNumberBytes = 8;

void AppendSize(size_t size, std::string* to) {
  for (int shift = 24; shift >= 0; shift -= 8) to->push_back(static_cast<char>(size >> shift));
}
size_t SizeAt(std::string_view bytes, size_t offset) {
  size_t size = 0;
  for (size_t i = 0; i < kSizeBytes; ++i) {
    size = size << 8 | static_cast<uint8_t>(bytes[offset + i]);
  }
  return size;
}

// Of the batch that it is read into nothing is written unless all of it is sound.
Status ReadRows(std::string_view rows, SnapshotTables tables, WriteBatch* batch) {
  const Status damaged = Status::Corrupt("malformed snapshot page");
  std::string_view last;
  while (!rows.empty()) {
    if (rows.size() < 2 * kSizeBytes) return damaged;
    const size_t key_bytes = SizeAt(rows, 0);
    const size_t value_bytes = SizeAt(rows, kSizeBytes);
    rows.remove_prefix(2 * kSizeBytes);
    if (key_bytes + value_bytes > rows.size() || key_bytes < kKeyHeadBytes) return damaged;
    const std::string_view key = rows.substr(0, key_bytes);
    if (key <= last || (tables != SnapshotTables::kAll && !GoesAlong(TableOf(key)))) return damaged;
    last = key;
    batch->Put(key, rows.substr(key_bytes, value_bytes));
    rows.remove_prefix(key_bytes + value_bytes);
  }
  return {};
}

// Of what is pending for `role`, whatever it comes from.
std::string PrefixOfRole(ShardId shard, Incarnation role) {
  return RolePendingKey(shard, role, {}, {}, 0).substr(0, kKeyHeadBytes + sizeof(uint16_t));
}

}  // namespace

// Without a default, so that a new table does not compile before it is thought over.
bool GoesAlong(Table table) {
  switch (table) {
    case Table::kAccount:
    case Table::kName:
    case Table::kMember:
    case Table::kGroupMessage:
    case Table::kInbox:
    case Table::kRemembered:
    case Table::kCounters:
    case Table::kParked:
    case Table::kDevice:
    case Table::kContact:
    case Table::kConversation:
    case Table::kRecord:
    case Table::kRecordTable:
    case Table::kExecuted:
    case Table::kHandle:
    case Table::kOwnedHandles:
    case Table::kRegionState:
    case Table::kJournal:
    case Table::kKept:
    case Table::kConflict:
    case Table::kTaken:
    case Table::kClusterMark:
    case Table::kRetiredName:
      return true;
    // Local, and the same wherever the same entries are applied.
    case Table::kApplied:
    case Table::kConsumed:
    case Table::kIdsThrough:
    case Table::kReport:
    case Table::kChange:
    case Table::kRecordChange:
    case Table::kArriving:
    case Table::kOutrun:
    case Table::kReserved:
    case Table::kTakeovers:
    case Table::kPending:  // by another name, see FinishSnapshot
    case Table::kRolePending:
    case Table::kReconciled:
    case Table::kFeed:
      return true;
    // It says how far the timestamps in the other tables can be trusted.
    case Table::kClock:
      return true;
      // The new region builds these itself.
    case Table::kMembership:
    case Table::kConversationIndex:
    case Table::kUpkeep:
      // How the region stands that gives the snapshot.
    case Table::kRetention:
    case Table::kActsBy:
    case Table::kFreeze:
    case Table::kUnrelayed:
    case Table::kNeeded:
    case Table::kRelayIndex:
      return false;
  }
  return false;  // of a version that has more tables
}

SnapshotPage ReadSnapshotPage(const StoreView& store, std::string_view after, uint64_t bytes_max,
                              SnapshotTables tables) {
  SnapshotPage page;
  page.is_last = true;
  std::string first(after);
  if (!after.empty()) first.push_back('\0');
  store.Scan(first, "", [&](std::string_view key, std::string_view value) {
    if (tables != SnapshotTables::kAll && !GoesAlong(TableOf(key))) return true;
    const size_t bytes = 2 * kSizeBytes + key.size() + value.size();
    if (page.count > 0 && page.rows.size() + bytes > bytes_max) {
      page.is_last = false;
      return false;
    }
    AppendSize(key.size(), &page.rows);
    AppendSize(value.size(), &page.rows);
    page.rows.append(key).append(value);
    ++page.count;
    return true;
  });
  return page;
}

std::string InstalledThrough(const StoreView& store) {
  auto last = store.Last("", "");
  return last.has_value() ? std::move(last->first) : std::string();
}

Status InstallSnapshotPage(std::string_view rows, Store* store, SnapshotTables tables) {
  WriteBatch batch;
  RETURN_IF_ERROR(ReadRows(rows, tables, &batch));
  return store->Write(batch);
}

Status FinishSnapshot(uint16_t shards, Incarnation from, Incarnation self, Store* store) {
  WriteBatch batch;
  const auto scan = [&](const std::string& prefix, const auto& visit) {
    store->Scan(prefix, PrefixEnd(prefix), [&](std::string_view key, std::string_view value) {
      visit(std::string(key), std::string(value));
      return true;
    });
  };
  bool is_done = false;
  for (ShardId shard(0); shard.value() < shards; ++shard) {
    scan(TablePrefix(shard, Table::kUnrelayed), [&](const auto&, const auto&) { is_done = true; });
    scan(TablePrefix(shard, Table::kApplied), [&](const std::string& key, std::string value) {
      batch.Put(UnrelayedKey(StreamOfAppliedKey(key)), value + EncodeNumber(from.value()));
    });
    scan(TablePrefix(shard, Table::kPending), [&](const std::string& key, std::string value) {
      const IntentPlace at = PlaceOfPendingKey(key);
      batch.Delete(key);
      batch.Put(RolePendingKey(shard, from, at.source, at.seq, at.index), value);
    });
    scan(PrefixOfRole(shard, self), [&](const std::string& key, std::string value) {
      const IntentPlace at = PlaceOfRolePendingKey(key);
      batch.Delete(key);
      batch.Put(PendingKey(shard, at.source, at.seq, at.index), value);
    });
  }
  return is_done ? Status() : store->Write(batch);
}

Seq UnrelayedThrough(const StoreView& store, StreamId stream) {
  const std::optional<std::string> row = store.Get(UnrelayedKey(stream));
  if (!row.has_value()) return {};
  return Seq(DecodeNumber(std::string_view(*row).substr(0, kNumberBytes)));
}

Incarnation UnrelayedFrom(const StoreView& store, StreamId stream) {
  const std::optional<std::string> row = store.Get(UnrelayedKey(stream));
  // A build before this one wrote no more than the first number.
  if (!row.has_value() || row->size() == kNumberBytes) return {};
  const uint64_t from = DecodeNumber(std::string_view(*row).substr(kNumberBytes));
  return Incarnation(static_cast<uint16_t>(from));
}

}  // namespace homeport::core
