// Downloads an identity provider's keys.
#pragma once

#include <atomic>
#include <string>

#include "core/status.h"

namespace homeport::core {

// Returns the body of a successful GET, or kUnavailable with libcurl's reason. It follows no
// redirect, and blocks for a few seconds at most, or until `stop` is set. If `ca_file` is empty,
// the system's CAs are trusted.
Result<std::string> FetchJwks(const std::string& url, const std::string& ca_file,
                              const std::atomic<bool>& stop);

}  // namespace homeport::core
