#include "core/os/rocks_store.h"

#include <endian.h>
#include <fmt/format.h>
#include <rocksdb/cache.h>
#include <rocksdb/comparator.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <compare>
#include <cstdarg>
#include <cstdio>
#include <cstring>
#include <functional>
#include <vector>

#include "core/io/log.h"
#include "core/os/wal_tail.h"
#include "core/store/store_layer.h"

namespace homeport::core {
namespace {

// A message looks for three absent rows in about ten files, and each false positive reads a block.
constexpr double kBloomBitsPerKey = 14;
// Most rows that are looked up before they are put are new: a filter spares the search for them.
constexpr double kMemtableBloomShare = 0.05;
// Shard and table. Rows come sorted, so each is looked for from where the last of them was put.
constexpr size_t kInsertHintBytes = 3;
constexpr int kMemtablesMax = 3;
constexpr int kBackgroundJobsMax = 2;
// Each flush has rows of all users, so all of level 1 is written again for any number of them. More
// would cost lookups, which ask the filter of each.
constexpr int kFlushesPerCompaction = 8;
// Small files of level 0 are merged from so many files on, into one of at most so many bytes: a
// fraction of a second, for which the next flush may have to wait.
constexpr size_t kMergeFromFiles = 4;
constexpr uint64_t kMergedBytesMax = 32 << 20;

rocksdb::Slice Slice(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}
std::string_view View(const rocksdb::Slice& slice) {
  return {slice.data(), slice.size()};
}

// RocksDB's own order, under its name, eight bytes at a time: keys are a few big-endian numbers,
// too short for a call of memcmp to pay, and each row that is written is compared dozens of times.
class KeyOrder final : public rocksdb::Comparator {
 public:
  int Compare(const rocksdb::Slice& a, const rocksdb::Slice& b) const override {
    const size_t common = std::min(a.size(), b.size());
    if (common < kWordBytes) return a.compare(b);
    for (size_t next = 0; next < common; next += kWordBytes) {
      const size_t at = std::min(next, common - kWordBytes);  // the last two words may overlap
      const std::strong_ordering order = WordAt(a, at) <=> WordAt(b, at);
      if (order != 0) return order < 0 ? -1 : 1;
    }
    return (a.size() > common) - (b.size() > common);
  }
  const char* Name() const override { return bytewise_->Name(); }
  void FindShortestSeparator(std::string* start, const rocksdb::Slice& limit) const override {
    bytewise_->FindShortestSeparator(start, limit);
  }
  void FindShortSuccessor(std::string* key) const override { bytewise_->FindShortSuccessor(key); }
  bool CanKeysWithDifferentByteContentsBeEqual() const override { return false; }

 private:
  static constexpr size_t kWordBytes = sizeof(uint64_t);
  static uint64_t WordAt(const rocksdb::Slice& key, size_t at) {
    uint64_t word = 0;
    std::memcpy(&word, key.data() + at, sizeof word);
    return be64toh(word);
  }
  const rocksdb::Comparator* const bytewise_ = rocksdb::BytewiseComparator();
};

// The database's warnings, as lines of our own log. RocksDB's own log file would lie on the store's
// disk: when that is full, a second line that cannot be written ends the process, by an assertion
// of RocksDB.
class WarningLog final : public rocksdb::Logger {
 public:
  explicit WarningLog(std::string dir)
      : rocksdb::Logger(rocksdb::InfoLogLevel::WARN_LEVEL), dir_(std::move(dir)) {}
  using rocksdb::Logger::Logv;
  void Logv(const char* format, std::va_list arguments) override {
    char text[512];
    std::vsnprintf(text, sizeof text, format, arguments);
    std::string_view line = text;
    while (line.ends_with('\n')) line.remove_suffix(1);
    LogWarn("store_says", {{"dir", dir_}, {"what", std::string(line)}});
  }

 private:
  const std::string dir_;
};

rocksdb::Options DatabaseOptions(const std::string& dir, const RocksOptions& with) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(with.block_cache_bytes);
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kBloomBitsPerKey));
  table.format_version = 5;

  static const KeyOrder* const order = new KeyOrder;  // RocksDB's threads outlive main
  rocksdb::Options options;
  options.comparator = order;
  options.create_if_missing = true;
  options.paranoid_checks = true;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  // zstd only from the level on where rows stay for long, beyond the first 3 GB: above it they are
  // soon written again, and it was a third of what that costs.
  options.compression_per_level = {rocksdb::kLZ4Compression, rocksdb::kLZ4Compression,
                                   rocksdb::kLZ4Compression, rocksdb::kZSTD};
  options.write_buffer_size = with.memtable_bytes;
  options.memtable_prefix_bloom_size_ratio = kMemtableBloomShare;
  options.memtable_whole_key_filtering = true;
  options.allow_concurrent_memtable_write = false;  // there is one writer
  options.memtable_insert_with_hint_prefix_extractor.reset(
      rocksdb::NewCappedPrefixTransform(kInsertHintBytes));
  options.max_write_buffer_number = kMemtablesMax;
  options.level0_file_num_compaction_trigger = kFlushesPerCompaction;
  options.max_background_jobs = kBackgroundJobsMax;
  options.info_log = std::make_shared<WarningLog>(dir);
  // Only a log's torn end may be cut: what is damaged before it was told to someone.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  return options;
}

