// OpenCoordination: a client of the store that a cluster's configuration names.
#pragma once

#include <memory>
#include <string>

#include "coordination/protocol/coordination_store.h"
#include "core/config/config.h"
#include "core/net/socket.h"

namespace homeport::coordination {

// kBadRequest when the cluster has none. It connects in the background.
core::Result<std::unique_ptr<CoordinationClient>> OpenCoordination(
    core::Context& context, const core::ClusterConfig& config);

// The same for any store, such as a region's own. REQUIRES: its kind is not kNone.
core::Result<std::unique_ptr<CoordinationClient>> OpenStore(core::Context& context,
                                                            const std::string& cluster,
                                                            const core::CoordinationConfig& store);

// For one change, which it lets the store tell from all others.
Token NewToken();

// Of our own store.
inline std::string CoordinationDirectory(const core::ClusterConfig& config) {
  return config.data + "/coordination";
}
// Of a region's embedded regional store.
inline std::string CoordinationDirectory(const core::ClusterConfig& config,
                                         const core::RegionConfig& region) {
  return config.DirectoryOf(region) + "/coordination";
}

}  // namespace homeport::coordination
