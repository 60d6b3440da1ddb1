// TailHost: what runs of a region that was taken over, on its old disks: it gives out what the
// region had acknowledged and nobody else has, and serves no client.
//
// Admits the region's replicas, takes its streams over as their writer, so that all that was ever
// acknowledged is committed and can be read, and stays. 2 of 3 replicas of each group are enough.
// docs/return.md.
#pragma once

#include <atomic>
#include <string>

#include "core/config/config.h"
#include "core/net/socket.h"
#include "core/status.h"

namespace homeport::router {

// In the answer of /readyz, once nothing more will be appended to its streams.
inline constexpr char kTailIsGivenOut[] = "its tail is given out";

// Until `stop`. `why`: why the region must not serve, for its log and for /readyz. kUnavailable
// when it must begin anew, as after a disk was replaced.
core::Status ServeTail(core::Context& context, const core::ClusterConfig& config,
                       const core::RegionConfig& region, const std::string& why,
                       const std::atomic<bool>& stop);

}  // namespace homeport::router
