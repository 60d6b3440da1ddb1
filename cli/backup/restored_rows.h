// Prepares the row store of a restored cluster.
//
// A restore is a failover of every region at once. Each old incarnation gets a successor, and its
// streams are cut where the backup ends. The rules of a failover then keep ids, group positions and
// handles unique, and deliver the messages that were between regions at that moment.
#pragma once

#include <map>
#include <string>

#include "cli/backup/repository.h"
#include "daemon/coordination/seed.h"

namespace homeport::cli {

// Copies the backup's files into the new directory `dir`, applies its archive up to `until_ms`, and
// records the failovers from `original` to the regions of `restored`. Returns the first rows of
// the new coordination store.
Result<router::Seed> PrepareRestoredRows(const BackupRepository& repository, const Manifest& backup,
                                         int64_t until_ms, const ClusterConfig& original,
                                         const ClusterConfig& restored, const std::string& dir);

}  // namespace homeport::cli
