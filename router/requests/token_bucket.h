// TokenBucket: so many a second, and twice that at once. KeyedBuckets: one for each of many keys.
// ConnectionBucket: one connection's, and that of its address.
//
// Pure; not thread safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "core/status.h"
#include "core/time.h"

namespace homeport::router {

class TokenBucket {
 public:
  // 0: no limit.
  explicit TokenBucket(uint32_t per_second) : per_second_(per_second) {}
  // nullopt: taken. Else how long until it can be. `share`: of one, that many are as much as one.
  std::optional<core::Duration> Take(core::Instant now, uint32_t share = 1);
  // Nothing is missing: as good as a new one.
  bool full(core::Instant now) const { return full_at_ <= now; }

 private:
  uint32_t per_second_;
  core::Instant full_at_ = core::Instant::min();  // all it needs to remember
};

class KeyedBuckets {
 public:
  // Of more than `keys_max` keys at once some go unlimited.
  explicit KeyedBuckets(uint32_t per_second, size_t keys_max = 65536)
      : per_second_(per_second), keys_max_(keys_max) {}
  virtual ~KeyedBuckets() = default;
  virtual std::optional<core::Duration> Take(core::Instant now, uint64_t key, uint32_t share = 1);
  size_t size() const { return buckets_.size(); }

 private:
  const uint32_t per_second_;
  const size_t keys_max_;
  std::map<uint64_t, TokenBucket> buckets_;
  core::Instant swept_ = core::Instant::min();
};

class ConnectionBucket {
 public:
  // `addresses`: of all connections, by address; outlives it. nullptr: they have no limit.
  explicit ConnectionBucket(uint32_t per_second, KeyedBuckets* addresses = nullptr,
                            uint64_t address = 0)
      : own_(per_second), addresses_(addresses), address_(address) {}
  // Ok: taken. Else kOverloaded. What is refused to a connection counts for no other of its
  // address.
  core::Status Take(core::Instant now);

 private:
  TokenBucket own_;
  KeyedBuckets* addresses_;
  uint64_t address_;
};

// kOverloaded, after `wait`; `whose`: "this connection".
core::Status TooFast(core::Duration wait, const char* whose);

}  // namespace homeport::router
