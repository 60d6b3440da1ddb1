// Store: an ordered map of bytes with atomic batches. Where a region keeps its rows.
//
// Two implementations: RocksStore (core/rocks_store.h: RocksDB without its WAL; a crash keeps a
// prefix of the batches, in order) and MemoryStore (core/memory_store.h: tests and the simulator;
// can forget what was not flushed, as a crash does).
//
// Thread safety: reads from any thread, writes from one.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/status.h"

namespace homeport::core {

// WriteBatch: puts and deletes that take effect together, in order. As LevelDB's it copies their
// bytes into one string: no row has an allocation of its own.
class WriteBatch {
 public:
  // Good until the batch changes.
  struct Op {
    std::string_view key;
    std::optional<std::string_view> value;  // nullopt deletes
  };
  class Iterator {
   public:
    explicit Iterator(const char* at) : at_(at) {}
    Op operator*() const;
    Iterator& operator++();
    bool operator==(const Iterator&) const = default;

   private:
    const char* at_;
  };

  // REQUIRES: key and value have less than 4 GiB each.
  void Put(std::string_view key, std::string_view value) { Add({key, value}); }
  void Delete(std::string_view key) { Add({key, std::nullopt}); }
  // Room for about so many bytes of keys and values.
  void Reserve(size_t bytes) { bytes_.reserve(bytes); }
  void Clear();

  Iterator begin() const { return Iterator(bytes_.data()); }
  Iterator end() const { return Iterator(bytes_.data() + bytes_.size()); }
  size_t size() const { return size_; }  // puts and deletes
  bool empty() const { return size_ == 0; }

 private:
  void Add(const Op& op);

  std::string bytes_;
  size_t size_ = 0;
};

// StoreView: the reading half; what evaluation and queries need.
class StoreView {
 public:
  virtual ~StoreView() = default;
  virtual std::optional<std::string> Get(std::string_view key) const = 0;
  // Calls `visit` for each row with first <= key < end (end empty: no end), ascending, until it
  // returns false.
  virtual void Scan(
      std::string_view first, std::string_view end,
      const std::function<bool(std::string_view key, std::string_view value)>& visit) const = 0;
  // The last row with first <= key < end, if any.
  virtual std::optional<std::pair<std::string, std::string>> Last(std::string_view first,
                                                                  std::string_view end) const = 0;
};

class Store : public StoreView {
 public:
  // Atomic. Visible at once; durable after the next Flush. kIo when the disk is full or failing.
  virtual Status Write(const WriteBatch& batch) = 0;
  // Makes all earlier writes durable.
  virtual Status Flush() = 0;
};

// The smallest key greater than every key that starts with `prefix`; empty when there is none.
std::string PrefixEnd(std::string_view prefix);

}  // namespace homeport::core
