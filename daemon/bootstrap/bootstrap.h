// Bootstrap: a region's directory gets its store from another region, before its daemon serves
// (docs/internals/bootstrap.md).
//
//   asked --(all regions know this one)--> pulling a snapshot
//         --(last page, flushed)--> installed --> over
//
// Where it is stands in the directory's file BOOTSTRAP, so it goes on after any crash.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <string_view>

#include "core/config/config.h"
#include "core/net/socket.h"
#include "core/status.h"

namespace homeport::router {

// How /readyz begins meanwhile.
inline constexpr std::string_view kBootstrapWord = "bootstrap";

// The daemon of the region in `dir` is to begin with a snapshot of the region `from`.
core::Status AskForBootstrap(const std::string& dir, const std::string& from);
// Whether it was asked for and is not over.
bool IsBootstrapping(const std::string& dir);

// Does what was asked for, if anything: until it is over or `stop`. Listens where the region will,
// for /readyz. `tell`: what it does, whenever that changes. kBadRequest when another region is of
// another cluster.
core::Status Bootstrap(core::Context& context, const core::ClusterConfig& config,
                       const core::RegionConfig& region, const std::atomic<bool>& stop,
                       std::function<void(const std::string&)> tell = nullptr);

}  // namespace homeport::router
