// Makes a new cluster from a backup: on this machine, or as a plan for separate hosts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/backup/repository.h"

namespace homeport::cli {

struct RestoreOptions {
  std::string data;  // Absolute. It must have no files.
  std::string id;    // Empty: the backup that comes closest to `until_ms`.
  int64_t until_ms = INT64_MAX;
  std::string topology;  // Empty: a local cluster.
  uint16_t base_port = 0;
};
struct Restored {
  ClusterConfig config;
  Manifest backup;
  int64_t state_ms = 0;  // The time whose state the cluster has.
};

// Reads every file that a restore of `backup` to `until_ms` needs. Returns kCorrupt for the first
// one that is missing or damaged.
Status VerifyBackup(const BackupRepository& repository, const Manifest& backup,
                    int64_t until_ms = INT64_MAX);
// Verifies the backup before it writes anything. If it is interrupted, it can be run again.
Result<Restored> RestoreBackup(const BackupRepository& repository, const RestoreOptions& options);

}  // namespace homeport::cli
