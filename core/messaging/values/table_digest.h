// The digest by which `homeport verify` compares a table between regions.
#pragma once

#include <cstdint>
#include <string>

#include "core/ids.h"

namespace homeport::core {

// XXH3-64 over keys and values of one table of one shard, and its row count: equal in all regions
// that applied the same entries.
struct TableDigest {
  ShardId shard;
  std::string table;  // "account", "name", ...
  uint64_t rows = 0;
  uint64_t digest = 0;
};

}  // namespace homeport::core
