// Decides which process runs on which host and port, and reads that back from a configuration. A
// process belongs to the host that its address names. Nothing here does I/O.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/hosts/topology.h"
#include "core/config/processes.h"

namespace homeport::cli {

// Below the directory of certificates: etcd has a CA of its own, because it accepts every
// certificate of the CAs that it trusts. Each host, and the operator, has its own client.crt.
inline constexpr const char* kEtcdCertsDirectory = "etcd";

// Returns `base` with the topology's regions, stores and settings, and with a new id and secret.
// The regions get consecutive incarnations from `first`.
Result<ClusterConfig> LayOutCluster(ClusterConfig base, const Topology& topology,
                                    core::Incarnation first);
// Returns a region whose ports no process in `config` has.
Result<core::RegionConfig> LayOutRegion(const ClusterConfig& config, const Topology& topology,
                                        const TopologyRegion& region, core::Incarnation number);
// Returns a topology in which `region` is laid out as it is now.
Topology TopologyOf(const core::RegionConfig& region);

// A process that `homeport host` runs.
struct HostProcess {
  std::string name;
  std::string host;
  std::string directory;
  const core::RegionConfig* region = nullptr;  // Null for the global coordination store.
  core::ProcessInfo info = {};                 // Unless it is a member of etcd.
  const core::CoordinationConfig* etcd = nullptr;
  size_t member = 0;  // Its index in the endpoints of `etcd`.
};
// The results point into `config`. Stores come first and nodes last. An empty `host` means all.
std::vector<HostProcess> HostProcessesOf(const ClusterConfig& config, const std::string& host = "");
// Returns the hosts of one region, or of the whole cluster if `region` is null.
std::set<std::string> HostNamesOf(const ClusterConfig& config,
                                  const core::RegionConfig* region = nullptr);
std::string EtcdMemberName(const core::RegionConfig* region, size_t member);

// Returns whether the region has rejoined as a later incarnation, so that this one only has a tail.
bool IsFormerIncarnation(const core::RegionConfig& region);

// Accepts HOST:PORT, an endpoint or a URL.
std::string HostIn(std::string_view address);
// Returns the address to bind for one that others connect to. A name may resolve differently on its
// own host, so it becomes the wildcard address.
std::string BindAddressOf(const std::string& address);

}  // namespace homeport::cli
