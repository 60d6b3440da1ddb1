// How a node or daemon divides `memory_bytes`. The limits below add up to about 80% of it. The rest
// is for queues, connections, and the filters and indexes of the row store's files.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/config/config.h"
#include "core/os/rocks_store.h"

namespace homeport::router {

struct MemoryPlan {
  core::RocksOptions store;
  // These caches have two generations, and each limit is for one of them.
  size_t cached_rows = 0;
  size_t cached_row_bytes = 0;
  size_t accounts_per_shard = 0;
};

inline MemoryPlan MemoryPlanOf(const core::ClusterConfig& config) {
  const uint64_t bytes = config.memory_bytes;
  return {{std::min(bytes / 16, core::RocksOptions().memtable_bytes), bytes / 16},
          bytes / 1400,
          bytes / 10,
          bytes / 2000 / config.shards};
}

}  // namespace homeport::router