// Of level 0, newest first: the newest files, up to one that has over twice as much as those before
// it together. So a row is written again a logarithmic number of times, as in RocksDB's universal
// compaction. RocksDB 7.8 merges within level 0 only while it cannot compact into level 1.
std::vector<std::string> FilesToMerge(const std::vector<rocksdb::SstFileMetaData>& files) {
  if (files.size() < kMergeFromFiles) return {};
  std::vector<std::string> names;
  uint64_t bytes = 0;
  for (const rocksdb::SstFileMetaData& file : files) {
    const bool is_alike = names.empty() || file.size <= 2 * bytes;
    bytes += file.size;
    if (file.being_compacted || !is_alike || bytes > kMergedBytesMax) break;
    names.push_back(file.name);
  }
  return names;
}

class RocksStoreOnDisk final : public RocksStore {
 public:
  RocksStoreOnDisk(std::string dir, DurableAt durable_at, std::unique_ptr<rocksdb::DB> db)
      : dir_(std::move(dir)), durable_at_(durable_at), db_(std::move(db)) {}

  std::optional<std::string> Get(std::string_view key) const override {
    std::string value;
    const rocksdb::Status status = db_->Get(rocksdb::ReadOptions(), Slice(key), &value);
    if (status.IsNotFound()) return std::nullopt;
    DieUnlessRead(status);
    return value;
  }

  void Scan(std::string_view first, std::string_view end,
            const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    if (!end.empty() && first >= end) return;
    const Range range(*db_, first, end);
    rocksdb::Iterator& row = *range.row;
    for (row.Seek(Slice(first)); row.Valid(); row.Next()) {
      if (!visit(View(row.key()), View(row.value()))) return;
    }
    DieUnlessRead(row.status());
  }

  std::optional<std::pair<std::string, std::string>> Last(std::string_view first,
                                                          std::string_view end) const override {
    if (!end.empty() && first >= end) return std::nullopt;
    const Range range(*db_, first, end);
    rocksdb::Iterator& row = *range.row;
    row.SeekToLast();
    if (!row.Valid()) {
      DieUnlessRead(row.status());
      return std::nullopt;
    }
    return std::make_pair(row.key().ToString(), row.value().ToString());
  }

  Status Write(const WriteBatch& batch) override {
    for (const WriteBatch::Op op : batch) Add(op.key, op.value);
    return WriteAdded();
  }

  Status WriteLayer(const StoreLayer& layer) override {
    layer.ForEach(std::bind_front(&RocksStoreOnDisk::Add, this));
    return WriteAdded();
  }

  Status Flush() override {
    const rocksdb::Status status = db_->Flush(rocksdb::FlushOptions());
    return status.ok() ? Status() : Failed("flush", status);
  }

  Status MergeSmallFiles() override {
    rocksdb::ColumnFamilyMetaData now;
    db_->GetColumnFamilyMetaData(&now);
    const std::vector<std::string> names = FilesToMerge(now.levels[0].files);
    if (names.size() < 2) return {};
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kDisableCompressionOption;  // that of the level
    const rocksdb::Status status = db_->CompactFiles(options, names, /*output_level=*/0);
    // A compaction has taken one of them meanwhile, and is at it or done with it.
    const bool came_late = status.IsAborted() || status.IsInvalidArgument();
    return status.ok() || came_late ? Status() : Failed("merge files of", status);
  }

  Status CompactAll(std::atomic<bool>* cancel) override {
    rocksdb::CompactRangeOptions options;
    options.exclusive_manual_compaction = false;
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
    options.canceled = cancel;
    const rocksdb::Status status = db_->CompactRange(options, nullptr, nullptr);
    return status.ok() ? Status() : Failed("compact", status);
  }

  Status Resume() override {
    const rocksdb::Status status = db_->Resume();
    if (status.ok()) return {};
    const Status failed = Failed("resume writes to", status);
    const bool is_fatal = status.severity() >= rocksdb::Status::Severity::kFatalError;
    return is_fatal ? Status::Corrupt(failed.message()) : failed;
  }

  Status Checkpoint(const std::string& dir) override {
    rocksdb::Checkpoint* raw = nullptr;
    rocksdb::Status status = rocksdb::Checkpoint::Create(db_.get(), &raw);
    const std::unique_ptr<rocksdb::Checkpoint> checkpoint(raw);
    if (status.ok()) status = checkpoint->CreateCheckpoint(dir);
    return status.ok() ? Status() : Failed("copy", status);
  }

