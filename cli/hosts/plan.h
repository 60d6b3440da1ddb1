// A plan directory is the operator's copy of a cluster on separate hosts:
//
//   cluster.toml        the configuration, which every host gets unchanged
//   certs/              the CAs with their keys, and every certificate
//   hosts/HOST.bundle   what one host needs; these are derived from the rest
#pragma once

#include <functional>
#include <set>
#include <string>

#include "cli/common/cluster.h"
#include "core/flags/flags.h"

namespace homeport::cli {

bool IsPlan(const ClusterConfig& config);
std::string BundleFileOf(const ClusterConfig& config, const std::string& host);

// Returns the hosts that have a bundle. One without processes has it until a hook delivers it.
std::set<std::string> HostsWithBundles(const ClusterConfig& config);

// Creates the directory of `config.file`, which must have no files, with the configuration and the
// token keys. Files that [auth] names with relative paths are copied from `auth_files_from`.
// `add_files` may write more into the directory before the configuration makes it a plan.
Status CreatePlan(const ClusterConfig& config, const std::string& auth_files_from,
                  const std::function<Status()>& add_files = {});
// Creates the certificates that are missing, and writes or rewrites the bundles of all hosts.
Status WriteBundles(const ClusterConfig& config);

// Runs `hook` for each host, with the bundle on its standard input. It tries every host and returns
// the first failure. Without a hook it prints what to run on each host.
Status DeliverBundles(const ClusterConfig& config, const std::set<std::string>& hosts,
                      const std::string& hook);
flags::Option* AddHookOption(flags::App* command, std::string* hook);

}  // namespace homeport::cli
