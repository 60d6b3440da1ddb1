// UserCensus counts the users whose home is this region, for a metric. It scans the row store on
// another thread, and pauses between scans so that they take at most 1 % of a core.
//
// Not thread safe.
#pragma once

#include <cstdint>
#include <future>
#include <optional>

#include "core/ids.h"
#include "core/store/store.h"
#include "core/time.h"

namespace homeport::router {

class UserCensus {
 public:
  // `store` must outlive it, and allow reads from any thread.
  UserCensus(const core::StoreView* store, uint16_t shards, core::Incarnation home)
      : store_(store), shards_(shards), home_(home) {}

  // Returns the result of the last scan, if there was one, and starts a scan that is due.
  std::optional<uint64_t> Poll(core::Instant now);

 private:
  struct Scan {
    uint64_t users = 0;
    core::Duration took{};
  };
  Scan Count() const;

  const core::StoreView* const store_;
  const uint16_t shards_;
  const core::Incarnation home_;
  std::optional<uint64_t> users_;
  core::Instant due_;
  std::future<Scan> scan_;
};

}  // namespace homeport::router
