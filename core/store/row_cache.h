// RowCache: rows that were read, absent ones included, in two generations: what is asked for is
// young, and what nobody asked for during a whole generation is dropped.
//
// Part of buffered_store.h. Not thread safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "core/arena.h"
#include "core/hashed_key.h"

namespace homeport::core {

class RowCache {
 public:
  class Row {
   public:
    // nullopt: there is none.
    std::optional<std::string_view> value() const {
      return bytes_ == nullptr ? std::nullopt : std::optional(std::string_view(bytes_, size_));
    }

   private:
    friend class RowCache;
    char* bytes_ = nullptr;
    uint32_t size_ = 0;
    uint32_t room_ = 0;
  };

  // Of each generation, about.
  RowCache(size_t rows_max, size_t bytes_max) : rows_max_(rows_max), bytes_max_(bytes_max) {}

  // nullptr: it is not known. Good until the next call.
  const Row* Find(const HashedKey& key) {
    if (const auto young = young_->rows.find(key); young != young_->rows.end()) {
      return &young->second;
    }
    const auto old = old_->rows.find(key);
    if (old == old_->rows.end()) return nullptr;
    const Row& row = young_->Put(key, old->second.value());
    old_->rows.erase(old);
    return &row;
  }
  // REQUIRES: it is not known.
  void Add(const HashedKey& key, std::optional<std::string_view> value) {
    if (young_->rows.size() >= rows_max_ || young_->bytes >= bytes_max_) Age();
    young_->Put(key, value);
  }
  // Changes it when it is known.
  void Update(const HashedKey& key, std::optional<std::string_view> value) {
    if (const auto young = young_->rows.find(key); young != young_->rows.end()) {
      young_->Set(&young->second, value);
    } else {
      old_->rows.erase(key);
    }
  }
  void Erase(const HashedKey& key) {
    young_->rows.erase(key);
    old_->rows.erase(key);
  }

 private:
  static constexpr size_t kFirstBytes = 64 << 10;

  struct Generation {
    const Row& Put(const HashedKey& key, std::optional<std::string_view> value) {
      bytes += key.key.size();
      Row& row = rows[HashedKey(memory.Copy(key.key), key.hash)];
      Set(&row, value);
      return row;
    }
    void Set(Row* row, std::optional<std::string_view> value) {
      if (!value.has_value()) {
        *row = Row();
        return;
      }
      if (row->bytes_ == nullptr || row->room_ < value->size()) {
        row->room_ = static_cast<uint32_t>(value->size() + value->size() / 4 + 8);
        row->bytes_ = memory.Allocate(row->room_);
        bytes += row->room_;
      }
      value->copy(row->bytes_, value->size());
      row->size_ = static_cast<uint32_t>(value->size());
    }
    Arena memory{kFirstBytes};
    HashedMap<Row> rows;
    size_t bytes = 0;
  };
  void Age() {
    std::swap(old_, young_);
    young_->rows.clear();
    young_->memory.Clear();
    young_->bytes = 0;
  }

  const size_t rows_max_;
  const size_t bytes_max_;
  std::unique_ptr<Generation> young_ = std::make_unique<Generation>();
  std::unique_ptr<Generation> old_ = std::make_unique<Generation>();
};

}  // namespace homeport::core
