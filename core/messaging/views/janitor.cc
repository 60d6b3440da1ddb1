#include "core/messaging/views/janitor.h"

#include <algorithm>
#include "core/messaging/entries/entry.h"
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/query/member_history.h"
#include "core/messaging/views/conversations.h"
#include "core/messaging/views/feed.h"

namespace homeport::core {
namespace {

constexpr std::array kSweptTables = {Table::kMember, Table::kCounters, Table::kParked,
                                     Table::kKept};
constexpr Duration kStepEvery = std::chrono::milliseconds(100);
constexpr Duration kRoundPause = std::chrono::seconds(30);
constexpr size_t kRowsPerStep = 512;
constexpr size_t kInboxesPerStep = 64;
constexpr size_t kFeedRowsPerStep = 2048;
constexpr size_t kHurriedMax = 10'000;

}  // namespace

Janitor::Janitor(Store* store, uint16_t shards, MessagingOptions options)
    : store_(*store), shards_(shards), options_(std::move(options)) {}

void Janitor::Hurry(Uin user) {
  if (hurried_.size() < kHurriedMax) hurried_.insert(user);
}

Instant Janitor::NextDeadline() const {
  return hurried_.empty() ? std::min(sweep_at_, expire_at_) : Instant();
}

std::vector<Uin> Janitor::Step(Instant now, WallMs wall) {
  std::vector<Uin> indexed;
  if (!hurried_.empty()) {
    const auto next = hurried_.upper_bound(last_hurried_);
    last_hurried_ = next != hurried_.end() ? *next : *hurried_.begin();
    const ConversationIndex index(&store_, shards_, last_hurried_);
    WriteBatch batch;
    const bool has_written = index.AddBlock(&batch) && store_.Write(batch).ok();
    if (index.is_complete()) indexed.push_back(last_hurried_);
    if (index.is_complete() || !has_written) hurried_.erase(last_hurried_);
  }
  if (now >= sweep_at_) Sweep(now, wall);
  if (now >= expire_at_) {
    expire_at_ = now + kStepEvery;
    WriteBatch batch;
    for (const Position& applied : AppliedPositions(store_, feed_shard_)) {
      ExpireFeed(store_, applied.stream, (wall - options_.feed_retention).count(), kFeedRowsPerStep,
                 &batch);
    }
    if (batch.empty() || store_.Write(batch).ok()) {
      feed_shard_ = ShardId((feed_shard_.value() + 1) % shards_);
    }
  }
  return indexed;
}

bool Janitor::IndexBlock(Uin user) {
  WriteBatch batch;
  return ConversationIndex(&store_, shards_, user).AddBlock(&batch) && store_.Write(batch).ok();
}

void Janitor::Sweep(Instant now, WallMs wall) {
  sweep_at_ = now + kStepEvery;
  const Table table = kSweptTables.at(table_);
  const size_t rows_max = table == Table::kCounters ? kInboxesPerStep : kRowsPerStep;
  const std::string prefix = TablePrefix(shard_, table);
  std::vector<std::pair<std::string, Row>> rows;
  store_.Scan(std::max(prefix, from_), PrefixEnd(prefix),
              [&](std::string_view key, std::string_view value) {
                rows.emplace_back(key, DecodeRow(value).value_or(Row()));
                return rows.size() < rows_max;
              });

  WriteBatch batch;
  // A parked or kept row is put by the region that deletes it, or by one that it has succeeded.
  const bool has_all_puts = !rows.empty() && HasAllOfFailedRegions();
  for (const auto& [key, row] : rows) {
    if (table == Table::kMember) {
      SweepMember(key, row, wall, &batch);
    } else if (table != Table::kCounters) {
      if (row.deleted && has_all_puts) batch.Delete(key);
    } else if (!SweepInbox(OwnerOfKey(key))) {
      from_ = key;
      return;
    }
  }
  const bool is_awaited = !CheckHasMemberships(store_).ok();
  const bool ends_table = rows.size() < rows_max && shard_.value() + 1 == shards_;
  if (is_awaited && ends_table) batch.Put(UpkeepKey(UpkeepRow::kHasMemberships), "");
  if (!batch.empty() && !store_.Write(batch).ok()) return;

  if (is_awaited || rows.empty()) sweep_at_ = now;
  from_ = rows.size() == rows_max ? rows.back().first + '\0' : "";
  if (from_.empty()) shard_ = ends_table ? ShardId(0) : shard_ + 1;
  if (ends_table) table_ = (table_ + 1) % kSweptTables.size();
  if (ends_table && table_ == 0) sweep_at_ = now + kRoundPause;
}

// A user who receives faster than this indexes must not hold up the sweep for good.
bool Janitor::SweepInbox(Uin user) {
  WriteBatch batch;
  if (ConversationIndex::DropExpiredBlock(store_, shards_, user, &batch))
    return !store_.Write(batch).ok();
  const uint64_t backlog = ConversationIndex::Backlog(store_, shards_, user);
  const bool has_shrunk = backlog < std::exchange(backlog_, backlog);
  if (has_shrunk && backlog >= ConversationIndex::kBlockItems / 2 && IndexBlock(user)) return false;
  backlog_ = UINT64_MAX;
  return true;
}

void Janitor::SweepMember(std::string_view key, const Row& row, WallMs wall,
                          WriteBatch* batch) const {
  const std::string membership = MembershipKeyOf(key, shards_);
  const bool is_indexed = store_.Get(membership).has_value();
  if (!row.deleted) {
    if (!is_indexed) batch->Put(membership, "");
    return;
  }
  if (is_indexed) batch->Delete(membership);
  // With `keep_history`, a former member's history decides for ever which edits it may read.
  if (row.value.size() != sizeof(uint64_t) || options_.keeps_history) return;

  // The tombstone keeps the group's messages for the former member's devices. It also outranks the
  // rows that a former home, or a failed region's tail, may still bring.
  const auto left_ms = static_cast<int64_t>(DecodeNumber(row.value));
  if (left_ms > (wall - options_.group_retention - 2 * options_.RetryWindow()).count()) return;
  if (store_.Get(OutrunKey(shard_, OwnerOfKey(key)))) return;
  if (left_ms <= NeededByTailsUntil(store_, options_, shard_, LoadTakeovers(store_).count()))
    return;
  const std::string history = MemberHistoryKey(shard_, OwnerOfKey(key), UserOfMemberKey(key));
  if (ReadLive(store_, history)) return;  // An older version wrote the tombstone, which must stay.
  batch->Delete(key);
  batch->Delete(history);
}

bool Janitor::HasAllOfFailedRegions() const {
  const Takeovers failovers = LoadTakeovers(store_);
  return std::ranges::all_of(failovers.all(), [&](const Takeover& failover) {
    return std::ranges::all_of(failover.cuts, [&](const Cut& cut) {
      return cut.stream.shard() != shard_ || AppliedSeq(store_, cut.stream) >= cut.last;
    });
  });
}

}  // namespace homeport::core
