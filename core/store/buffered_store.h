// BufferedStore: a Store above another one, which gets many batches as one, and in the background.
//
// For what can be had again, as a region's rows can from its streams: a crash forgets a little
// more. Rows that are soon written again, or deleted, are written once or never, and many rows in
// their order cost a database half of what they cost one by one. What was read is remembered, too,
// and what was not there: a row is looked up before it is written, and again when it is.
//
// Invariants:
//  (1) reads see every batch that was accepted
//  (2) the store below has a prefix of the batches, each whole
//
// Not thread safe. Others may read the store below meanwhile: it is a little older. No batch may be
// written while a scan visits rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/store/background_job.h"
#include "core/store/row_cache.h"
#include "core/store/run_ends.h"
#include "core/store/scan_cache.h"
#include "core/store/store.h"
#include "core/store/store_layer.h"

namespace homeport::core {

struct BufferedStoreOptions {
  uint64_t bytes_max = 4 << 20;  // that wait; as many again may be on the way
  // Remembered, of each of two generations.
  size_t rows_read_max = 200'000;
  size_t rows_read_bytes_max = 32 << 20;
  size_t read_bytes_max = 4 << 10;  // larger values are not
  // Whether a key may be looked up twice. Others are not remembered: they would push those out.
  bool (*is_read_again)(std::string_view key) = [](std::string_view) { return true; };
  // Whether a key is put at most once, ever: then it leaves no trace when it is deleted in time.
  bool (*is_put_once)(std::string_view key) = [](std::string_view) { return false; };
  // Of a key that is mostly new, and then the highest with some prefix: that prefix (run_ends.h).
  std::string_view (*run_of)(std::string_view key) = [](std::string_view) {
    return std::string_view();
  };
  // Of a key from which, or from behind which, a short range is soon scanned again: the prefix that
  // all such keys share (scan_cache.h).
  std::string_view (*scanned_again_of)(std::string_view key) = [](std::string_view) {
    return std::string_view();
  };
  size_t scanned_bytes_max = 16 << 20;
  // Outlives the store, and is its alone; without it whoever writes waits.
  BackgroundJob* background = nullptr;
  // Instead of Write, for a store below that needs no copy of each row in a batch.
  std::function<Status(const StoreLayer&)> write_layer = nullptr;
  // Whether a key is one of very many that are looked up but rarely exist. Their absence is cached
  // only briefly, so that it does not push out rows.
  bool (*is_mostly_absent)(std::string_view key) = [](std::string_view) { return false; };
};

class BufferedStore : public Store {
 public:
  // `store` outlives it, and is written by nobody else.
  explicit BufferedStore(Store* store, BufferedStoreOptions options = {});
  ~BufferedStore() override;

  std::optional<std::string> Get(std::string_view key) const override;
  void Scan(std::string_view first, std::string_view end,
            const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  std::optional<std::pair<std::string, std::string>> Last(std::string_view first,
                                                          std::string_view end) const override;
  // Refused, and not accepted, when there is no room since the store below refuses what was written
  // before.
  Status Write(const WriteBatch& batch) override;
  Status Flush() override;
  // The store below has all of it when this is Ok. When not all of it is still here.
  Status Drain();

 private:
  // The store below, as far as `writing_` does not change it.
  struct Below;
  // What the background has, seen over that.
  struct Written;

  std::optional<std::string> LookUp(const HashedKey& key) const;
  void UpdateRead(const HashedKey& key, std::optional<std::string_view> value);
  void Hand();
  Status Settle();
  Status WriteBelow() const;

  const BufferedStoreOptions options_;
  Store* const store_;
  std::unique_ptr<StoreLayer> waiting_;
  std::unique_ptr<StoreLayer> writing_;  // on its way to the store below, or refused by it
  bool under_way_ = false;               // in the background
  mutable RowCache read_;                // as reads see them
  mutable RowCache absent_;
  mutable RunEnds ends_;
  mutable ScanCache scanned_;  // of the store below, since `writing_` was emptied last
};

}  // namespace homeport::core
