#include <fmt/format.h>

#include "core/messaging/evaluate/evaluator_impl.h"
#include "core/messaging/query/records.h"
#include "core/messaging/values/revocation.h"
#include "core/text.h"

namespace homeport::core {

// Records: rows of tables that a team adds (records.h, docs/build/extending.md).

CommandResult Evaluator::Impl::operator()(const PutRecord& command) {
  if (command.value.size() > kRecordBytesMax) {
    return Refused(Status::TooLarge(
        kRecordBytesMax, fmt::format("a record may have at most {} bytes, but this one has {}",
                                     kRecordBytesMax, command.value.size())));
  }
  return ChangeRecord(command.user, command.table, command.key, command.value, command.expects);
}

CommandResult Evaluator::Impl::operator()(const DeleteRecord& command) {
  return ChangeRecord(command.user, command.table, command.key, std::nullopt, command.expects);
}

// Counts a change that makes a table's values `bytes` long together.
Status Evaluator::Impl::CountRecord(Uin user, bool is_new, uint64_t bytes, RecordTable* table) {
  if (bytes > kRecordTableBytesMax) {
    return Status::TooLarge(
        kRecordTableBytesMax,
        fmt::format("a user's records in a table may have at most {} bytes", kRecordTableBytesMax));
  }
  if (is_new && table->records >= kRecordsMax) {
    return Status::TooLarge(
        kRecordsMax,
        fmt::format(
            "a user may have at most {} keys in a table, including those of deleted records",
            kRecordsMax));
  }
  if (table->last == 0) {
    if (view.CountersOf(user).record_tables >= kRecordTablesMax) {
      return Status::TooLarge(
          kRecordTablesMax,
          fmt::format("a user may have records in at most {} tables", kRecordTablesMax));
    }
    ++Count(user).record_tables;
  }
  if (is_new) ++table->records;
  table->bytes = bytes;
  ++table->last;
  return {};
}

CommandResult Evaluator::Impl::ChangeRecord(Uin user, std::string_view table, std::string_view key,
                                            const std::optional<std::string>& value,
                                            const std::optional<Stamp>& expects) {
  if (Status bad = CheckServed(user, AccountKind::kUser, "user"); !bad.ok()) {
    return Refused(std::move(bad));
  }
  const bool revokes = table == kRevocationTable && value.has_value() && DeviceOfRevocation(key);
  if (Status bad = CheckRecordTable(table); !bad.ok() && !revokes) return Refused(std::move(bad));
  if (Status bad = CheckRecordKey(key); !bad.ok()) return Refused(std::move(bad));
  std::string row_key = RecordKey(shard(), user, table, key);
  const std::optional<Row> row = view.Find(row_key);
  const auto known = row.has_value() && !row->deleted ? DecodeRecord(row->value) : std::nullopt;
  const Stamp version = row.has_value() ? row->stamp : Stamp();
  if (expects.has_value()) {
    const bool none_wanted = *expects == Stamp();
    if (none_wanted ? known.has_value() : version != *expects) {
      return Refused(Status::Refused(
          fmt::format("the record is {}, not {}: read it again",
                      version == Stamp() ? "not there" : "at version " + FormatPlace(version),
                      none_wanted ? "absent" : "at version " + FormatPlace(*expects))));
    }
  }
  CommandResult result;
  result.version = version;
  const bool same = known.has_value() ? value == known->value : !value.has_value();
  if (same) {
    ConfirmField(*this, row_key, kValueField);
    return result;
  }
  std::string table_key = RecordTableKey(shard(), user, table);
  RecordTable totals =
      DecodeRecordTable(view.FindLive(table_key).value_or(std::string())).value_or(RecordTable());
  const uint64_t bytes = totals.bytes - (known.has_value() ? known->value.size() : 0) +
                         (value.has_value() ? value->size() : 0);
  if (revokes) {  // No limit applies, or a user could fill its tables to prevent a revocation.
    totals = {totals.last + 1, totals.records + (row.has_value() ? 0 : 1), bytes};
  } else if (Status bad = CountRecord(user, !row.has_value(), bytes, &totals); !bad.ok()) {
    return Refused(std::move(bad));
  }
  const Stamp stamp{view.ResidenceOf(user).at.epoch, Version(totals.last)};
  Put(table_key, stamp, EncodeRecordTable(totals));
  if (value.has_value()) {
    Put(row_key, stamp, EncodeRecord({*value, now_ms()}));
  } else {
    Delete(row_key, stamp);
  }
  if (!revokes) {
    const FeedType type = value ? FeedType::kRecordPut : FeedType::kRecordDeleted;
    draft->Note(NoteOfRow(type, AccountKind::kUser, row_key, stamp));
  }
  result.changed = true;
  result.version = stamp;
  return result;
}

}  // namespace homeport::core
