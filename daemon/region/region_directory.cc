#include "daemon/region/region_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "daemon/coordination/region_coordination.h"
#include "daemon/region/region_host.h"
#include "daemon/upkeep/memory_plan.h"
#include "quorum_queue/server/identity.h"
#include "replicator/node/region_record.h"
#include "replicator/relay_streams/relay_record.h"

namespace homeport::router {

using core::Result;
using core::Status;

namespace {

std::string GrantsFile(const std::string& dir) {
  return dir + "/GRANTS";
}

std::string OverFile(const std::string& dir) {
  return dir + "/OVER";
}

quorum_queue::Identity IdentityOf(const core::ClusterConfig& config,
                                  const core::RegionConfig& region) {
  quorum_queue::Identity identity;
  identity.cluster = config.cluster;
  identity.region = region.DirectoryName();
  identity.incarnation = region.incarnation;
  identity.shards = config.shards;
  return identity;
}

// A node keeps a copy of the region's record, which may be out of date if the node is down.
std::optional<quorum_queue::GrantRecord> GrantsOnThisMachine(const core::ClusterConfig& config,
                                                             const core::RegionConfig& region) {
  const auto store = quorum_queue::LocalGrantStore::Open(GrantsFile(config.DirectoryOf(region)),
                                                         region.incarnation);
  if (store.ok())
    return quorum_queue::GrantRecord{region.incarnation, 0, (*store)->last_group(),
                                     (*store)->groups()};
  std::optional<replicator::RegionRecord> newest;
  for (const core::NodeConfig& node : region.nodes) {
    const auto bytes = core::ReadFile(config.DirectoryOf(region, node) + '/' + kRecordFile);
    const auto record = bytes.ok() ? replicator::DecodeRegionRecord(*bytes) : bytes.status();
    if (record.ok() && (!newest || record->version > newest->version)) newest = *record;
  }
  return newest ? std::optional(newest->grants) : std::nullopt;
}

}  // namespace

Status FormatRegion(const core::ClusterConfig& config, const std::string& name,
                    const std::vector<core::DiskId>& disks) {
  const core::RegionConfig* region = config.FindRegion(name);
  if (region == nullptr) {
    return Status::BadRequest(fmt::format("{} has no region {}", config.file, name));
  }
  if (disks.size() != region->replicas.size()) {
    return Status::BadRequest(
        fmt::format("region {} has {} replicas, each with a disk, but {} disks were given", name,
                    region->replicas.size(), disks.size()));
  }
  std::vector<quorum_queue::Group> groups(disks.size() / 3);
  for (size_t i = 0; i < disks.size(); ++i) {
    if (region->replicas[i].group != i / 3 + 1) {
      return Status::BadRequest(
          fmt::format("{}: a new region's replica groups must be numbered 1, 2, 3 ...; found {}",
                      config.file, region->replicas[i].group));
    }
    groups[i / 3].disks[i % 3] = disks[i];
  }
  const std::string dir = config.DirectoryOf(*region);
  RETURN_IF_ERROR(quorum_queue::FormatReplica(dir, IdentityOf(config, *region)));
  return quorum_queue::LocalGrantStore::Create(GrantsFile(dir), region->incarnation, groups);
}

Result<std::vector<quorum_queue::QueueClient::Endpoint>> EndpointsOf(
    const core::RegionConfig& region, const std::vector<quorum_queue::Group>& groups) {
  std::vector<quorum_queue::QueueClient::Endpoint> endpoints;
  for (const quorum_queue::Group& group : groups) {
    const auto id = static_cast<uint16_t>(group.id.value());
    for (uint8_t slot = 0; slot < 3; ++slot) {
      std::string endpoint = group.endpoints[slot];
      const auto configured =
          region.FindReplica(quorum_queue::NumberOf(group.id, slot) + uint64_t{1});
      if (endpoint.empty() && configured) endpoint = region.replicas[*configured].endpoint;
      if (endpoint.empty()) {
        return Status::BadRequest(fmt::format(
            "region {} has a replica group {}, but the configuration does not list its replicas",
            region.name, group.id.value()));
      }
      endpoints.push_back({{id, slot}, std::move(endpoint)});
    }
  }
  return endpoints;
}

quorum_queue::QueueKeeperOptions KeeperOptionsOf(const core::ClusterConfig& config,
                                                 const core::RegionConfig& region) {
  quorum_queue::QueueKeeperOptions options;
  options.region = region.name;
  options.find_endpoints = [&region](const auto& groups) { return EndpointsOf(region, groups); };
  for (uint16_t shard = 0; shard < config.shards; ++shard) {
    options.streams.emplace_back(region.incarnation, core::ShardId(shard));
  }
  for (uint16_t shard = 0; shard < config.shards && !region.nodes.empty(); ++shard) {
    options.streams.push_back(replicator::RelayStreamOf(region.incarnation, core::ShardId(shard)));
  }
  options.regrouper.cluster = config.cluster;
  options.regrouper.incarnation = region.incarnation;
  options.lives = std::make_shared<quorum_queue::LocalLifeStore>(
      config.DirectoryOf(region) + "/LIVES", region.incarnation);
  return options;
}

GroupStanding StandingOf(const core::ClusterConfig& config, const core::RegionConfig& region,
                         quorum_queue::GroupId group) {
  const auto grants = GrantsOnThisMachine(config, region);
  if (!grants) return GroupStanding::kUnknown;
  if (group > grants->last_group) return GroupStanding::kNew;
  const std::vector<quorum_queue::Group>& groups = grants->groups;
  const bool is_member =
      std::any_of(groups.begin(), groups.end(), [&](const auto& one) { return one.id == group; });
  return is_member ? GroupStanding::kMember : GroupStanding::kRetired;
}

Result<RegionDirectory> OpenRegionDirectory(core::Context& context,
                                            const core::ClusterConfig& config,
                                            const core::RegionConfig& region,
                                            std::function<void()> wake) {
  RegionDirectory opened;
  opened.dir = config.DirectoryOf(region);
  if (!core::Exists(opened.dir)) {
    return Status::Unavailable(
        fmt::format("region {} has no directory {}: is the disk mounted? For a new cluster, "
                    "`homeport init` creates it",
                    region.name, opened.dir));
  }
  ASSIGN_OR_RETURN(opened.lock, core::DirectoryLock::Take(opened.dir));
  ASSIGN_OR_RETURN(const quorum_queue::Identity found, quorum_queue::ReadIdentity(opened.dir));
  RETURN_IF_ERROR(quorum_queue::CheckIdentity(opened.dir, IdentityOf(config, region), found));
  if (core::Exists(OverFile(opened.dir))) {
    ASSIGN_OR_RETURN(std::string why, core::ReadFile(OverFile(opened.dir)));
    return Status::Fenced(std::move(why));
  }
  ASSIGN_OR_RETURN(opened.grant_store,
                   quorum_queue::LocalGrantStore::Open(GrantsFile(opened.dir), region.incarnation));
  ASSIGN_OR_RETURN(opened.ids, JoinCoordination(context, config, region, opened.grant_store.get()));
  RETURN_IF_ERROR(core::MakeDirectories(opened.dir + "/store"));
  RETURN_IF_ERROR(core::MakeDirectories(opened.dir + "/relay"));
  ASSIGN_OR_RETURN(opened.store,
                   core::RocksStore::OpenWith(opened.dir + "/store", MemoryPlanOf(config).store));
  ASSIGN_OR_RETURN(opened.relay, replicator::RelayLog::Open(opened.dir + "/relay", std::move(wake),
                                                            config.segment_bytes, 0,
                                                            config.messaging.SegmentAgeMax()));
  // Last: a grant fences whoever wrote before.
  ASSIGN_OR_RETURN(opened.keeper_grant, opened.grant_store->TakeGrant());
  for (uint16_t shard = 0; shard < config.shards; ++shard) {
    ASSIGN_OR_RETURN(opened.grants.emplace_back(), opened.grant_store->TakeGrant());
  }
  return opened;
}

Status MarkOver(const std::string& dir, const std::string& why) {
  return core::WriteFileAtomically(OverFile(dir), why);
}

}  // namespace homeport::router
