// Runs a region's daemon or one of its nodes, and reopens it when the membership changes.
#pragma once

#include <cstdint>

#include "cli/daemon_signals.h"
#include "core/config/config.h"
#include "core/net/socket.h"

namespace homeport::cli {

// Returns when the process is asked to stop or must stop, or when its region has been removed,
// which sets `*is_removed`. `node` is 0 for the daemon of a region without nodes.
core::Status ServeRegion(core::Context& context, core::ClusterConfig config,
                         core::Incarnation incarnation, uint8_t node, DaemonSignals* signals,
                         bool* is_removed);

// Makes /version describe this process, running with `config`.
void PublishVersion(const core::ClusterConfig& config);

}  // namespace homeport::cli
