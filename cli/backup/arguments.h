// Parses the values of the backup commands' options.
#pragma once

#include <cstdint>
#include <string>

#include "cli/common/cluster.h"

namespace homeport::cli {

// Returns bytes per second for text such as "32", "500KiB" or "1.5GB/s". The default unit is MiB.
Result<double> ParseByteRate(const std::string& text);
// Returns milliseconds since 1970 for an RFC 3339 time, which must have a "Z" or an offset.
Result<int64_t> ParseRfc3339(const std::string& text);

}  // namespace homeport::cli
