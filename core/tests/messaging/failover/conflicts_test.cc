#include "core/messaging/failover/conflicts.h"

#include <gtest/gtest.h>

#include "core/messaging/model/keys.h"
#include "core/store/memory_store.h"

namespace homeport::core {
namespace {

constexpr uint16_t kShards = 3;
const Stamp kThen{{1, 2}, Version(3)};
const Stamp kSince{{2, 0}, Version(1)};

Conflict Had(std::string value) {
  return {1, 1000, false, std::move(value), kThen};
}

// A record of `owner` of which a dead region had another value.
std::string PutConflict(MemoryStore* store, ShardId shard, Uin owner, const std::string& value) {
  const std::string row = RecordKey(shard, owner, "table", "key");
  WriteBatch batch;
  batch.Put(ConflictKey(shard, owner, row, 1),
            EncodeRow(kSince, false, EncodeConflict(Had(value))));
  EXPECT_TRUE(store->Write(batch).ok());
  return row;
}

// All of them, read page by page.
std::vector<ListedConflict> List(const StoreView& store, size_t* pages) {
  std::vector<ListedConflict> all;
  std::optional<ConflictPlace> next = ConflictPlace();
  for (*pages = 0; next.has_value() && *pages < 100; ++*pages) {
    std::vector<ListedConflict> page = ListConflicts(store, kShards, *next, &next);
    EXPECT_LE(page.size(), kConflictPageMax);
    std::move(page.begin(), page.end(), std::back_inserter(all));
  }
  return all;
}

TEST(ConflictsTest, SurviveTheirEncodings) {
  const Conflict old{1, 1000, true, std::string("\0v", 2), kThen};
  EXPECT_EQ(DecodeConflict(EncodeConflict(old)), old);
  const Taken taken{{4, kThen, kSince}, {{2, kSince, {}}}};
  const Taken decoded = DecodeTaken(EncodeTaken(taken)).value_or(Taken());
  EXPECT_EQ(decoded.last, taken.last);
  EXPECT_EQ(decoded.others, taken.others);
  for (const std::optional<Row>& now : {std::optional<Row>(), {{kSince, false, "now"}}}) {
    const std::string bytes = EncodeListedConflict({Uin(5), "row", old, now});
    const auto listed = DecodeListedConflict(bytes);
    ASSERT_TRUE(listed.has_value());
    EXPECT_EQ(listed->old, old);
    EXPECT_EQ(listed->now.has_value(), now.has_value());
    EXPECT_EQ(EncodeListedConflict(*listed), bytes);
  }
  EXPECT_FALSE(DecodeListedConflict("").has_value());
}

TEST(ConflictsTest, AreListedWithBothValues) {
  MemoryStore store;
  const std::string row = PutConflict(&store, ShardId(1), Uin(5), "old");
  WriteBatch batch;
  batch.Put(row, EncodeRow(kSince, false, "new"));
  ASSERT_TRUE(store.Write(batch).ok());
  size_t pages = 0;
  const std::vector<ListedConflict> listed = List(store, &pages);
  ASSERT_EQ(listed.size(), 1u);
  EXPECT_EQ(listed[0].owner, Uin(5));
  EXPECT_EQ(listed[0].row, row);
  EXPECT_EQ(listed[0].old.value, "old");
  ASSERT_TRUE(listed[0].now.has_value());
  EXPECT_EQ(listed[0].now->value, "new");
}

TEST(ConflictsTest, ADecidedOneIsNotListed) {
  MemoryStore store;
  const std::string row = PutConflict(&store, ShardId(0), Uin(5), "old");
  WriteBatch batch;
  batch.Put(ConflictKey(ShardId(0), Uin(5), row, 1), EncodeRow(kSince, true, ""));
  ASSERT_TRUE(store.Write(batch).ok());
  size_t pages = 0;
  EXPECT_TRUE(List(store, &pages).empty());
}

TEST(ConflictsTest, PagesAddUpToAllOfThemOnce) {
  MemoryStore store;
  const std::string large(kConflictPageBytesMax / 3, 'x');
  std::vector<std::string> rows;
  for (const ShardId shard : {ShardId(0), ShardId(2)}) {
    for (uint64_t i = 0; i < kConflictPageMax + 20; ++i) {
      rows.push_back(PutConflict(&store, shard, Uin(1000 + i), i < 7 ? large : "old"));
    }
  }
  size_t pages = 0;
  const std::vector<ListedConflict> listed = List(store, &pages);
  ASSERT_EQ(listed.size(), rows.size());
  for (size_t i = 0; i < rows.size(); ++i) EXPECT_EQ(listed[i].row, rows[i]);
  EXPECT_GE(pages, 6u);  // 14 large values, at most 3 on a page
}

TEST(ConflictsTest, ANumberIsOfTheRowAndTheTakeover) {
  const ListedConflict one{Uin(5), "row", Had("old"), std::nullopt};
  ListedConflict other = one;
  other.now = Row{kSince, false, "changed since"};
  EXPECT_EQ(ConflictNumber(one), ConflictNumber(other));
  other.row = "another";
  EXPECT_NE(ConflictNumber(one), ConflictNumber(other));
  other = one;
  other.old.takeover = 2;
  EXPECT_NE(ConflictNumber(one), ConflictNumber(other));
}

}  // namespace
}  // namespace homeport::core
