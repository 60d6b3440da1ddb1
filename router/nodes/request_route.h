// Decides which node of a region serves a request.
#pragma once

#include <cstdint>

#include "core/config/config.h"
#include "router/wire/wire.h"

namespace homeport::router {

struct RequestRoute {
  enum class Kind : uint8_t {
    kHere,           // Any node can respond from its own state.
    kHereWhenFresh,  // The same, but it first tries to catch up with the acknowledged writes.
    kPrimary,        // The primary of `shard` must respond.
    kCancel,         // It goes where the request with the same number went.
  };
  Kind kind = Kind::kHere;
  core::ShardId shard = {};
  // A command that may do harm if it runs long after its client has given up on it. A message
  // cannot, because its id is remembered for days.
  bool is_perishable = false;
  uint32_t wait_ms = 0;  // How long the gateway may hold it.
};

RequestRoute RouteOf(const RequestBody& request, const core::ClusterConfig& config);

}  // namespace homeport::router
