#include "core/messaging/views/feed.h"

#include <fmt/format.h>
#include <algorithm>
#include <map>
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/chat_rows.h"
#include "core/messaging/model/row_codec.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/records.h"
#include "core/messaging/query/visibility.h"
#include "core/messaging/views/cursor.h"
#include "core/messaging/views/messages.h"
#include "core/planted.h"

namespace homeport::core {
namespace {

constexpr std::string_view kFeedPurpose = "feed";
constexpr size_t kMemberRowsBytes = 256;  // About what is read to examine one member.

// The last row of a stream that has been deleted.
struct Expired {
  Seq through;
  int64_t at_ms = 0;
};

Expired ExpiredOf(const StoreView& store, StreamId stream) {
  const auto row = store.Get(FeedKey(stream, Seq(0)));
  return row ? Expired{Seq(NumberIn(*row)), static_cast<int64_t>(NumberIn(*row, 8))} : Expired();
}

Seq SeqOfFeedKey(std::string_view key) {
  return Seq(NumberIn(key, key.size() - 8));
}

void AppendVarint(uint64_t number, std::string* bytes) {
  for (; number >= 0x80; number >>= 7) *bytes += static_cast<char>(number | 0x80);
  *bytes += static_cast<char>(number);
}

uint64_t TakeVarint(std::string_view* bytes) {
  uint64_t number = 0;
  for (int shift = 0; !bytes->empty() && shift < 64; shift += 7) {
    const auto byte = static_cast<uint8_t>(bytes->front());
    bytes->remove_prefix(1);
    number |= uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) break;
  }
  return number;
}

// A note has only a hash of its record's key, because the key must not outlive a deleted user. The
// record's row, or its tombstone, has the key.
class RecordKeys {
 public:
  // Returns the row's key, or an empty string.
  std::string Find(const StoreView& store, uint16_t shards, const FeedNote& note) {
    if (ReplicatedTableOf(note.row) != Table::kRecord) return "";
    const ShardId shard = ShardOf(note.subject, shards);
    const std::string_view table = TableOfRecordKey(note.row);
    if (const auto known = by_hash_.find(note.row); known != by_hash_.end()) return known->second;
    // The index of changes has each key at its last version, which is this one or a later one.
    store.Scan(RecordChangeKey(shard, note.subject, table, note.stamp),
               PrefixEnd(RecordChangePrefix(shard, note.subject, table)),
               [&](std::string_view, std::string_view key) {
                 bytes_read_ += key.size();
                 const std::string hashed = NoteOfRow(note.type, note.kind, key, {}).row;
                 by_hash_[hashed] = key;
                 return hashed != note.row;
               });
    return by_hash_[note.row];
  }
  size_t bytes_read() const { return bytes_read_; }

 private:
  std::map<std::string, std::string> by_hash_;
  size_t bytes_read_ = 0;
};

FeedItem ItemOf(const StoreView& store, uint16_t shards, const FeedNote& note, int64_t at_ms,
                RecordKeys* record_keys) {
  FeedItem item;
  item.change = {fmt::format("{:016x}{:016x}", note.subject.value(), note.hash),
                 note.type,
                 at_ms,
                 note.subject,
                 note.kind,
                 note.other};
  if (IsDeleted(store, shards, note.subject)) return item;
  if (note.type <= FeedType::kMessageRecalled) {
    item.message = note.kind == AccountKind::kGroup
                       ? MessageInGroup(store, shards, note.subject, note.stamp.version.value())
                       : MessageInInbox(store, shards, note.subject, note.stamp);
    if (item.message && item.message->is_edit && item.message->recalled) item.message.reset();
    if (item.message && note.kind == AccountKind::kUser) item.message->to = note.subject;
  } else if (note.type <= FeedType::kAccountDeleted) {
    item.account = FindAccount(store, shards, note.subject);
  } else if (const std::string key = record_keys->Find(store, shards, note); !key.empty()) {
    item.change.table = TableOfRecordKey(key);
    item.change.key = KeyOfRecordKey(key);
    item.change.version = note.stamp;
    const std::optional<Row> row = ReadRow(store, key);
    if (row && !row->deleted && row->stamp == note.stamp) {
      item.change.value = DecodeRecord(row->value).value_or(Record()).value;
    }
  }
  return item;
}

class FeedReader {
 public:
  FeedReader(const StoreView& store, const SyncContext& context, const SyncLimits& limits)
      : store_(store), context_(context), limits_(limits), failovers_(LoadTakeovers(store)) {
    for (ShardId shard(0); shard.value() < context.shards; ++shard) {
      for (const auto& [stream, applied] : AppliedPositions(store, shard)) {
        ends_.push_back({stream, std::min(applied, failovers_.CutOf(stream))});
      }
    }
  }

  Status StartAt(std::string_view cursor) {
    if (cursor.empty() || cursor == kFeedFromNow) {
      for (const auto& [stream, end] : ends_) {
        read_[stream].through = cursor.empty() ? ExpiredOf(store_, stream).through : end;
      }
      return {};
    }
    ASSIGN_OR_RETURN(const std::string opened, OpenCursor(context_.key, kFeedPurpose, cursor));
    std::string_view bytes = opened;
    turn_ = TakeVarint(&bytes);
    for (uint64_t stream = 0; !bytes.empty();) {
      stream += TakeVarint(&bytes);
      read_[StreamId::FromValue(stream)] = {Seq(TakeVarint(&bytes)), TakeVarint(&bytes)};
    }
    return {};
  }

