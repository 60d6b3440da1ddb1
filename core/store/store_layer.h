// StoreLayer: changes that lie over the rows of a store, and how both look together.
//
// Part of buffered_store.h. Not thread safe; const calls may run side by side.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/arena.h"
#include "core/hashed_key.h"
#include "core/store/store.h"

namespace homeport::core {

class StoreLayer {
 public:
  // As it will be about when it is full.
  explicit StoreLayer(size_t bytes) : memory_(bytes) {}

  // `is_first`: a Put of a key that the store below never had. When that is deleted again nothing
  // is left of it.
  void Add(const HashedKey& key, std::optional<std::string_view> value, bool is_first);
  void Clear();

  // nullptr: it does not change this key. Else the value; nullopt when it deletes it. Good until
  // the next change.
  const std::optional<std::string_view>* Find(const HashedKey& key) const;
  // As of a store that has these changes.
  void Scan(const StoreView& below, std::string_view first, std::string_view end,
            const std::function<bool(std::string_view, std::string_view)>& visit) const;
  std::optional<std::pair<std::string, std::string>> Last(const StoreView& below,
                                                          std::string_view first,
                                                          std::string_view end) const;
  // All of it, ascending by key. No value: it deletes the key.
  void ForEach(
      const std::function<void(std::string_view, std::optional<std::string_view>)>& visit) const;
  WriteBatch ToBatch() const;

  bool empty() const { return changes_.empty(); }
  uint64_t bytes() const { return bytes_; }  // in memory, about

 private:
  struct Change {
    std::string_view key;
    std::optional<std::string_view> value;
    bool is_first;
  };
  using Ascending = std::pmr::vector<const Change*>;
  struct Range {
    const Change* const* first;
    const Change* const* end;
  };

  Ascending& GroupOf(std::string_view key);
  Range Between(std::string_view first, std::string_view end, Ascending* gathered) const;

  Arena memory_;  // of all below
  HashedMap<Change*> changes_;
  HashedMap<Ascending> groups_;                    // the same, by the first bytes of their keys
  HashedMap<std::pmr::vector<HashedKey>> tables_;  // the names of the groups, by their first bytes
  uint64_t bytes_ = 0;
};

}  // namespace homeport::core
