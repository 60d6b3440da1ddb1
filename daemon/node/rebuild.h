// Rebuilds a node's copy of the rows from a checkpoint of another node.
//
// The node first lists a new copy in the region's record, which stops trimming. Only a node that
// has seen that record lends a checkpoint, so the streams still hold everything after it.
#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "core/config/config.h"
#include "core/net/socket.h"
#include "daemon/node/node_directory.h"
#include "daemon/node/record_store.h"

namespace homeport::router {

// Returns kUnavailable if the store is down, no node lends a checkpoint, or `stop` is set. It may
// then be called again, and starts over. The old rows are deleted only once a node has lent a
// checkpoint. `tell` gets a description of the progress.
core::Status Rebuild(core::Context& context, const core::ClusterConfig& config,
                     const core::NodeConfig& node, RecordStore* store, NodeDirectory* directory,
                     const std::atomic<bool>& stop, const std::function<void(std::string)>& tell);

}  // namespace homeport::router
