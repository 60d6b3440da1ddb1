#include "coordination/backends/open.h"

#include <fmt/format.h>

#include "coordination/backends/embedded_client.h"
#include "coordination/backends/etcd_client.h"
#include "core/io/files.h"

namespace homeport::coordination {

core::Result<std::unique_ptr<CoordinationClient>> OpenCoordination(
    core::Context& context, const core::ClusterConfig& config) {
  if (config.coordination.kind != core::CoordinationKind::kNone) {
    return OpenStore(context, config.cluster, config.coordination);
  }
  return core::Status::BadRequest(
      fmt::format("{} has no [coordination]: this cluster has no coordination store", config.file));
}

core::Result<std::unique_ptr<CoordinationClient>> OpenStore(core::Context& context,
                                                            const std::string& cluster,
                                                            const core::CoordinationConfig& store) {
  if (store.kind == core::CoordinationKind::kEtcd)
    return OpenEtcd(cluster, store.endpoints, store.etcd);
  return OpenEmbedded(context, cluster, store.endpoints.at(0));
}

Token NewToken() {
  return Token(core::RandomBits() | 1);  // 0 is none
}

}  // namespace homeport::coordination
