// What a region's gateway tells operators of it: `homeport status`, and other regions.
#pragma once

#include "core/ids.h"
#include "core/store/store.h"
#include "core/time.h"
#include "replicator/region.h"
#include "router/wire/views.h"

namespace homeport::router {

// Streams, shards, away regions and tails, as of `status`. `store` is the region's own.
RegionReport ReportOf(const replicator::RegionStatus& status, core::Incarnation self,
                      const core::StoreView& store, core::Instant now);

}  // namespace homeport::router
