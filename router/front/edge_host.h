// What `homeportd --role edge` runs: an HTTP frontend near users, without data. See
// docs/operate/edge.md.
#pragma once

#include <atomic>
#include "router/front/gateway_host.h"

namespace homeport::router {

// Serves until `stop` is set. It ignores `options.endpoint`. Returns kIo if an address
// is in use.
core::Status ServeEdge(core::Context& context, const GatewayHostOptions& options,
                       const std::atomic<bool>& stop);

}  // namespace homeport::router
