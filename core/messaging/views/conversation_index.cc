#include "core/messaging/views/conversation_index.h"

#include <algorithm>
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/user_rows.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/sync.h"

namespace homeport::core {
namespace {

constexpr size_t kBlockBytesMax = 8 << 20;
constexpr size_t kCountBytes = 8;
constexpr size_t kItemBytes = kStampBytes + 1;
constexpr size_t kChunkNameBytes = 8 + kStampBytes;
// A page reads whole chunks, so they are short.
constexpr size_t kChunkItemsMax = 128;

std::string Inverted(std::string bytes) {
  for (char& byte : bytes) byte = static_cast<char>(~byte);
  return bytes;
}

std::string IndexPrefix(uint16_t shards, Uin user) {
  return OwnerPrefix(ShardOf(user, shards), Table::kConversationIndex, user);
}
std::string HeadKey(const std::string& prefix, Uin with) {
  return prefix + 'h' + EncodeNumber(with.value());
}
std::string ChunksOf(const std::string& prefix, Uin with) {
  return prefix + 'c' + EncodeNumber(with.value());
}
std::string OrderKey(const std::string& prefix, const Stamp& last) {
  return prefix + 'o' + Inverted(EncodeStamp(last));
}

Stamp FloorOf(const StoreView& store, uint16_t shards, Uin user) {
  return ReadCounters(store, ShardOf(user, shards), user).counters.floor;
}

Stamp IndexedThrough(const StoreView& store, const std::string& prefix, const Stamp& floor) {
  const auto state = store.Get(prefix + 's');
  return state ? std::max(floor, StampIn(*state)) : floor;
}

}  // namespace

ConversationIndex::ConversationIndex(const StoreView* store, uint16_t shards, Uin user)
    : store_(*store),
      shards_(shards),
      user_(user),
      prefix_(IndexPrefix(shards, user)),
      floor_(FloorOf(store_, shards, user)),
      scanned_through_(IndexedThrough(store_, prefix_, floor_)) {
  const ShardId shard = ShardOf(user, shards);
  size_t bytes = 0;
  store_.Scan(InboxKey(shard, user, scanned_through_) + '\0', InboxEndKey(shard, user),
              [&](std::string_view key, std::string_view value) {
                is_complete_ = scanned_ < kBlockItems && bytes < kBlockBytesMax;
                const Stamp position = PlaceOfInboxKey(key).stamp;
                if (!is_complete_ || !Take(position, value)) return false;
                has_gap_ |= position.version != scanned_through_.version + 1;
                scanned_through_ = position;
                bytes += value.size();
                ++scanned_;
                return true;
              });
}

bool ConversationIndex::Take(const Stamp& position, std::string_view value) {
  SyncMessage message;
  const Status read = ReadItem(store_, shards_, value, &message);
  if (read.code() == Code::kUnavailable &&
      !IsBeyondCut(store_, shards_, message.group, message.group_seq)) {
    awaited_group_ = message.group;
    return false;
  }
  if (!read.ok() || message.is_recall || message.is_edit || message.expired) return true;
  const bool is_received = message.sender != user_ && message.event.kind == GroupEventKind::kNone;
  unindexed_[message.with()].push_back({position, is_received});
  return true;
}

void ConversationIndex::VisitConversations(
    const Stamp& before, const std::function<bool(Uin with, const Stamp& last)>& visit) const {
  std::map<Stamp, Uin, std::greater<>> newest;
  for (const auto& [with, items] : unindexed_) newest[items.back().position] = with;
  for (const auto& [last, with] : newest) {
    if (last < before && !visit(with, last)) return;
  }
  if (before <= floor_) return;
  store_.Scan(OrderKey(prefix_, before) + '\0', OrderKey(prefix_, floor_),
              [&](std::string_view key, std::string_view value) {
                const Uin with(DecodeNumber(value));
                return unindexed_.contains(with) ||
                       visit(with, StampIn(Inverted(std::string(key)), prefix_.size() + 1));
              });
}

std::vector<Stamp> ConversationIndex::ItemsBefore(Uin with, const Stamp& before,
                                                  size_t limit) const {
  std::vector<Stamp> found;
  const auto take = [&](const Stamp& position) {
    if (position <= floor_ || found.size() == limit) return false;
    if (position < before) found.push_back(position);
    return found.size() < limit;
  };
  if (const auto recent = unindexed_.find(with); recent != unindexed_.end()) {
    for (auto item = recent->second.rbegin(); item != recent->second.rend(); ++item) {
      if (!take(item->position)) return found;
    }
  }
  const std::string chunks = ChunksOf(prefix_, with);
  store_.Scan(chunks + Inverted(EncodeStamp(before)), PrefixEnd(chunks),
              [&](std::string_view, std::string_view chunk) {
                for (size_t end = chunk.size(); end > kCountBytes; end -= kItemBytes) {
                  if (!take(StampIn(chunk, end - kItemBytes))) return false;
                }
                return true;
              });
  return found;
}

uint64_t ConversationIndex::ReceivedAfter(Uin with, Stamp after) const {
  after = std::max(after, floor_);
  uint64_t count = 0;
  if (const auto recent = unindexed_.find(with); recent != unindexed_.end()) {
    for (const Item& item : recent->second) count += item.is_received && item.position > after;
  }
  const auto head = store_.Get(HeadKey(prefix_, with));
  if (!head || StampIn(*head) <= after) return count;
  return count + NumberIn(*head, kStampBytes) - ReceivedThrough(with, after);
}

uint64_t ConversationIndex::ReceivedThrough(Uin with, const Stamp& through) const {
  const std::string chunks = ChunksOf(prefix_, with);
  std::optional<uint64_t> count;
  store_.Scan(chunks + Inverted(EncodeStamp(through)), PrefixEnd(chunks),
              [&](std::string_view, std::string_view chunk) {
                count = NumberIn(chunk);
                for (size_t at = kCountBytes; at < chunk.size(); at += kItemBytes) {
                  *count += StampIn(chunk, at) <= through && chunk[at + kStampBytes] != 0;
                }
                return false;
              });
  if (count) return *count;
  const auto oldest = store_.Last(chunks, PrefixEnd(chunks));
  return oldest ? NumberIn(oldest->second) : 0;
}

// Versions continue from home to home, so only a failover can leave a gap that stays.
bool ConversationIndex::MayGetEarlierItems() const {
  if (!has_gap_) return false;
  const Takeovers failovers = LoadTakeovers(store_);
  const std::optional<AccountInfo> account = FindAccount(store_, shards_, user_);
  if (!account || failovers.count() == 0) return true;
  std::vector<Position> needed = account->deps;
  for (const Takeover& failover : failovers.all()) {
    for (const Cut& cut : failover.cuts) needed.push_back({cut.stream, cut.last});
  }
  return FirstMissing(store_, failovers, needed).has_value();
}

bool ConversationIndex::AddBlock(WriteBatch* batch) const {
  if (scanned_ == 0 || MayGetEarlierItems()) return false;
  std::string block;
  for (const auto& [with, items] : unindexed_) {
    uint64_t received = 0;
    if (const auto head = store_.Get(HeadKey(prefix_, with))) {
      batch->Delete(OrderKey(prefix_, StampIn(*head)));
      received = NumberIn(*head, kStampBytes);
    }
    for (size_t first = 0; first < items.size(); first += kChunkItemsMax) {
      std::string chunk = EncodeNumber(received);
      for (size_t i = first; i < std::min(items.size(), first + kChunkItemsMax); ++i) {
        chunk += EncodeStamp(items[i].position) + static_cast<char>(items[i].is_received);
        received += items[i].is_received;
      }
      const std::string key =
          ChunksOf(prefix_, with) + Inverted(EncodeStamp(items[first].position));
      batch->Put(key, chunk);
      block += key.substr(prefix_.size() + 1);
    }
    batch->Put(HeadKey(prefix_, with), EncodeStamp(items.back().position) + EncodeNumber(received));
    batch->Put(OrderKey(prefix_, items.back().position), EncodeNumber(with.value()));
  }
  batch->Put(prefix_ + 'b' + EncodeStamp(scanned_through_), block);
  batch->Put(prefix_ + 's', EncodeStamp(scanned_through_));
  return true;
}

uint64_t ConversationIndex::Backlog(const StoreView& store, uint16_t shards, Uin user) {
  const ShardId shard = ShardOf(user, shards);
  const auto last = store.Last(InboxPrefix(shard, user), InboxEndKey(shard, user));
  if (!last) return 0;
  const Version end = PlaceOfInboxKey(last->first).stamp.version;
  const Stamp indexed =
      IndexedThrough(store, IndexPrefix(shards, user), FloorOf(store, shards, user));
  return end - std::min(end, indexed.version);
}

bool ConversationIndex::DropExpiredBlock(const StoreView& store, uint16_t shards, Uin user,
                                         WriteBatch* batch) {
  const Stamp floor = FloorOf(store, shards, user);
  if (floor == Stamp()) return false;
  const std::string prefix = IndexPrefix(shards, user);
  bool has_dropped = false;
  store.Scan(prefix + 'b', prefix + 'b' + EncodeStamp(floor) + '\0',
             [&](std::string_view key, std::string_view block) {
               const Stamp end = StampIn(key, prefix.size() + 1);
               for (size_t at = 0; at < block.size(); at += kChunkNameBytes) {
                 batch->Delete(prefix + 'c' + std::string(block.substr(at, kChunkNameBytes)));
                 const std::string head_key = HeadKey(prefix, Uin(NumberIn(block, at)));
                 const auto head = store.Get(head_key);
                 if (!head || StampIn(*head) > end) continue;
                 batch->Delete(head_key);
                 batch->Delete(OrderKey(prefix, StampIn(*head)));
               }
               if (IndexedThrough(store, prefix, {}) == end) batch->Delete(prefix + 's');
               batch->Delete(key);
               has_dropped = true;
               return false;
             });
  return has_dropped;
}

}  // namespace homeport::core
