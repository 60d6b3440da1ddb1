// A cursor is an opaque position in a paged read. A MAC ties it to one cluster and one purpose.
#pragma once

#include <string>
#include "core/messaging/values/snapshot.h"

namespace homeport::core {

std::string SealCursor(const SnapshotKey& key, std::string_view purpose, std::string_view position);

// Returns the position. Any text that SealCursor did not return for this purpose gives kBadRequest,
// or kResync in a restored cluster.
Result<std::string> OpenCursor(const SnapshotKey& key, std::string_view purpose,
                               std::string_view cursor);

}  // namespace homeport::core
