// Serves the files of a snapshot to a backup. See docs/operate/backup.md.
#pragma once

#include <string>
#include <string_view>

#include "daemon/bootstrap/snapshot_wire.h"

namespace homeport::router {

// Returns whether a row store could have a file of this name. Such a name is never a path.
bool IsStoreFileName(std::string_view name);

// Fills in the files of the snapshot in `dir`, its stream positions and its number of failovers.
core::Status ListSnapshotFiles(const std::string& dir, const SnapshotFiles& request,
                               SnapshotAnswer* response);
// Fills in the requested bytes, which are fewer than a page only at the end of the file.
core::Status ReadSnapshotBytes(const std::string& dir, const SnapshotBytes& request,
                               SnapshotAnswer* response);

}  // namespace homeport::router
