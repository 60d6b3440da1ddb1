#include "core/store/buffered_store.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <random>
#include <vector>

#include "core/store/memory_store.h"

namespace homeport::core {
namespace {

using Rows = std::vector<std::pair<std::string, std::string>>;

WriteBatch Put(std::string key, std::string value) {
  WriteBatch batch;
  batch.Put(std::move(key), std::move(value));
  return batch;
}
WriteBatch Delete(std::string key) {
  WriteBatch batch;
  batch.Delete(std::move(key));
  return batch;
}
Rows All(const StoreView& store, std::string_view first = "", std::string_view end = "") {
  Rows rows;
  store.Scan(first, end, [&](std::string_view key, std::string_view value) {
    rows.emplace_back(key, value);
    return true;
  });
  return rows;
}

// Counts what comes, and refuses it when full.
class Disk : public MemoryStore {
 public:
  Status Write(const WriteBatch& batch) override {
    if (full) return Status::Io("no space left on device");
    ops += batch.size();
    return MemoryStore::Write(batch);
  }
  std::optional<std::string> Get(std::string_view key) const override {
    ++gets;
    return MemoryStore::Get(key);
  }
  void Scan(std::string_view first, std::string_view end,
            const ScanCache::Visit& visit) const override {
    ++scans;
    MemoryStore::Scan(first, end, [&](std::string_view key, std::string_view value) {
      ++rows_scanned;
      return visit(key, value);
    });
  }
  bool full = false;
  size_t ops = 0;
  mutable size_t gets = 0;
  mutable size_t scans = 0;
  mutable size_t rows_scanned = 0;
};

TEST(BufferedStoreTest, WritesManyBatchesAsOne) {
  Disk disk;
  BufferedStore store(&disk);
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(store.Write(Put("counter", std::to_string(i))).ok());
  EXPECT_EQ(store.Get("counter"), "9");
  EXPECT_EQ(disk.written(), 0u);
  ASSERT_TRUE(store.Drain().ok());
  EXPECT_EQ(disk.written(), 1u);
  EXPECT_EQ(disk.ops, 1u) << "only the last value";
  EXPECT_EQ(disk.Get("counter"), "9");
  EXPECT_EQ(store.Get("counter"), "9");
}

TEST(BufferedStoreTest, WhatIsPutOnceLeavesNoTraceWhenItIsDeletedInTime) {
  Disk disk;
  BufferedStoreOptions options;
  options.is_put_once = [](std::string_view key) { return key.starts_with("once"); };
  BufferedStore store(&disk, options);
  ASSERT_TRUE(store.Write(Put("once 1", "")).ok());
  ASSERT_TRUE(store.Drain().ok());
  ASSERT_TRUE(store.Write(Put("once 2", "")).ok());
  ASSERT_TRUE(store.Write(Put("often", "")).ok());
  for (const char* key : {"once 1", "once 2", "often"}) ASSERT_TRUE(store.Write(Delete(key)).ok());
  EXPECT_TRUE(All(store).empty());
  disk.ops = 0;
  ASSERT_TRUE(store.Drain().ok());
  EXPECT_EQ(disk.ops, 2u) << "the deletes of what the disk has, and of what it may have";
  EXPECT_TRUE(All(disk).empty());
}

TEST(BufferedStoreTest, AFullDiskRefusesBatchesAndForgetsNone) {
  Disk disk;
  BufferedStoreOptions options;
  options.bytes_max = 1000;
  BufferedStore store(&disk, options);
  disk.full = true;
  std::string last;
  for (int i = 0; store.Write(Put(std::to_string(i), "x")).ok(); ++i) {
    last = std::to_string(i);
    ASSERT_LT(i, 100) << "it takes as much as it likes";
  }
  const Rows accepted = All(store);
  EXPECT_EQ(accepted.size(), std::stoul(last) + 1);
  EXPECT_FALSE(store.Drain().ok());
  EXPECT_FALSE(store.Flush().ok());
  EXPECT_EQ(All(store), accepted);
  disk.full = false;
  ASSERT_TRUE(store.Write(Put("z", "x")).ok());
  ASSERT_TRUE(store.Drain().ok());
  EXPECT_EQ(All(disk).size(), accepted.size() + 1);
}

TEST(BufferedStoreTest, RemembersWhatWasReadAndThatItChanged) {
  Disk disk;
  ASSERT_TRUE(disk.Write(Put("old", "1")).ok());
  BufferedStoreOptions options;
  options.rows_read_max = 2;
  BufferedStore store(&disk, options);
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(store.Get("old"), std::to_string(round + 1));
    EXPECT_EQ(store.Get("never"), std::nullopt);
    for (int i = 0; i < 5; ++i) EXPECT_EQ(store.Get(std::to_string(i)), std::nullopt);
    ASSERT_TRUE(store.Write(Put("old", std::to_string(round + 2))).ok());
    ASSERT_TRUE(store.Drain().ok());
  }
}

BufferedStoreOptions RunsOfTwoBytes() {
  BufferedStoreOptions options;
  options.is_read_again = [](std::string_view) { return false; };
  options.run_of = [](std::string_view key) { return key.substr(0, 2); };
  return options;
}

TEST(BufferedStoreTest, DoesNotLookBeyondTheEndOfABusyRun) {
  Disk disk;
  BufferedStore store(&disk, RunsOfTwoBytes());
  for (int i = 1000; i < 2000; ++i) {
    ASSERT_EQ(store.Get("id" + std::to_string(i)), std::nullopt);
    ASSERT_TRUE(store.Write(Put("id" + std::to_string(i), "x")).ok());
  }
  EXPECT_EQ(disk.gets, RunEnds::kAsksBeforeSeek + 1u);
}

// Ends are found on the disk or in the buffer, raised, deleted, and forgotten for other runs'.
TEST(BufferedStoreTest, FindsEveryKeyOfARunInWhateverOrderItCame) {
  size_t spared = 0;
  for (uint32_t seed = 1; seed <= 50; ++seed) {
    std::mt19937 random(seed);
    const auto key_near = [&](size_t step) {
      const char run = static_cast<char>('a' + random() % (random() % 20 == 0 ? 9 : 2));
      return std::string("r") + run + std::to_string(1000 + step / 8 + random() % 10);
    };
    Disk disk;
    MemoryStore twin;
    const WriteBatch before = Put(key_near(400), "of an earlier process");
    ASSERT_TRUE(disk.Write(before).ok() && twin.Write(before).ok());
    BufferedStoreOptions options = RunsOfTwoBytes();
    options.bytes_max = 100 * seed;
    options.rows_read_max = 2 + seed % 5;
    BufferedStore store(&disk, options);
    for (size_t step = 0; step < 1000; ++step) {
      const WriteBatch batch = random() % 2 ? Delete(key_near(step)) : Put(key_near(step), "x");
      ASSERT_TRUE(store.Write(batch).ok() && twin.Write(batch).ok());
      if (seed % 2 == 0) {
        ASSERT_TRUE(store.Drain().ok());
      }
      const std::string key = key_near(step);
      const size_t gets = disk.gets;
      ASSERT_EQ(store.Get(key), twin.Get(key)) << key << ", seed " << seed;
      spared += seed % 2 == 0 && disk.gets == gets;
    }
  }
  EXPECT_GT(spared, 100u);
}

BufferedStoreOptions ScansOfOneByte() {
  BufferedStoreOptions options;
  options.scanned_again_of = [](std::string_view key) { return key.substr(0, 1); };
  return options;
}

TEST(BufferedStoreTest, AShortRangeIsScannedOnceUntilTheStoreBelowChanges) {
  Disk disk;
  for (const char* key : {"a1", "a2", "a8"}) ASSERT_TRUE(disk.Write(Put(key, "old")).ok());
  BufferedStore store(&disk, ScansOfOneByte());
  store.Scan("a2", "a9", [](auto, auto) { return false; });
  ASSERT_TRUE(store.Write(Put("a3", "new")).ok());
  EXPECT_EQ(All(store, "a2", "a8"), (Rows{{"a2", "old"}, {"a3", "new"}}));
  const Rows last = {{"a3", "new"}, {"a8", "old"}};
  EXPECT_EQ(All(store, "a3", "a9"), last);
  EXPECT_EQ(disk.scans, 1u);
  EXPECT_EQ(All(store, "a1", "a9").size(), 4u);
  EXPECT_EQ(disk.scans, 2u) << "it begins before what is known";
  ASSERT_TRUE(store.Drain().ok());
  EXPECT_EQ(All(store, "a3", "a9"), last);
}

TEST(BufferedStoreTest, ALongRangeIsNotReadFarBeyondWhatIsWanted) {
  Disk disk;
  for (int i = 100; i < 200; ++i) ASSERT_TRUE(disk.Write(Put("a" + std::to_string(i), "")).ok());
  BufferedStore store(&disk, ScansOfOneByte());
  store.Scan("a", "b", [](auto, auto) { return false; });
  EXPECT_EQ(disk.rows_scanned, ScanCache::kRowsMax + 1);
  EXPECT_EQ(All(store, "a", "b").size(), 100u);
}

TEST(BufferedStoreTest, WhoVisitsAKeptRangeMayScanAnother) {
  Disk disk;
  for (const char* key : {"a1", "a2", "a3"}) ASSERT_TRUE(disk.Write(Put(key, key)).ok());
  BufferedStore store(&disk, ScansOfOneByte());
  ASSERT_EQ(All(store, "a2", "b").size(), 2u);
  std::string seen;
  store.Scan("a2", "b", [&](std::string_view, std::string_view value) {
    seen += All(store, "a1", "a2").at(0).second;
    seen += value;
    return true;
  });
  EXPECT_EQ(seen, "a1a2a1a3");
}

// The dumb twin: a plain map. Keys as a region's, so that scans stay within one owner, or do not.
class Twin {
 public:
  explicit Twin(uint32_t seed) : random_(seed) {}