  // The streams take turns, also from page to page, until none of them can advance.
  FeedItems Read(bool lists_recipients) {
    lists_recipients_ = lists_recipients;
    for (size_t idle = 0; idle < ends_.size() && !IsFull();) {
      turn_ = (turn_ + 1) % ends_.size();
      const Progress before = read_[ends_[turn_].stream];
      Advance(ends_[turn_].stream, ends_[turn_].seq);
      idle = read_[ends_[turn_].stream] == before ? idle + 1 : 0;
    }
    std::string position;
    AppendVarint(turn_, &position);
    uint64_t previous = 0;
    for (const auto& [stream, progress] : read_) {
      AppendVarint(stream.value() - std::exchange(previous, stream.value()), &position);
      AppendVarint(progress.through.value(), &position);
      AppendVarint(progress.notes, &position);
    }
    const bool more = IsFull();
    return {std::move(items_), SealCursor(context_.key, kFeedPurpose, position), more};
  }

 private:
  struct Progress {
    Seq through;         // All entries up to this one have been read,
    uint64_t notes = 0;  // and this many events of the next.
    bool operator==(const Progress&) const = default;
  };

  bool IsFull() const {
    return items_.size() >= limits_.items_max ||
           bytes_ + record_keys_.bytes_read() >= limits_.bytes_max;
  }

  void Advance(StreamId stream, Seq end) {
    Progress& at = read_[stream];
    if (at.through >= end) return;
    if (const Expired expired = ExpiredOf(store_, stream); expired.through > at.through) {
      FeedChange& gap = items_.emplace_back().change;
      gap.id = fmt::format("{:016x}{:016x}", stream.value(), expired.through.value());
      gap.at_ms = expired.at_ms;
      gap.stream = stream;
      gap.first = at.through + 1;
      gap.last = expired.through;
      at = {expired.through};
      return;
    }
    bool has_all = true;
    store_.Scan(FeedKey(stream, at.through + 1), FeedKey(stream, end + 1),
                [&](std::string_view key, std::string_view value) {
                  at.through = SeqOfFeedKey(key) - 1;
                  has_all = TakeRow(DecodeFeedRow(value).value_or(FeedRow()), &at);
                  return has_all;
                });
    if (has_all) at = {end};
  }

  // Returns whether it has taken the whole row.
  bool TakeRow(const FeedRow& row, Progress* at) {
    for (const auto& [stream, seq] : row.after) {
      if (HOMEPORT_PLANTED("feed-ignores-moves")) break;
      if (read_[stream].through < std::min(seq, failovers_.CutOf(stream))) return false;
    }
    for (; at->notes < row.notes.size(); ++at->notes) {
      if (IsFull()) return false;
      FeedItem& item = items_.emplace_back(
          ItemOf(store_, context_.shards, row.notes[at->notes], row.at_ms, &record_keys_));
      if (item.message) bytes_ += item.message->body.size();
      if (item.change.value) bytes_ += item.change.value->size();
      if (item.account) bytes_ += kProfileBytesMax;
      if (lists_recipients_ && item.message && item.message->group != Uin() &&
          item.change.type == FeedType::kMessageCreated) {
        size_t examined = 0;
        item.change.recipients =
            Visibility(&store_, context_.shards)
                .RecipientsOf(item.message->group, item.message->group_seq, &examined);
        bytes_ += examined * kMemberRowsBytes;
      }
    }
    *at = {at->through + 1};
    return true;
  }

  const StoreView& store_;
  const SyncContext& context_;
  const SyncLimits limits_;
  const Takeovers failovers_;
  std::vector<Position> ends_;
  std::map<StreamId, Progress> read_;
  size_t turn_ = 0;
  bool lists_recipients_ = false;
  RecordKeys record_keys_;
  std::vector<FeedItem> items_;
  size_t bytes_ = 0;
};

}  // namespace

Result<FeedItems> ReadFeed(const StoreView& store, const SyncContext& context,
                           std::string_view cursor, const SyncLimits& limits,
                           bool lists_recipients) {
  FeedReader reader(store, context, limits);
  RETURN_IF_ERROR(reader.StartAt(cursor));
  return reader.Read(lists_recipients);
}

void ExpireFeed(const StoreView& store, StreamId stream, int64_t before_ms, size_t rows_max,
                WriteBatch* batch) {
  const auto read_time = [](auto row, int64_t* at_ms) {
    *at_ms = row.getAtMs();
    return Status();
  };
  Expired expired = ExpiredOf(store, stream);
  size_t rows = 0;
  store.Scan(FeedKey(stream, expired.through + 1), FeedKey(stream, kNoCut),
             [&](std::string_view key, std::string_view value) {
               const int64_t at_ms =
                   DecodeValue<wire::FeedRow, int64_t>(value, read_time).value_or(0);
               if (at_ms >= before_ms) return false;
               batch->Delete(key);
               expired = {SeqOfFeedKey(key), at_ms};
               return ++rows < rows_max;
             });
  if (rows == 0) return;
  batch->Put(FeedKey(stream, Seq(0)), EncodeNumber(expired.through.value()) +
                                          EncodeNumber(static_cast<uint64_t>(expired.at_ms)));
}

}  // namespace homeport::core
