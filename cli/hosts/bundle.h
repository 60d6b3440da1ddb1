// A bundle is the one file that a host needs: the configuration, and the certificates and keys of
// its own processes. It has no CA's key and no operator's credential.
#pragma once

#include <map>
#include <string>

#include "cli/common/cluster.h"

namespace homeport::cli {

inline constexpr uint64_t kBundleBytesMax = 32 << 20;

struct Bundle {
  std::string host;
  // The contents by path, relative to the configuration's directory. One is cluster.toml.
  std::map<std::string, std::string> files;
};

// Collects the files of `host` from the plan directory. A host that has no process left gets only
// the configuration.
Result<Bundle> CollectBundle(const ClusterConfig& config, const std::string& host);
// Returns where the plan keeps the etcd certificate of a host, without ".crt" or ".key".
std::string EtcdStemOf(const ClusterConfig& config, const std::string& host);

std::string EncodeBundle(const Bundle& bundle);
// Returns kBadRequest, naming `source`, unless the text is a complete bundle with safe paths.
Result<Bundle> DecodeBundle(std::string_view text, const std::string& source);

}  // namespace homeport::cli
