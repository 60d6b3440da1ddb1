#include "core/messaging/views/export.h"

#include "core/messaging/entries/erasure.h"
#include "core/messaging/views/cursor.h"
#include "core/messaging/views/messages.h"

namespace homeport::core {
namespace {

// In key order. The other tables of a user only index these, or hold intents in transit.
constexpr std::array kExportedTables = {Table::kAccount,      Table::kInbox,    Table::kRemembered,
                                        Table::kCounters,     Table::kDevice,   Table::kContact,
                                        Table::kConversation, Table::kRecord,   Table::kExecuted,
                                        Table::kOwnedHandles, Table::kConflict, Table::kMembership};

std::optional<ExportedRow> Exported(const StoreView& store, uint16_t shards, std::string_view key,
                                    std::string_view value) {
  const Uin user = OwnerOfKey(key);
  ExportedRow exported{std::string(key), ""};
  if (TableOf(key) == Table::kInbox) {
    exported.message = MessageInInbox(store, shards, user, PlaceOfInboxKey(key).stamp);
    if (!exported.message || (exported.message->is_edit && exported.message->recalled))
      return std::nullopt;
    return exported;
  }
  std::optional<Row> row =
      TableOf(key) == Table::kMembership
          ? ReadRow(store, MemberKey(ShardOf(PeerOfKey(key), shards), PeerOfKey(key), user))
          : DecodeRow(value);
  if (!row || row->deleted) return std::nullopt;
  exported.value = std::move(row->value);
  if (TableOf(key) == Table::kRemembered && SenderOfRememberedKey(key) == Uin()) {
    const Uin to = DecodeRemembered(exported.value).value_or(Remembered()).to;
    exported.message = DeliveredCopy(store, shards, user, ClientMessageOfRememberedKey(key), to);
  }
  return exported;
}

}  // namespace

Result<Page<ExportedRow>> ExportUser(const StoreView& store, const SyncContext& context, Uin user,
                                     std::string_view cursor, const SyncLimits& limits) {
  RETURN_IF_ERROR(CheckHasMemberships(store));
  const std::string purpose = "export " + std::to_string(user.value());
  std::string from;
  if (!cursor.empty()) {
    ASSIGN_OR_RETURN(from, OpenCursor(context.key, purpose, cursor));
  }
  const ShardId shard = ShardOf(user, context.shards);
  Page<ExportedRow> page;
  size_t rows = 0;
  size_t bytes = 0;
  for (const Table table : kExportedTables) {
    const std::string end = EndOfOwner(shard, table, user);
    if (!page.next.empty() || from >= end) continue;
    store.Scan(std::max(from, OwnerPrefix(shard, table, user)), end,
               [&](std::string_view key, std::string_view value) {
                 if (rows++ == limits.items_max || bytes >= limits.bytes_max) {
                   page.next = SealCursor(context.key, purpose, key);
                   return false;
                 }
                 if (auto row = Exported(store, context.shards, key, value)) {
                   bytes += row->value.size() + (row->message ? row->message->body.size() : 0);
                   page.items.push_back(std::move(*row));
                 }
                 return true;
               });
  }
  return page;
}

}  // namespace homeport::core
