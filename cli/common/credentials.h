// The certificate or token with which a command reaches a cluster.
#pragma once

#include <string>

#include "cli/common/cluster.h"

namespace homeport::cli {

// A command uses this certificate of the cluster's directory unless it is given another credential.
inline constexpr const char* kDefaultCertificate = "admin";

// Makes every later connection of this process use the credentials that the command line names.
// LoadCluster calls it.
Status UseCredentials(const Globals& globals, const ClusterConfig& config);
// As LoadCluster, for a command that connects to nothing.
Result<ClusterConfig> LoadConfigOnly(const Globals& globals);

inline std::string AuditDirectoryOf(const ClusterConfig& config) {
  return config.data + "/audit";
}
inline std::string AuditFileOf(const ClusterConfig& config, const std::string& process) {
  return AuditDirectoryOf(config) + '/' + process + ".jsonl";
}

}  // namespace homeport::cli
