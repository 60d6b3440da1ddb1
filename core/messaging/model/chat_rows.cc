#include "core/messaging/model/chat_rows.h"

#include <fmt/format.h>
#include <sodium.h>
#include <xxhash.h>
#include <algorithm>
#include "core/config/config.h"
#include "core/messaging/model/row_codec.h"

namespace homeport::core {
namespace {

std::string RetiredNamePrefix(std::string_view name_key) {
  std::array<unsigned char, 16> hash{};
  crypto_generichash(hash.data(), hash.size(), Data(name_key).begin(), name_key.size(), nullptr, 0);
  std::string prefix(name_key.substr(0, sizeof(uint16_t)));  // The name's shard.
  prefix += static_cast<char>(Table::kRetiredName);
  return prefix.append(hash.begin(), hash.end());
}

int64_t TimeInRow(std::string_view bytes) {
  const std::optional<Row> row = DecodeRow(bytes);
  return row && row->value.size() == 8 ? static_cast<int64_t>(DecodeNumber(row->value)) : 0;
}

uint64_t EpochBits(MastershipEpoch epoch) {
  return uint64_t{epoch.takeover} << 32 | epoch.move;
}

}  // namespace

std::string EncodeStamp(const Stamp& stamp) {
  return EncodeNumber(EpochBits(stamp.epoch)) + EncodeNumber(stamp.version.value());
}

Stamp StampIn(std::string_view bytes, size_t offset) {
  const uint64_t epoch = NumberIn(bytes, offset);
  return {{static_cast<uint32_t>(epoch >> 32), static_cast<uint32_t>(epoch)},
          Version(NumberIn(bytes, offset + 8))};
}

uint64_t NumberIn(std::string_view bytes, size_t offset) {
  return DecodeNumber(bytes.substr(offset, 8));
}

std::string OwnerPrefix(ShardId shard, Table table, Uin owner) {
  return TablePrefix(shard, table) + EncodeNumber(owner.value());
}

std::vector<Position> AppliedPositions(const StoreView& store, ShardId shard) {
  std::vector<Position> positions;
  const std::string prefix = TablePrefix(shard, Table::kApplied);
  store.Scan(prefix, PrefixEnd(prefix), [&](std::string_view key, std::string_view value) {
    positions.push_back({StreamOfAppliedKey(key), Seq(DecodeNumber(value))});
    return true;
  });
  return positions;
}

bool IsDeleted(const StoreView& store, uint16_t shards, Uin account) {
  const auto bytes = ReadLive(store, AccountKey(ShardOf(account, shards), account));
  const auto read = [](auto in, bool* is_deleted) {
    *is_deleted = in.getIsDeleted();
    return Status();
  };
  return bytes && DecodeValue<wire::Account, bool>(*bytes, read).value_or(false);
}

std::string FormatKey() {
  return FailoverMarkKey(ShardId(0), 0, Incarnation());
}

bool HasChatFormat(const StoreView& store, const MessagingOptions& options) {
  return options.format >= kChatFormat || store.Get(FormatKey()).has_value();
}

Status NotFinalized(std::string_view feature) {
  return Status::Refused(
      fmt::format("{} needs format {}, which an older version could not read; an operator must run "
                  "`homeport upgrade finalize` first",
                  feature, kChatFormat));
}

std::string FailoverMarkKey(ShardId shard, uint32_t failovers, Incarnation writer) {
  return TablePrefix(shard, Table::kClusterMark) +
         EncodeNumber(uint64_t{failovers} << 16 | writer.value());
}

int64_t NeededByTailsUntil(const StoreView& store, const MessagingOptions& options, ShardId shard,
                           uint32_t failovers) {
  if (failovers == 0) return INT64_MIN;
  int64_t latest = 0;
  store.Scan(FailoverMarkKey(shard, failovers, {}), FailoverMarkKey(shard, failovers + 1, {}),
             [&](std::string_view, std::string_view value) {
               latest = std::max(latest, TimeInRow(value));
               return true;
             });
  const int64_t window_ms = options.RetryWindow().count();
  return latest == 0 ? INT64_MAX : std::min(latest, INT64_MAX - window_ms) + window_ms;
}

std::string RetiredNameKey(std::string_view name_key, Uin account) {
  return RetiredNamePrefix(name_key) + EncodeNumber(account.value());
}

RetiredName FindRetiredName(const StoreView& store, std::string_view name_key) {
  RetiredName retired;
  const std::string prefix = RetiredNamePrefix(name_key);
  store.Scan(prefix, PrefixEnd(prefix), [&](std::string_view, std::string_view value) {
    retired = {retired.accounts + 1, std::max(retired.last_ms, TimeInRow(value))};
    return true;
  });
  return retired;
}

std::string FeedKey(StreamId stream, Seq seq) {
  return TablePrefix(stream.shard(), Table::kFeed) + EncodeNumber(stream.value()) +
         EncodeNumber(seq.value());
}

std::string EncodeFeedRow(const FeedRow& row) {
  return Encode<wire::FeedRow>([&](wire::FeedRow::Builder out) {
    out.setVersion(kRowVersion);
    out.setAtMs(row.at_ms);
    auto after = out.initAfter(row.after.size());
    for (unsigned i = 0; i < after.size(); ++i) {
      after[i].setStream(row.after[i].stream.value());
      after[i].setSeq(row.after[i].seq.value());
    }
    auto notes = out.initNotes(row.notes.size());
    for (unsigned i = 0; i < notes.size(); ++i) {
      const FeedNote& note = row.notes[i];
      auto to = notes[i];
      to.setType(static_cast<uint8_t>(note.type));
      to.setIsOfGroup(note.kind == AccountKind::kGroup);
      to.setSubject(note.subject.value());
      to.setTakeover(note.stamp.epoch.takeover);
      to.setMove(note.stamp.epoch.move);
      to.setVersion(note.stamp.version.value());
      to.setOther(note.other.value());
      to.setHash(note.hash);
      if (!note.row.empty()) to.setRow(Data(note.row));
    }
  });
}

std::optional<FeedRow> DecodeFeedRow(std::string_view bytes) {
  return DecodeValue<wire::FeedRow, FeedRow>(bytes, [](auto in, FeedRow* out) -> Status {
    out->at_ms = in.getAtMs();
    for (const auto position : in.getAfter()) {
      out->after.push_back({StreamId::FromValue(position.getStream()), Seq(position.getSeq())});
    }
    for (const auto note : in.getNotes()) {
      if (note.getType() >= kFeedTypeNames.size()) return Status::BadRequest("unknown event");
      out->notes.push_back({static_cast<FeedType>(note.getType()),
                            Uin(note.getSubject()),
                            note.getIsOfGroup() ? AccountKind::kGroup : AccountKind::kUser,
                            {{note.getTakeover(), note.getMove()}, Version(note.getVersion())},
                            Uin(note.getOther()),
                            note.getHash(),
                            std::string(View(note.getRow()))});
    }
    return {};
  });
}

FeedNote NoteOfMessage(FeedType type, Uin subject, AccountKind kind, const Stamp& position,
                       const Message& message) {
  const Stamp revision = type == FeedType::kMessageEdited ? message.revision : Stamp();
  const std::array fields = {message.id.value(), EpochBits(revision.epoch),
                             revision.version.value()};
  return {type,
          subject,
          kind,
          position,
          message.sender,
          XXH3_64bits_withSeed(fields.data(), sizeof fields, static_cast<uint64_t>(type))};
}

FeedNote NoteOfRow(FeedType type, AccountKind kind, std::string_view key, const Stamp& stamp) {
  const std::string change = std::string(key) + EncodeStamp(stamp);
  FeedNote note{type, OwnerOfKey(key), kind, stamp};
  note.hash = XXH3_64bits(change.data(), change.size());
  if (TableOf(key) == Table::kMember) note.other = UserOfMemberKey(key);
  if (TableOf(key) == Table::kRecord) {
    const std::string_view own_key = KeyOfRecordKey(key);
    note.row = key.substr(0, key.size() - own_key.size());
    note.row += EncodeNumber(XXH3_64bits(own_key.data(), own_key.size()));
  }
  return note;
}

std::string MembershipKeyOf(std::string_view member_key, uint16_t shards) {
  const Uin user = UserOfMemberKey(member_key);
  return OwnerPrefix(ShardOf(user, shards), Table::kMembership, user) +
         EncodeNumber(OwnerOfKey(member_key).value());
}

std::string UpkeepKey(UpkeepRow row) {
  return TablePrefix(ShardId(0), Table::kUpkeep) + static_cast<char>(row);
}

}  // namespace homeport::core
