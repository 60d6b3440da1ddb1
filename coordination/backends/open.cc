#include "coordination/backends/open.h"

#include <fmt/format.h>

#include "coordination/backends/embedded_client.h"
#include "coordination/backends/etcd_client.h"
#include "core/io/files.h"

namespace homeport::coordination {

core::Result<std::unique_ptr<CoordinationClient>> OpenCoordination(
    core::Context& context, const core::ClusterConfig& config) {
  switch (config.coordination.kind) {
    case core::CoordinationKind::kEmbedded:
      return OpenEmbedded(context, config.cluster, config.coordination.endpoints[0]);
    case core::CoordinationKind::kEtcd:
      return OpenEtcd(config.cluster, config.coordination.endpoints);
    case core::CoordinationKind::kNone:
      break;
  }
  return core::Status::BadRequest(
      fmt::format("{} has no [coordination]: this cluster has no coordination store", config.file));
}

Token NewToken() {
  return Token(core::RandomBits() | 1);  // 0 is none
}

}  // namespace homeport::coordination
