// Failover: what its verbs share: what is asked of regions and of the coordination store.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cli/common/cluster.h"
#include "cli/failover/failover_plan.h"
#include "coordination/backends/blocking.h"
#include "coordination/registry/takeover_registry.h"

namespace homeport::cli {

// Who shall go on for whom. The dead ascend by incarnation.
struct FailoverSides {
  std::vector<const core::RegionConfig*> dead;
  const core::RegionConfig* heir = nullptr;
  bool IsDead(const std::string& region) const;
};

class FailoverCluster {
 public:
  // kBadRequest when there is no coordination store. `sides`: by names.
  static Result<std::unique_ptr<FailoverCluster>> Connect(const Globals& globals,
                                                          const std::string& heir);
  const ClusterConfig& config() const { return connection_.config; }
  router::Client& client() { return *connection_.client; }
  core::Context& context() { return context_; }
  coordination::BlockingStore& store() { return *store_; }

  // What the coordination store says now.
  Result<coordination::TakeoverView> View();
  // Of all that are neither given up nor dead, in the order of the configuration. kUnavailable when
  // one does not answer: it would have to take part.
  Result<std::vector<router::RegionReport>> LiveReports(const FailoverSides& sides);
  // All there is to know before a takeover. Refuses one that cannot be.
  Result<FailoverFacts> Gather(const FailoverSides& sides);

 private:
  FailoverCluster() = default;
  Status CheckSides(const FailoverSides& sides, const coordination::TakeoverView& view,
                    const std::vector<router::RegionReport>& live);

  core::Context context_;
  Connection connection_;
  std::unique_ptr<coordination::BlockingStore> store_;
  coordination::RowMap rows_;
};

}  // namespace homeport::cli
