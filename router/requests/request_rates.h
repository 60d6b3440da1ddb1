// RequestRates: how fast a connection may ask a gateway, and a user over all connections
// (docs/build/gateway.md, "Limits").
//
// Pure; not thread safe.
#pragma once

#include "core/config/config.h"
#include "core/messaging/values/snapshot.h"
#include "core/status.h"
#include "core/time.h"
#include "router/requests/long_polls.h"
#include "router/requests/token_bucket.h"
#include "router/wire/wire.h"

namespace homeport::router {

class RequestRates {
 public:
  explicit RequestRates(const core::ClusterConfig& config);
  // Ok: counted. kOverloaded: faster than is allowed.
  core::Status Take(core::Instant now, ClientPeer peer, const RequestBody& request);
  // The two halves of Take.
  core::Status TakeOfConnection(core::Instant now, ClientPeer peer);
  core::Status TakeOfUser(core::Instant now, const RequestBody& request);

 private:
  const core::SnapshotKey sealing_key_;
  const bool limits_connections_;
  KeyedBuckets connections_;
  KeyedBuckets users_;
};

}  // namespace homeport::router
