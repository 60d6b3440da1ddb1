// ClientLinks: what a client's loop stands on: its clock, and a connection to each region. Sockets
// and real time, or a simulation's.
//
// A connection keeps what is sent in order, and loses it only when it is lost itself; then another
// one is made.
#pragma once

#include <string>

#include "core/status.h"
#include "core/time.h"
#include "router/client/calls.h"

namespace homeport::router {

class ClientLinks {
 public:
  virtual ~ClientLinks() = default;
  virtual core::Instant Now() const = 0;
  // Ok when there is a connection to this region already, or will be when it can be reached.
  virtual core::Status Connect(const GatewayAddress& region) = 0;
  // False: it takes nothing now.
  virtual bool Send(core::Incarnation region, std::string bytes) = 0;
  // Until there is something to receive, or the time is over, which may be negative.
  virtual void Wait(core::Duration wait) = 0;
  // Tells `calls` what has come, and which connections were lost and made, since the last time.
  virtual void Receive(Calls* calls, CallsOutput* out) = 0;
  // The token with which the links' own requests are sent.
  virtual void SetToken(const std::shared_ptr<const std::string>&) {}
  // Returns for how long the links need no attention unless a descriptor becomes readable.
  virtual core::Duration QuietFor() { return {}; }
  virtual std::vector<int> descriptors() const { return {}; }
};

}  // namespace homeport::router
