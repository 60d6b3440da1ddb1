// Each process reports its version and digests of its configuration at /version. This header has
// both sides: what a process says, and how a command compares it with a configuration file.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/common/cluster.h"
#include "core/config/processes.h"

namespace homeport::cli {

// The newest format that this program writes. See docs/reference/formats.md.
inline constexpr int kFormatVersion = core::kChatFormat;
// The format that adds removed regions and the published membership.
inline constexpr int kMembershipFormat = 5;
// Beside cluster.toml. It holds the format with which the cluster was created, from version 5 on.
inline constexpr const char* kFormatFile = "FORMAT";

// Returns the body of /version for a process that runs with `config`.
std::string DescribeProcess(const ClusterConfig& config, int64_t started_ms);

struct ProcessVersion {
  core::ProcessInfo process;
  bool is_up = false;
  std::string why_not = {};
  std::string version = {};
  int format = 0;
  int64_t started_ms = 0;  // 0 for version 0.1.0, which reports neither this nor its configuration.
  // The parts of its configuration that differ from the caller's.
  std::vector<std::string> differs = {};

  std::string DescribeConfig() const;  // "same", "unknown" or "differs: settings, secret".
  Json ToJson() const;
};

ProcessVersion AskVersion(const ClusterConfig& config, const core::ProcessInfo& process);
// Asks every process that has an address, all at once. It takes a few seconds at most.
std::vector<ProcessVersion> AskVersions(const ClusterConfig& config);
void PrintVersions(const std::vector<ProcessVersion>& versions);

}  // namespace homeport::cli
