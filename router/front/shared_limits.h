// SharedLimits holds the limits that all threads of an HTTP frontend enforce together. As
// KeyedBuckets, it is the rate limit of each client address. Thread safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <unordered_map>

#include "router/requests/token_bucket.h"

namespace homeport::router {

class SharedLimits final : public KeyedBuckets {
 public:
  SharedLimits(uint32_t api_rate, size_t thread_count)
      : KeyedBuckets(kConnectionsOfAddress * api_rate), threads(thread_count) {}

  std::optional<core::Duration> Take(core::Instant now, uint64_t address, uint32_t share) override {
    const std::lock_guard lock(mutex);
    return KeyedBuckets::Take(now, address, share);
  }

  const size_t threads;
  std::atomic<uint64_t> unfinished_bytes = 0;        // The size of the bodies that are being read.
  std::mutex mutex;                                  // It guards the buckets and `connections`.
  std::unordered_map<uint64_t, size_t> connections;  // By address.

 private:
  // An address may send as fast as this many connections, because many people may share it.
  static constexpr uint32_t kConnectionsOfAddress = 10;
};

}  // namespace homeport::router
