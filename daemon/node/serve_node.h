// Runs one node of a region, from its start to its end.
//
//   convert or rebuild, if necessary --> serve --(copy too old)--> rebuild ...
//                                          \--(region failed over)--> serve the tail, or stand by
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "core/config/config.h"
#include "core/net/socket.h"
#include "core/status.h"

namespace homeport::router {

// How /readyz begins while a node waits for a store or copies its rows.
inline constexpr char kJoiningWord[] = "joining";

// Returns when `stop` is set, or with the reason why the process must exit. kRefused means that the
// node was removed from its region. REQUIRES: the configuration has this region and node.
core::Status ServeNode(core::Context& context, core::ClusterConfig config,
                       const std::string& region, uint8_t node, const std::atomic<bool>& stop);

}  // namespace homeport::router
