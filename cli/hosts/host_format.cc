#include "cli/hosts/host_format.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <filesystem>

#include "cli/common/http_get.h"
#include "cli/hosts/etcd_member.h"
#include "cli/local/staged_directory.h"
#include "coordination/backends/coordination_server.h"
#include "core/io/directories.h"
#include "core/io/files.h"
#include "core/tls/cluster_tls.h"
#include "core/tls/security.h"
#include "daemon/bootstrap/bootstrap.h"
#include "daemon/coordination/seed.h"
#include "daemon/node/record_store.h"
#include "daemon/region/region_directory.h"
#include "daemon/region/region_host.h"
#include "quorum_queue/server/identity.h"

namespace homeport::cli {
namespace {

using core::RegionConfig;
using core::Role;

constexpr std::chrono::seconds kRecordTimeout{1};
constexpr std::chrono::seconds kServingRecordTimeout{15};

// A second disk with this id would be a rolled-back replica, which its region refuses to admit.
core::DiskId FirstDiskOf(const ClusterConfig& config, const RegionConfig& region, uint8_t replica) {
  const std::string name =
      fmt::format("{}/{}/{}", config.cluster, region.incarnation.value(), replica);
  return core::DiskId(XXH3_64bits(name.data(), name.size()) | 1);
}

quorum_queue::Identity ReplicaIdentity(const ClusterConfig& config, const HostProcess& replica) {
  return {config.cluster,
          replica.region->DirectoryName(),
          replica.region->incarnation,
          replica.info.number,
          {},
          config.shards};
}

bool IsFormatted(const HostProcess& process) {
  if (process.etcd != nullptr) return HasEtcdData(process);
  const auto file = core::FindAnyFile(process.directory);
  return file.ok() && file->has_value();
}

bool Is(const HostProcess& process, Role role) {
  return process.etcd == nullptr && process.info.role == role;
}

// The first node converts the region's directory into its own, and the others copy its rows.
bool HasRegionDirectory(const HostProcess& process) {
  return Is(process, Role::kNode) &&
         (process.info.number == 0 || process.info.number == process.region->nodes.front().number);
}

// Returns whether the regional store lists a copy of the rows for this node. Before the region's
// first start there is no store to ask, but if the region serves, it must respond.
Result<bool> HadCopy(const ClusterConfig& config, const HostProcess& node) {
  if (node.info.number == 0) return false;
  ASSIGN_OR_RETURN(const auto tls, core::OpenProcessTls(config, node.info));
  core::SetProcessSecurity({tls});
  // A former incarnation may still hold the nodes' ports, but never those of the replicas.
  const bool is_serving = std::ranges::any_of(node.region->replicas, [](const auto& replica) {
    const auto ready = HttpGet(replica.http, "/readyz", kRecordTimeout);
    return ready.ok() && ready->code == 200;
  });
  core::Context context;
  ASSIGN_OR_RETURN(const auto store,
                   router::RecordStore::Open(context, config, *node.region,
                                             is_serving ? kServingRecordTimeout : kRecordTimeout));
  const auto record = store->Read();
  if (!record.ok() && is_serving) {
    return Status::Unavailable(fmt::format("cannot find out whether {} has run before: {}",
                                           node.name, record.status().message()));
  }
  if (!record.ok() || !record->has_value()) return false;
  const replicator::NodeEntry* entry = (*record)->Find(replicator::NodeNumber(node.info.number));
  return entry != nullptr && entry->is_listed();
}

Status RefuseLost(const HostProcess& process) {
  return Status::Refused(fmt::format(
      "{} has run before, but {} is empty. Mount its disk or, if that is lost, add --replace to "
      "rebuild it from the other hosts",
      process.name, process.directory));
}

// Formats the processes that one region has on this host.
class RegionFormatter {
 public:
  RegionFormatter(const ClusterConfig& config, const RegionConfig& region,
                  std::vector<HostProcess> processes, const HostFormatOptions& options)
      : config_(config), region_(region), processes_(std::move(processes)), options_(options) {}

