// RunEnds: of runs of keys that are looked up before they are put, in ascending order, the highest
// that there is. Beyond it nothing need be looked for, in however many files a store lies.
//
// A run is the keys with one prefix. To find its end costs several lookups, so that is done only
// for a run that was asked about often.
//
// Invariant: no key of the store lies beyond a known end.
//
// Part of buffered_store.h. Not thread safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/store/row_cache.h"
#include "core/store/store.h"

namespace homeport::core {

class RunEnds {
 public:
  static constexpr char kAsksBeforeSeek = 16;

  // Of each of two generations.
  RunEnds(size_t runs_max, size_t bytes_max) : runs_(runs_max, bytes_max) {}

  // True: `store` has no such key. False: it may. REQUIRES: `run` is a prefix of `key`, of 2 bytes
  // or more; each key that was put into `store` was told to Put.
  bool IsBeyond(const StoreView& store, std::string_view run, std::string_view key) {
    const HashedKey name(run);
    const RowCache::Row* known = runs_.Find(name);
    if (known == nullptr) {
      runs_.Add(name, std::string(1, 1));
      return false;
    }
    const std::string_view value = *known->value();
    if (IsEnd(value)) return key > value;
    if (value[0] < kAsksBeforeSeek) {
      runs_.Update(name, std::string(1, static_cast<char>(value[0] + 1)));
      return false;
    }
    const auto last = store.Last(run, PrefixEnd(run));
    runs_.Update(name, last.has_value() ? std::string_view(last->first) : run);
    return false;
  }
  void Put(std::string_view run, std::string_view key) {
    const HashedKey name(run);
    const RowCache::Row* known = runs_.Find(name);
    if (known != nullptr && IsEnd(*known->value()) && key > *known->value()) {
      runs_.Update(name, key);
    }
  }

 private:
  static bool IsEnd(std::string_view value) { return value.size() > 1; }
  RowCache runs_;  // by prefix: the end; until then one byte, how often it was asked about
};

}  // namespace homeport::core
