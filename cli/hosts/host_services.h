// Starts the processes of one host, through systemd or under a small supervisor.
#pragma once

#include <string>

#include "cli/common/cluster.h"

namespace homeport::cli {

// Returns whether systemd runs this machine and has Homeport's unit.
bool HasServiceManager();
// Enables and starts a unit for each of the host's processes, and disables all other instances. It
// does not restart a running process.
Status StartServices(const ClusterConfig& config, const std::string& host);

// Replaces this process by the named one. It returns only if that fails, and sets `*is_unknown` if
// the configuration has no such process.
Status BecomeProcess(const ClusterConfig& config, const std::string& name, bool* is_unknown);
// Runs the host's processes until SIGTERM or SIGINT, and restarts those that end. It rereads the
// configuration file, so it also follows a later `host setup`.
Status SuperviseHost(const std::string& config_file, const std::string& host);

}  // namespace homeport::cli
