// Tells a torn last write in a RocksDB write-ahead log from damage to acknowledged writes.
//
// RocksDB's own recovery modes cannot: one refuses a last record whose length reached the disk but
// whose bytes did not, and the other silently drops everything after the first bad record.
#pragma once

#include <string>

namespace homeport::core {

// Returns true if the logs of the database in `dir` have a bad record, and no write begins after
// it. REQUIRES: each write was synced before the next one began.
bool OnlyLastWriteIsTorn(const std::string& dir);

}  // namespace homeport::core