  Status Check() {
    for (const HostProcess& node : processes_) {
      if (!Is(node, Role::kNode)) continue;
      const auto lost = std::ranges::find_if(processes_, [&](const HostProcess& one) {
        return !IsFormatted(one) && (!Is(one, Role::kReplica) || IsInUse(one));
      });
      if (lost == processes_.end()) continue;
      ASSIGN_OR_RETURN(const bool has_run, HadCopy(config_, node));
      if (has_run && !options_.replace) return RefuseLost(*lost);
      // A region that rejoins on wiped disks is new, although the host is being replaced.
      replace_ = replace_ || has_run || (options_.replace && region_.bootstrap_from.empty());
      if (!replace_ && NeedsRegionDirectory(node) && NeedsSeed()) {
        RETURN_IF_ERROR(ReadSeed().status());
      }
    }
    return {};
  }

  Status Format() const {
    const auto first = std::ranges::find_if(
        processes_, [&](const HostProcess& one) { return NeedsRegionDirectory(one); });
    if (first != processes_.end() && !replace_) return FormatWithRegionDirectory();
    for (const HostProcess& process : processes_) {
      if (!IsFormatted(process)) RETURN_IF_ERROR(FormatOne(process, process.directory));
    }
    return {};
  }

 private:
  bool NeedsRegionDirectory(const HostProcess& process) const {
    return HasRegionDirectory(process) &&
           !core::Exists(config_.DirectoryOf(region_) + "/IDENTITY") &&
           !core::Exists(process.directory + "/IDENTITY");
  }
  bool NeedsSeed() const {
    return !config_.restored_from.empty() && region_.bootstrap_from.empty();
  }
  // A replica of a group that is still to be added formats its own directory.
  bool IsInUse(const HostProcess& replica) const {
    const auto group = quorum_queue::GroupId((replica.info.number + 2) / 3);
    const router::GroupStanding standing = router::StandingOf(config_, region_, group);
    return standing == router::GroupStanding::kMember ||
           standing == router::GroupStanding::kUnknown;
  }

  Result<router::Seed> ReadSeed() const {
    if (!options_.seed.empty()) {
      return router::ReadSeed(options_.seed + '/' + router::kSeedFile, config_);
    }
    return Status::BadRequest(fmt::format(
        "the cluster was restored from a backup, and {} starts on this host; copy the plan's "
        "directory seed here, and name it with --seed",
        region_.name));
  }

  Status FormatOne(const HostProcess& process, const std::string& dir) const {
    if (process.etcd != nullptr) return replace_ ? ReplaceEtcdMember(process) : Status();
    if (Is(process, Role::kCoordinator) || process.info.number == 0) {
      if (!replace_) return coordination::FormatCoordination(dir, config_.cluster);
      return Status::Refused(
          fmt::format("{} had the only copy of its data; fail {} over and let it rejoin",
                      process.name, region_.name));
    }
    if (!Is(process, Role::kReplica) || !IsInUse(process)) return {};
    quorum_queue::Identity identity = ReplicaIdentity(config_, process);
    if (replace_) return quorum_queue::FormatForReplace(dir, identity, {}).status();
    identity.disk = FirstDiskOf(config_, region_, process.info.number);
    return quorum_queue::FormatReplica(dir, identity);
  }

  // The region's directory contains the others, so they all appear at once.
  Status FormatWithRegionDirectory() const {
    const std::string dir = config_.DirectoryOf(region_);
    if (NeedsSeed()) RETURN_IF_ERROR(CopyStore(options_.seed + "/store", dir + "/store", false));
    return CreateStaged(dir, region_.DirectoryName(), "IDENTITY", [&](const std::string& staging) {
      ClusterConfig staged = config_;
      staged.data = staging;
      return FillStaged(staged);
    });
  }