  std::string AnyKey() {
    std::string key(10, 'k');
    key[2] = static_cast<char>('a' + random_() % 3);  // its table
    if (random_() % 8 == 0) return key.substr(0, 1 + random_() % 5);
    key.push_back(static_cast<char>('a' + random_() % 4));  // its owner
    if (random_() % 8 == 0) return key;
    key.push_back(static_cast<char>('a' + random_() % 8));
    return key;
  }
  WriteBatch AnyBatch() {
    WriteBatch batch;
    for (unsigned i = random_() % 6; i > 0; --i) {
      const std::string key = AnyKey();
      if (random_() % 3 == 0) {
        batch.Delete(key);
      } else {
        batch.Put(key, std::to_string(random_()));
      }
    }
    return batch;
  }
  void Write(const WriteBatch& batch) {
    for (const WriteBatch::Op op : batch) {
      if (op.value) {
        rows_[std::string(op.key)] = *op.value;
      } else {
        rows_.erase(std::string(op.key));
      }
    }
    states_.emplace_back(rows_.begin(), rows_.end());
  }
  void Compare(const StoreView& store) {
    const std::string key = AnyKey();
    const auto known = rows_.find(key);
    const auto read = store.Get(key);
    ASSERT_EQ(read.has_value(), known != rows_.end()) << key;
    if (read) {
      ASSERT_EQ(*read, known->second);
    }
    const std::string first = random_() % 8 == 0 ? "" : AnyKey();
    const std::string end = random_() % 2 == 0 ? PrefixEnd(first) : AnyKey();
    Rows expected;
    for (const auto& row : rows_) {
      if (row.first >= first && (end.empty() || row.first < end)) expected.push_back(row);
    }
    ASSERT_EQ(All(store, first, end), expected) << first << " to " << end;
    const auto last = store.Last(first, end);
    ASSERT_EQ(last.has_value(), !expected.empty()) << first << " to " << end;
    if (last) {
      ASSERT_EQ(*last, expected.back());
    }
  }
  // What a crash may leave: all up to some batch.
  bool WasOnce(const Rows& rows) const {
    return rows.empty() || std::find(states_.begin(), states_.end(), rows) != states_.end();
  }

