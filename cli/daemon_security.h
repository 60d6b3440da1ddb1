// Sets up TLS, tokens and the audit log for one server of homeportd.
#pragma once

#include "core/config/processes.h"
#include "core/tls/security.h"

namespace homeport::cli {

// Returns what the configuration asks for. Fails if a file is missing or invalid. Logs a warning if
// the process is exposed to the network without protection.
core::Result<core::Security> OpenSecurity(const core::ClusterConfig& config,
                                          core::ProcessInfo process);

}  // namespace homeport::cli
