// Creates the data directories of one host, without anything from the other hosts. That is possible
// because the first disk id of each replica follows from the configuration.
#pragma once

#include <string>
#include <vector>

#include "cli/hosts/layout.h"

namespace homeport::cli {

struct HostFormatOptions {
  // The host has lost directories that it had, and the other hosts are to rebuild them.
  bool replace = false;
  std::string seed = {};  // The directory that `backup restore` made for a restored cluster.
};

// Formats what is missing, and never changes a directory that exists. Returns kRefused before it
// writes anything if the host is known to have had a directory that is missing, unless `replace`
// is set.
Status FormatHost(const ClusterConfig& config, const std::string& host,
                  const HostFormatOptions& options);

// Returns the host's processes, without those of a former incarnation whose disks are gone.
std::vector<HostProcess> RunnableProcessesOf(const ClusterConfig& config, const std::string& host);

// Copies a closed row store into `to`. Table files never change, so they are hard links if `link`
// is set and the file system allows it.
Status CopyStore(const std::string& from, const std::string& to, bool link);

}  // namespace homeport::cli
