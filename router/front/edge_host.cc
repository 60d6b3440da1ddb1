#include "router/front/edge_host.h"

#include <prometheus/gauge.h>
#include <prometheus/registry.h>
#include "core/config/advertised.h"
#include "core/io/log.h"
#include "core/io/socket_address.h"
#include "core/os/http.h"
#include "router/front/client_listener.h"
#include "router/front/http_front.h"

namespace homeport::router {

core::Status ServeEdge(core::Context& context, const GatewayHostOptions& options,
                       const std::atomic<bool>& stop) {
  RETURN_IF_ERROR(CheckProcessSecurity(options.config));
  HttpFrontOptions wanted;
  wanted.config = core::WithAdvertisedHosts(options.config, core::AddressOfThisMachine());
  wanted.region = options.region;
  wanted.address = options.api;
  wanted.gateway = wanted.config.FindRegion(options.region)->gateway;
  wanted.registry = std::make_shared<prometheus::Registry>();
  wanted.is_edge = true;
  prometheus::Gauge& regions_up = prometheus::BuildGauge()
                                      .Name("homeport_edge_regions_up")
                                      .Help("Regions that respond to this edge.")
                                      .Register(*wanted.registry)
                                      .Add({});
  wanted.on_regions_up = [&](size_t count) { regions_up.Set(static_cast<double>(count)); };
  const auto ready = [&] {
    return regions_up.Value() > 0 ? core::Health() : core::Health{false, "no region responds"};
  };
  ASSIGN_OR_RETURN(const auto front, HttpFront::Start(context, wanted));
  ASSIGN_OR_RETURN(const auto http,
                   core::HttpServer::Start(
                       options.http, wanted.registry, [] { return core::Health(); }, ready));
  core::LogInfo("edge_started", {{"api", front->address()}, {"http", http->address()}});
  stop.wait(false);
  return {};
}

}  // namespace homeport::router