  Status FillStaged(const ClusterConfig& staged) const {
    const std::string dir = staged.DirectoryOf(region_);
    std::vector<core::DiskId> disks;
    disks.reserve(region_.replicas.size());
    for (size_t i = 0; i < region_.replicas.size(); ++i) {
      disks.push_back(FirstDiskOf(config_, region_, region_.NumberOfReplica(i)));
    }
    RETURN_IF_ERROR(router::FormatRegion(staged, region_.name, disks));
    for (const HostProcess& process : processes_) {
      if (Is(process, Role::kNode) || IsFormatted(process)) continue;
      RETURN_IF_ERROR(
          FormatOne(process, staged.data + process.directory.substr(config_.data.size())));
    }
    if (NeedsSeed()) {
      ASSIGN_OR_RETURN(const router::Seed seed, ReadSeed());
      return core::WriteFileAtomically(dir + '/' + router::kSeedFile, router::EncodeSeed(seed));
    }
    if (region_.bootstrap_from.empty()) return {};
    return router::AskForBootstrap(dir, region_.bootstrap_from);
  }

  const ClusterConfig& config_;
  const RegionConfig& region_;
  const std::vector<HostProcess> processes_;
  const HostFormatOptions& options_;
  bool replace_ = false;  // Check decides it.
};

Status FormatGlobalStore(const ClusterConfig& config, const HostProcess& store, bool replace) {
  if (IsFormatted(store)) return {};
  if (store.etcd != nullptr) return replace ? ReplaceEtcdMember(store) : Status();
  if (!replace) return coordination::FormatCoordination(store.directory, config.cluster);
  return Status::Refused(
      "the embedded coordination store had its only copy on this host; see "
      "docs/operate/operations.md");
}

}  // namespace

Status FormatHost(const ClusterConfig& config, const std::string& host,
                  const HostFormatOptions& options) {
  const std::vector<HostProcess> all = HostProcessesOf(config, host);
  std::vector<RegionFormatter> regions;
  for (const RegionConfig& region : config.regions) {
    if (IsFormerIncarnation(region)) continue;
    std::vector<HostProcess> own = all;
    std::erase_if(own, [&](const HostProcess& one) { return one.region != &region; });
    RETURN_IF_ERROR(regions.emplace_back(config, region, std::move(own), options).Check());
  }
  for (const HostProcess& one : all) {
    const bool is_missing = one.region == nullptr && one.etcd != nullptr && !IsFormatted(one);
    if (is_missing && !options.replace && IsKnownToOtherMembers(one)) return RefuseLost(one);
  }
  RETURN_IF_ERROR(core::MakeDirectories(config.data));
  for (const RegionFormatter& region : regions) RETURN_IF_ERROR(region.Format());
  for (const HostProcess& process : all) {
    if (process.region != nullptr) continue;
    RETURN_IF_ERROR(FormatGlobalStore(config, process, options.replace));
  }
  return {};
}

std::vector<HostProcess> RunnableProcessesOf(const ClusterConfig& config, const std::string& host) {
  std::vector<HostProcess> processes = HostProcessesOf(config, host);
  std::erase_if(processes, [](const HostProcess& one) {
    return one.region != nullptr && IsFormerIncarnation(*one.region) && !IsFormatted(one);
  });
  return processes;
}

Status CopyStore(const std::string& from, const std::string& to, bool link) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, core::ListDirectory(from));
  RETURN_IF_ERROR(core::MakeDirectories(to));
  RETURN_IF_ERROR(core::RemoveFiles(to));
  for (const std::string& name : names) {
    const std::string source = fmt::format("{}/{}", from, name);
    const std::string target = fmt::format("{}/{}", to, name);
    if (!std::filesystem::is_regular_file(source)) continue;
    if (link && name.ends_with(".sst") && ::link(source.c_str(), target.c_str()) == 0) continue;
    std::error_code error;
    std::filesystem::copy_file(source, target, error);
    const int fd = error ? -1 : ::open(target.c_str(), O_RDONLY | O_CLOEXEC);
    const bool is_durable = fd >= 0 && ::fsync(fd) == 0;
    if (fd >= 0) ::close(fd);
    if (!is_durable) {
      return Status::Io(fmt::format("cannot copy {} to {}: {}", source, target,
                                    error ? error.message() : "it cannot be synced"));
    }
  }
  return core::SyncDirectory(to);
}

}  // namespace homeport::cli
