// Converts the directory of a region's daemon into that of the region's first node.
//
// A new region takes the same path: it is formatted, or bootstrapped, as a daemon's directory. Each
// step can be repeated after a crash. The relay log moves along, and the node later copies it into
// the relay streams. See docs/internals/nodes.md.
#pragma once

#include "core/config/config.h"
#include "core/net/socket.h"
#include "daemon/node/node_directory.h"
#include "daemon/node/record_store.h"

namespace homeport::router {

// Returns whether this node has a daemon's directory to convert, or has begun to.
bool NeedsConversion(const core::ClusterConfig& config, const core::RegionConfig& region,
                     const core::NodeConfig& node);

// Returns kUnavailable if a store is down, and may then be called again. Returns kFenced if the
// region has been failed over; the daemon's directory is then unchanged.
core::Status Convert(core::Context& context, const core::ClusterConfig& config,
                     const core::RegionConfig& region, const core::NodeConfig& node,
                     RecordStore* store, NodeDirectory* directory);

}  // namespace homeport::router
