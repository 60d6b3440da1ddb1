// A record in an application's own table, as reads and syncs return it. query/records.h reads
// them. See docs/build/extending.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/ids.h"

namespace homeport::core {

struct Record {
  std::string value;
  int64_t changed_at_ms = 0;
  bool operator==(const Record&) const = default;
};

// One record as a store has it, and its version: the stamp of its row. A deleted one has a version,
// too; Stamp(): there never was one.
struct RecordRead {
  std::optional<Record> record;
  Stamp version;
};

struct SyncRecord {
  std::string key;
  bool deleted = false;
  std::string value;
  int64_t changed_at_ms = 0;  // of a deleted one not known
};
struct RecordsPage {
  std::vector<SyncRecord>
      records;           // that changed, each as it is now, in the order of their changes
  std::string snapshot;  // token to bring next time
  bool more = false;     // call again at once
};

}  // namespace homeport::core
