// RegionAdmin is an operator's access to one region with nodes: to the reports of its nodes, and to
// its record in the regional store.
//
// Not thread safe.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "cli/admin/node_table.h"
#include "cli/common/cluster.h"
#include "daemon/node/record_store.h"

namespace homeport::cli {

inline constexpr const char* kSeeZones = "see `homeport node list` and docs/operate/zones.md";

// "sh/a" on the command line. `part` is empty if only a region was named.
struct Target {
  std::string region;
  std::string part;
};
Target SplitTarget(const std::string& text);

// Returns the region, or kBadRequest if the configuration lacks it or gives it no nodes.
Result<const core::RegionConfig*> RegionWithNodes(const ClusterConfig& config,
                                                  const std::string& name);
// Returns kBadRequest unless a node or a replica of the region is in that zone.
Status CheckZone(const core::RegionConfig& region, const std::string& zone);

class RegionAdmin {
 public:
  // Returns what the caller still waits for, or an empty string.
  using Awaited = std::function<std::string(const router::RegionReport&)>;

  // Fails unless the cluster accepts the secret in the configuration.
  static Result<std::unique_ptr<RegionAdmin>> Open(const Globals& globals,
                                                   const std::string& region);

  const ClusterConfig& config() const { return connection_.config; }
  const core::RegionConfig& region() const { return *region_; }
  router::Client& client() const { return *connection_.client; }
  router::RecordStore& store() const { return *store_; }

  Result<router::RegionReport> Report() const { return client().ReportOf(region_->name); }
  // Returns the first report for which `awaited` is empty, or kUnavailable after `wait`.
  Result<router::RegionReport> Await(core::Duration wait, const Awaited& awaited) const;
  // Changes the record, and waits until no shard has its primary on a node that is out of service.
  Result<router::RegionReport> ChangeAndAwait(const router::RecordStore::Edit& edit,
                                              core::Duration wait) const;
  // Blocks or unblocks a zone. Blocking is refused unless a caught-up node in service remains.
  Result<router::RegionReport> SetBlocked(const std::string& zone, bool is_blocked,
                                          core::Duration wait) const;
  // Returns kRefused unless a node outside `zone` is up, caught up and in service.
  Status CheckOthersServe(const std::string& zone) const;
  // Writes the outcome of a command that has changed the region to the journal.
  void WriteJournal(const std::string& kind, const std::string& what, const Status& outcome) const;
  void PrintNodes(Format format, const router::RegionReport& report) const;

 private:
  RegionAdmin() = default;

  core::Context context_;
  Connection connection_;
  const core::RegionConfig* region_ = nullptr;
  std::unique_ptr<router::RecordStore> store_;
};

// Returns what keeps the shards from being where the placement wants them, or an empty string.
std::string WhyUnbalanced(const router::RegionReport& report, core::Placement placement);
// Returns kRefused if `record` lists a copy for `leaving`, unless it lists two others that `report`
// shows as caught up. A node that is down may still have its rows, so it gets no exception.
Status CheckTwoCopiesRemain(const replicator::RegionRecord& record,
                            const router::RegionReport& report, replicator::NodeNumber leaving);

}  // namespace homeport::cli
