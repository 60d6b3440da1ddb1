#include "core/config/advertised.h"

#include <optional>
#include <utility>

#include "core/config/addresses.h"

namespace homeport::core {
namespace {

bool IsLoopbackHost(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

std::string PublicHostOf(const RegionConfig& region, const std::string& this_machine) {
  for (const auto& where :
       {SplitEndpoint(region.gateway), SplitHostPort(region.api), SplitHostPort(region.http)}) {
    if (where && !IsWildcardHost(where->host) && !IsLoopbackHost(where->host)) return where->host;
  }
  return this_machine;
}

}  // namespace

ClusterConfig WithAdvertisedHosts(ClusterConfig config, const std::string& this_machine) {
  for (RegionConfig& region : config.regions) {
    const std::string host = PublicHostOf(region, this_machine);
    if (const auto api = SplitHostPort(region.api); api && IsWildcardHost(api->host)) {
      region.api_listen = region.ListenApi();
      region.api = JoinHostPort({host, api->port});
    }
    const auto gateway = SplitEndpoint(region.gateway);
    if (!gateway || !IsWildcardHost(gateway->host)) continue;
    region.gateway_listen = region.ListenGateway();
    const std::string wildcard =
        std::exchange(region.gateway, "tcp://" + JoinHostPort({host, gateway->port}));
    for (PathConfig& path : config.paths) {
      if (path.to == wildcard) path.to = region.gateway;
    }
  }
  return config;
}

}  // namespace homeport::core
