// StrangerList bounds the connections of a server whose peers have not yet proved who they are.
//
// When it is full, a new connection takes the place of the oldest one, unless that one is so young
// that it may just be waiting for its turn. The server then stops accepting for a moment. So idle
// connections cannot lock clients out, and a crowd of clients cannot push each other out.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "core/time.h"

namespace homeport::core {

class StrangerList {
 public:
  static constexpr size_t kDefaultMax = 1024;
  static constexpr Duration kEvictedAfter = std::chrono::seconds(3);

  explicit StrangerList(size_t count_max = kDefaultMax) : count_max_(count_max) {}

  // Numbers must ascend.
  void Add(uint64_t number, Instant now) { since_.emplace_hint(since_.end(), number, now); }
  void Remove(uint64_t number) { since_.erase(number); }
  bool empty() const { return since_.empty(); }
  bool full() const { return since_.size() >= count_max_; }

  // Returns the oldest connection if it was accepted at least `age` ago.
  std::optional<uint64_t> OldestOver(Duration age, Instant now) const {
    if (since_.empty() || now - since_.begin()->second < age) return std::nullopt;
    return since_.begin()->first;
  }

 private:
  const size_t count_max_;
  std::map<uint64_t, Instant> since_;
};

}  // namespace homeport::core
