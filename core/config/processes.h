// The processes that a configuration describes, with the certificate that each one needs.
#pragma once

#include <string>
#include <vector>

#include "core/config/config.h"
#include "core/security/identity.h"

namespace homeport::core {

struct ProcessInfo {
  Role role = Role::kNode;
  // The region as certificates name it. That is its directory's name, which a later incarnation of
  // the region does not share. It is empty for the global coordination store.
  std::string region;
  uint8_t number = 0;  // Of a node or a replica. 0 for any other process.
  // Where others reach it. A stateless gateway has no addresses in the configuration.
  std::string endpoint = {};
  std::string http = {};
  std::string api = {};
  std::vector<std::string> listens = {};  // Each is HOST:PORT, or an endpoint.

  // Returns a name such as "sh-replica-2", which its certificate and its audit file have.
  std::string Name() const;
  PeerIdentity IdentityIn(const ClusterConfig& config) const;
};

// Returns the node with each `*_listen` set to the address on which it listens. A node that has
// taken over an address of the region listens where the region's daemon did, unless it has a key of
// its own.
NodeConfig WithListenAddresses(const RegionConfig& region, NodeConfig node);

std::vector<ProcessInfo> ProcessesOf(const ClusterConfig& config);

// Returns the hosts by which HTTPS clients may reach the process.
std::vector<std::string> HostsOf(const ClusterConfig& config, const ProcessInfo& process);

// Returns a warning if the process listens beyond the loopback interface without requiring both TLS
// and, where it serves clients, tokens. Otherwise returns an empty string.
std::string ExposureOf(const ClusterConfig& config, const ProcessInfo& process);

}  // namespace homeport::core
