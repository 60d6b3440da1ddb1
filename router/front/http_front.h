// HttpFront: the HTTP/1.1 and WebSocket door of a gateway: translates JSON to client.capnp and
// back, on threads of its own. docs/build/gateway.md.
//
// A driver: what requests mean is in api.h, what a stream does in stream_session.h, who waits for
// what in upstream.h. Everything a client can make us keep is bounded.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <prometheus/registry.h>

#include "core/config/config.h"
#include "core/net/socket.h"
#include "core/status.h"

namespace homeport::router {

struct HttpFrontOptions {
  core::ClusterConfig config;
  std::string region;
  std::string address;  // "127.0.0.1:7103"; port 0 for any free one
  std::string gateway;  // endpoint of the region's gateway, or of a door to it
  std::shared_ptr<prometheus::Registry> registry;
  size_t connections_max = 100000;
  // Optional. Returns why the gateway cannot answer at present, or an empty string. It is called
  // on the frontend's threads.
  std::function<std::string()> why_gateway_is_silent = {};
  bool is_edge = false;  // See ForwarderOptions.
  // Optional. The frontend's threads call it regularly with the number of regions that respond.
  std::function<void(size_t)> on_regions_up = {};
};

class HttpFront {
 public:
  // `context` outlives it. kIo when the address is in use.
  static core::Result<std::unique_ptr<HttpFront>> Start(core::Context& context,
                                                        HttpFrontOptions options);
  virtual ~HttpFront() = default;
  virtual const std::string& address() const = 0;  // with the real port
};

}  // namespace homeport::router