 private:
  std::mt19937 random_;
  std::map<std::string, std::string> rows_;
  std::vector<Rows> states_;
};

class BufferedStoreRandomTest : public testing::TestWithParam<bool> {};

TEST_P(BufferedStoreRandomTest, LooksAsAMapAndACrashLeavesAPrefix) {
  for (uint32_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Twin twin(seed);
    Disk disk;
    std::optional<BackgroundJob> background;
    BufferedStoreOptions options;
    options.bytes_max = 100 * seed;
    options.rows_read_max = 10;
    options.is_read_again = [](std::string_view key) { return !key.ends_with('b'); };
    options.is_mostly_absent = [](std::string_view key) { return key.ends_with('a'); };
    options.scanned_again_of = [](std::string_view key) { return key.substr(0, 11); };
    options.scanned_bytes_max = 1000 * seed;
    if (GetParam()) options.background = &background.emplace();
    {
      BufferedStore store(&disk, options);
      for (int round = 0; round < 200; ++round) {
        const WriteBatch batch = twin.AnyBatch();
        ASSERT_TRUE(store.Write(batch).ok());
        twin.Write(batch);
        // A memory store is not read while another thread writes it.
        if (GetParam()) {
          ASSERT_TRUE(store.Drain().ok());
        }
        for (int look = 0; look < 5; ++look) ASSERT_NO_FATAL_FAILURE(twin.Compare(store));
      }
    }
    EXPECT_TRUE(twin.WasOnce(All(disk)));
  }
}
INSTANTIATE_TEST_SUITE_P(All, BufferedStoreRandomTest, testing::Bool(), [](const auto& test) {
  return test.param ? "InTheBackground" : "AtOnce";
});

}  // namespace
}  // namespace homeport::core
