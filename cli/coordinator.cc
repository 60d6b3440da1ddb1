#include "cli/coordinator.h"

#include <fmt/format.h>
#include <prometheus/registry.h>

#include "coordination/backends/coordination_server.h"
#include "coordination/backends/open.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/os/http.h"

namespace homeport::cli {

using core::Status;

Status ServeCoordinator(core::Context& context, const core::ClusterConfig& config, bool is_new,
                        const std::atomic<bool>& stop) {
  return ServeCoordinator(context, config, "", is_new, stop);
}

Status ServeCoordinator(core::Context& context, const core::ClusterConfig& config,
                        const std::string& region, bool is_new, const std::atomic<bool>& stop) {
  const core::RegionConfig* own = config.FindRegion(region);
  if (!region.empty() && (own == nullptr || own->store.kind != core::CoordinationKind::kEmbedded)) {
    return Status::BadRequest(
        fmt::format("--role coordinator takes --region only if the region has [region.store] kind "
                    "= \"embedded\" in {}",
                    config.file));
  }
  const core::CoordinationConfig& store = own != nullptr ? own->store : config.coordination;
  if (store.kind != core::CoordinationKind::kEmbedded) {
    return Status::BadRequest(fmt::format(
        "--role coordinator needs [coordination] kind = \"embedded\", but {} has \"{}\"",
        config.file, core::KindName(config.coordination.kind)));
  }
  const std::string dir = own != nullptr ? coordination::CoordinationDirectory(config, *own)
                                         : coordination::CoordinationDirectory(config);
  if (is_new) {
    RETURN_IF_ERROR(coordination::FormatCoordination(dir, config.cluster));
    core::LogInfo("formatted", {{"dir", dir}});
  }
  const auto registry = std::make_shared<prometheus::Registry>();
  ASSIGN_OR_RETURN(const auto server, coordination::CoordinationServer::Open(
                                          context, {.dir = dir,
                                                    .endpoint = store.ListenEndpoint(),
                                                    .cluster = config.cluster,
                                                    .registry = registry}));
  ASSIGN_OR_RETURN(const auto http, core::HttpServer::Start(
                                        store.ListenHttp(), registry, [] { return core::Health{}; },
                                        [] { return core::Health{}; }));
  return server->Run(stop);
}

}  // namespace homeport::cli
