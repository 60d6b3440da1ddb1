// RegionDirectory: what a region keeps on its own disk, opened for the one process that may run it.
//
//   <data>/<region>/LOCK, IDENTITY, GRANTS, store/, relay/, and OVER if it must not serve any more
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/config/config.h"
#include "core/io/files.h"
#include "core/messaging/evaluate/evaluator.h"
#include "core/net/socket.h"
#include "core/os/rocks_store.h"
#include "quorum_queue/client/local_grant_store.h"
#include "quorum_queue/client/queue_endpoint.h"
#include "quorum_queue/keeper/queue_keeper.h"
#include "replicator/relay/relay_log.h"

namespace homeport::router {

// In a node's directory: the last record of the region that the node has seen.
inline constexpr char kRecordFile[] = "RECORD";

struct RegionDirectory {
  std::string dir;
  std::unique_ptr<core::DirectoryLock> lock;
  std::unique_ptr<core::RocksStore> store;
  std::unique_ptr<replicator::RelayLog> relay;
  std::unique_ptr<quorum_queue::LocalGrantStore> grant_store;
  quorum_queue::Grant keeper_grant;         // taken before those of the shards
  std::vector<quorum_queue::Grant> grants;  // fresh, one per shard
  core::IdRange ids;                        // reserved for this start
};

// Where the replicas of these groups are: as the grant record says, or else the configuration.
// kBadRequest when neither does. A slot's group is the group's id.
core::Result<std::vector<quorum_queue::QueueClient::Endpoint>> EndpointsOf(
    const core::RegionConfig& region, const std::vector<quorum_queue::Group>& groups);

// What the keeper of this region's queue is told in any case; the grants are its owner's. `config`
// and `region` outlive it.
quorum_queue::QueueKeeperOptions KeeperOptionsOf(const core::ClusterConfig& config,
                                                 const core::RegionConfig& region);

// Where a group of the configuration stands, by the grant record on this machine's disk.
enum class GroupStanding : uint8_t {
  kUnknown,  // the region's directory is on another machine
  kNew,      // it never was in the record: nobody ever promised anything there
  kMember,
  kRetired,
};
GroupStanding StandingOf(const core::ClusterConfig& config, const core::RegionConfig& region,
                         quorum_queue::GroupId group);

// Waits a while for the coordination store (region_coordination.h), which may refuse. `wake`: of
// the relay log. kBadRequest when the directory is of another cluster, region or incarnation;
// kFenced when it must not serve any more.
core::Result<RegionDirectory> OpenRegionDirectory(core::Context& context,
                                                  const core::ClusterConfig& config,
                                                  const core::RegionConfig& region,
                                                  std::function<void()> wake);

// From now on nobody serves from the directory `dir`, whose lock the caller has; `why` is told to
// who tries.
core::Status MarkOver(const std::string& dir, const std::string& why);

}  // namespace homeport::router