  uint64_t RowsAbout() const override {
    return Property(rocksdb::DB::Properties::kEstimateNumKeys);
  }

  uint64_t CompactionDebtBytes() const override {
    return Property(rocksdb::DB::Properties::kEstimatePendingCompactionBytes);
  }

 private:
  // An iterator over first <= key < end and the bounds it points to.
  struct Range {
    Range(rocksdb::DB& db, std::string_view first, std::string_view end)
        : lower(Slice(first)), upper(Slice(end)) {
      rocksdb::ReadOptions options;
      options.iterate_lower_bound = &lower;
      if (!end.empty()) options.iterate_upper_bound = &upper;
      row.reset(db.NewIterator(options));
    }
    rocksdb::Slice lower;
    rocksdb::Slice upper;
    std::unique_ptr<rocksdb::Iterator> row;
  };

  void Add(std::string_view key, std::optional<std::string_view> value) {
    const rocksdb::Status status =
        value ? added_.Put(Slice(key), Slice(*value)) : added_.Delete(Slice(key));
    CHECK(status.ok(), "no row has 4 GiB", status.ToString());
  }

  Status WriteAdded() {
    if (added_.Count() == 0) return {};
    rocksdb::WriteOptions options;
    options.disableWAL = durable_at_ == DurableAt::kFlush;
    options.sync = durable_at_ == DurableAt::kWrite;
    const rocksdb::Status status = db_->Write(options, &added_);
    added_.Clear();
    return status.ok() ? Status() : Failed("write to", status);
  }

  uint64_t Property(const std::string& name) const {
    uint64_t value = 0;
    return db_->GetIntProperty(name, &value) ? value : 0;
  }

  Status Failed(const char* what, const rocksdb::Status& status) const {
    return Status::Io(
        fmt::format("cannot {} the store in {}: {}; check the disk and its free space", what, dir_,
                    status.ToString()));
  }

  // A row that cannot be read must not look like a row that is not there: everything decided from
  // it would be wrong. The process ends instead; another start, or a copy from the streams, is the
  // way on.
  void DieUnlessRead(const rocksdb::Status& status) const {
    CHECK(status.ok(), "the store's disk must give back what was written", dir_, status.ToString());
  }

  const std::string dir_;
  const DurableAt durable_at_;
  const std::unique_ptr<rocksdb::DB> db_;
  rocksdb::WriteBatch added_;  // of the write in hand; kept for its memory
};

}  // namespace

Result<std::unique_ptr<RocksStore>> RocksStore::Open(const std::string& dir,
                                                     uint64_t memtable_bytes,
                                                     DurableAt durable_at) {
  return OpenWith(dir, {.memtable_bytes = memtable_bytes, .durable_at = durable_at});
}

Result<std::unique_ptr<RocksStore>> RocksStore::OpenWith(const std::string& dir,
                                                         const RocksOptions& with) {
  rocksdb::DB* db = nullptr;
  rocksdb::Options options = DatabaseOptions(dir, with);
  rocksdb::Status status = rocksdb::DB::Open(options, dir, &db);
  if (status.IsCorruption() && with.durable_at == DurableAt::kWrite && OnlyLastWriteIsTorn(dir)) {
    LogWarn("store_torn_write_dropped", {{"dir", dir}, {"why", status.ToString()}});
    options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
    status = rocksdb::DB::Open(options, dir, &db);
  }
  if (!status.ok()) {
    return Status::Io(fmt::format(
        "cannot open the store in {}: {}; is another process using it, or is the disk damaged?",
        dir, status.ToString()));
  }
  return std::unique_ptr<RocksStore>(
      std::make_unique<RocksStoreOnDisk>(dir, with.durable_at, std::unique_ptr<rocksdb::DB>(db)));
}

Result<std::unique_ptr<const StoreView>> RocksStore::OpenReadOnly(const std::string& dir) {
  constexpr uint64_t kUnusedMemtableBytes = 1 << 20;
  constexpr int kOpenFilesMax = 64;
  rocksdb::Options options = DatabaseOptions(dir, {.memtable_bytes = kUnusedMemtableBytes});
  options.create_if_missing = false;
  options.max_open_files = kOpenFilesMax;
  rocksdb::DB* db = nullptr;
  const rocksdb::Status status = rocksdb::DB::OpenForReadOnly(options, dir, &db);
  if (!status.ok()) {
    return Status::Io(fmt::format("cannot read the store in {}: {}", dir, status.ToString()));
  }
  return std::unique_ptr<const StoreView>(
      std::make_unique<RocksStoreOnDisk>(dir, DurableAt::kFlush, std::unique_ptr<rocksdb::DB>(db)));
}

}  // namespace homeport::core
