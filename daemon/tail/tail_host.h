// TailHost: what runs of a region that was taken over, on its old disks: it gives out what the
// region had acknowledged and nobody else has, and serves no client.
//
// Admits the region's replicas, takes its streams over as their writer, so that all that was ever
// acknowledged is committed and can be read, and stays. 2 of 3 replicas of each group are enough.
// docs/internals/return.md.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "core/config/config.h"
#include "core/net/socket.h"
#include "core/status.h"
#include "quorum_queue/keeper/life_store.h"
#include "quorum_queue/protocol/grants.h"

namespace homeport::router {

// In the answer of /readyz, once nothing more will be appended to its streams.
inline constexpr char kTailIsGivenOut[] = "its tail is given out";

// Until `stop`. `why`: why the region must not serve, for its log and for /readyz. kUnavailable
// when it must begin anew, as after a disk was replaced.
core::Status ServeTail(core::Context& context, const core::ClusterConfig& config,
                       const core::RegionConfig& region, const std::string& why,
                       const std::atomic<bool>& stop);

// Where a region with nodes has what its daemon would have in the region's directory.
struct TailSite {
  std::string dir;  // It holds the row store. The caller has its lock.
  quorum_queue::GrantStore* grants =
      nullptr;  // It gives epochs above all that the region has used.
  std::shared_ptr<quorum_queue::LifeStore> lives;
  std::function<core::Status()> keep_on;  // Called often. An error ends the service.
};
core::Status ServeTail(core::Context& context, const core::ClusterConfig& config,
                       const core::RegionConfig& region, const TailSite& site,
                       const std::string& why, const std::atomic<bool>& stop);

}  // namespace homeport::router
