#include "cli/daemon_region.h"

#include <utility>

#include "cli/common/versions.h"
#include "core/io/clock.h"
#include "core/io/log.h"
#include "core/os/http.h"
#include "core/tls/cluster_tls.h"
#include "daemon/bootstrap/bootstrap.h"
#include "daemon/coordination/membership_watch.h"
#include "daemon/coordination/seed.h"
#include "daemon/node/serve_node.h"
#include "daemon/region/region_host.h"
#include "daemon/tail/tail_host.h"

namespace homeport::cli {
namespace {

Status ServeUntil(core::Context& context, const ClusterConfig& config,
                  const core::RegionConfig& region, uint8_t node, const std::atomic<bool>& stop) {
  if (node == 0 || node == region.nodes.front().number) {
    RETURN_IF_ERROR(router::SeedCoordination(context, config, region, stop));
    if (stop) return {};
  }
  if (node != 0) return router::ServeNode(context, config, region.name, node, stop);
  const Status begun = router::Bootstrap(context, config, region, stop);
  if (stop) return {};
  RETURN_IF_ERROR(begun);
  const auto host = router::RegionHost::Open(context, {config, region.name});
  if (host.ok()) return (*host)->Run(stop);
  if (host.status().code() != core::Code::kFenced) return host.status();
  // The region was failed over, and its disks may have entries that no other region has.
  return router::ServeTail(context, config, region, host.status().message(), stop);
}

// TLS checks each server's certificate against the configuration, so it must know the new regions.
Status ReopenTls(const ClusterConfig& config, const core::RegionConfig& region, uint8_t node) {
  core::Security security = core::ProcessSecurity();
  ASSIGN_OR_RETURN(security.tls,
                   core::OpenProcessTls(config, {core::Role::kNode, region.DirectoryName(), node}));
  core::SetProcessSecurity(std::move(security));
  return {};
}

}  // namespace

void PublishVersion(const ClusterConfig& config) {
  static const int64_t started_ms = core::WallNow().count();
  core::SetProcessDescription(DescribeProcess(config, started_ms));
}

Status ServeRegion(core::Context& context, ClusterConfig config, core::Incarnation incarnation,
                   uint8_t node, DaemonSignals* signals, bool* is_removed) {
  router::MembershipWatch watch(config, [signals] { signals->Interrupt(); });
  while (true) {
    Status ended =
        ServeUntil(context, config, *config.FindRegion(incarnation), node, signals->stop());
    if (!ended.ok() || !signals->Resume()) return ended;
    if (auto changed = watch.Take()) config = std::move(*changed);
    const core::RegionConfig& region = *config.FindRegion(incarnation);
    core::LogInfo("membership_changed", {{"region", region.name}});
    *is_removed = config.IsRemoved(incarnation);
    if (*is_removed) return Status::Refused("its region has been removed from the cluster");
    if (node != 0 && region.FindNode(node) == nullptr) {
      return Status::BadRequest("the published membership does not have this node");
    }
    RETURN_IF_ERROR(ReopenTls(config, region, node));
    PublishVersion(config);
  }
}

}  // namespace homeport::cli
