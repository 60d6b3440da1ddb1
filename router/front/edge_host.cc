#include "router/front/edge_host.h"

#include <prometheus/gauge.h>
#include <prometheus/registry.h>
#include <algorithm>
#include <thread>
#include "core/config/advertised.h"
#include "core/io/clock.h"
#include "core/io/log.h"
#include "core/io/socket_address.h"
#include "core/os/http.h"
#include "router/client/client.h"
#include "router/front/client_listener.h"
#include "router/front/http_front.h"

namespace homeport::router {

namespace {

constexpr std::chrono::seconds kAskForRegionsEvery{5};

// Adds the incarnations that the cluster has gained, and returns whether there are any.
bool LearnRegions(core::ClusterConfig* config) {
  ClientOptions options;
  options.timeout = std::chrono::seconds(3);
  for (const core::RegionConfig& region : config->regions) {
    options.gateways.push_back({"", {}, region.gateway, config->NodesSeenFrom("", region)});
  }
  const auto client = Client::Connect(options);
  const auto is_new = [&](const GatewayAddress& one) {
    return config->FindRegion(one.incarnation) == nullptr;
  };
  if (!client.ok() || std::ranges::none_of((*client)->regions(), is_new)) return false;
  for (const GatewayAddress& told : (*client)->regions()) {
    const auto known =
        std::ranges::find(config->regions, told.incarnation, &core::RegionConfig::incarnation);
    if (known != config->regions.end()) known->name = told.region;  // A rejoin renames it.
    if (!is_new(told)) continue;
    core::RegionConfig& added = config->regions.emplace_back();
    added.name = told.region;
    added.incarnation = told.incarnation;
    added.gateway = told.endpoint;
    for (const std::string& node : told.nodes) added.nodes.emplace_back().gateway = node;
    core::LogInfo("membership_changed", {{"region", told.region}});
  }
  return true;
}

}  // namespace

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
  ASSIGN_OR_RETURN(auto front, HttpFront::Start(context, wanted));
  ASSIGN_OR_RETURN(const auto http,
                   core::HttpServer::Start(
                       options.http, wanted.registry, [] { return core::Health(); }, ready));
  core::LogInfo("edge_started", {{"api", front->address()}, {"http", http->address()}});
  wanted.address = front->address();
  for (core::Instant ask_at; !stop; std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
    if (core::SteadyNow() < ask_at) continue;
    ask_at = core::SteadyNow() + kAskForRegionsEvery;
    if (!LearnRegions(&wanted.config)) continue;
    // A frontend's regions are fixed, so it is replaced, and its clients reconnect.
    if (wanted.config.FindRegion(wanted.region) == nullptr)
      wanted.region = wanted.config.regions.back().name;
    wanted.gateway = wanted.config.FindRegion(wanted.region)->gateway;
    front.reset();
    ASSIGN_OR_RETURN(front, HttpFront::Start(context, wanted));
  }
  return {};
}

}  // namespace homeport::router
