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
#include <vector>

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
    if (const RowCache::Row* known = runs_.Find(name)) return key > *known->value();
    Asks& asks = asks_[name.hash % kAskSlots];
    const auto tag = static_cast<uint16_t>(name.hash >> 48);
    if (asks.tag != tag) {
      // The run that is asked about most often keeps the slot.
      asks = asks.count > 1 ? Asks{asks.tag, static_cast<uint8_t>(asks.count - 1)} : Asks{tag, 1};
      return false;
    }
    if (asks.count++ < kAsksBeforeSeek) return false;
    asks = {};
    const auto last = store.Last(run, PrefixEnd(run));
    runs_.Add(name, last.has_value() ? std::string_view(last->first) : run);
    return false;
  }
  void Put(std::string_view run, std::string_view key) {
    const HashedKey name(run);
    const RowCache::Row* known = runs_.Find(name);
    if (known != nullptr && key > *known->value()) {
      runs_.Update(name, key);
    }
  }

 private:
  // With random ids every key is a run of its own, so counting must take no memory for each run.
  struct Asks {
    uint16_t tag = 0;
    uint8_t count = 0;
  };
  static constexpr size_t kAskSlots = 1 << 15;

  std::vector<Asks> asks_ = std::vector<Asks>(kAskSlots);
  RowCache runs_;  // The ends, by prefix.
};

}  // namespace homeport::core
