// Takes one backup of a running cluster. Every row store holds the rows of all users, together with
// its position in every stream, so a checkpoint of one store is a consistent state of the cluster.
#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "cli/backup/repository.h"

namespace homeport::cli {

struct BaseBackupOptions {
  std::string region;           // The region to copy. Empty: that of the last backup, or any.
  double bytes_per_second = 0;  // 0: no limit.
  // Called when the positions are known, before the files are copied.
  std::function<Status(const Manifest&)> on_checkpoint = {};
};

// Returns the manifest once the backup is durable. A failure leaves earlier backups as they were.
Result<Manifest> TakeBaseBackup(const Connection& cluster, const BackupRepository& repository,
                                const BaseBackupOptions& options, const std::atomic<bool>& stop);

}  // namespace homeport::cli
