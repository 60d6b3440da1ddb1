// The event loop of a node: HostLoop with the sockets, files and threads that a NodeLoop needs.
#pragma once

#include <memory>

#include "core/config/config.h"
#include "daemon/node/node_directory.h"
#include "daemon/region/region_host.h"
#include "replicator/region.h"

namespace homeport::router {

// How /readyz begins on a node that works, but that operators have taken out of service.
inline constexpr char kOutOfService[] = "out of service";

struct NodeHostOptions {
  RegionHostOptions region;  // The region's listen addresses are those of this node.
  core::NodeConfig node;
  NodeDirectory* directory = nullptr;  // It holds a listed copy, and must outlive the host.
  replicator::RegionRecord record;
  core::IdRange ids;
  bool is_new = false;  // The copy has just been made.
};

// Opens the store and listens. The host's Run returns kResync if the copy must be rebuilt, and
// kFenced if the region must never serve again.
core::Result<std::unique_ptr<RegionHost>> OpenNodeHost(core::Context& context,
                                                       NodeHostOptions options);

}  // namespace homeport::router
