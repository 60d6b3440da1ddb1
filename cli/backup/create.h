// homeport backup create: one backup, or a continuous series with stream archives.
#pragma once

#include "cli/backup/repository.h"
#include "cli/common/verbs.h"

namespace homeport::cli {

void AddBackupCreate(CommandLine& line, flags::App* noun);
// Returns a backup as `create` and `list` print it.
Json BackupAsJson(const BackupRepository& repository, const Manifest& backup);

}  // namespace homeport::cli
