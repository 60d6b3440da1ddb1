#include "cli/backup/restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "cli/backup/restored_rows.h"
#include "cli/backup/stream_archive.h"
#include "cli/hosts/host_format.h"
#include "cli/hosts/layout.h"
#include "cli/hosts/plan.h"
#include "cli/local/make_cluster.h"
#include "cli/security/cert_store.h"
#include "coordination/backends/coordination_server.h"
#include "coordination/backends/open.h"
#include "coordination/registry/takeover_registry.h"
#include "core/config/membership.h"
#include "core/io/directories.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

namespace fs = std::filesystem;
using core::RegionConfig;

// It exists from the first write to the last, and lets a second attempt delete what the first left.
constexpr const char* kRestoringMark = "RESTORING";
constexpr const char* kOutsideKeysFile = "issuer-keys";
// The new incarnations begin a random distance above the old ones. Numbers that the original has
// given out since the backup are below them, and another restore is unlikely to choose the same.
constexpr uint64_t kIncarnationGapMin = 100;
constexpr uint64_t kIncarnationGapRange = 4000;

int64_t StateOf(const BackupRepository& repository, const Manifest& backup, int64_t until_ms) {
  return std::min(until_ms,
                  std::max(backup.taken_ms, ArchiveEndOf(repository.StreamsOf(backup.id))));
}

Result<Manifest> ChooseBackup(const BackupRepository& repository, const RestoreOptions& options) {
  ASSIGN_OR_RETURN(std::vector<std::string> ids, repository.Ids());
  if (!options.id.empty()) ids = {options.id};
  std::optional<Manifest> best;
  for (auto id = ids.rbegin(); id != ids.rend(); ++id) {
    Result<Manifest> backup = repository.Read(*id);
    // A newer backup is never passed over silently.
    if (!backup.ok() && !best) return backup.status();
    if (!backup.ok() || backup->taken_ms > options.until_ms) continue;
    if (!best || StateOf(repository, *backup, options.until_ms) >
                     StateOf(repository, *best, options.until_ms)) {
      best = std::move(backup).value();
    }
  }
  if (best) return std::move(*best);
  return Status::BadRequest(fmt::format("--until {} is before {}, the oldest backup to choose from",
                                        FormatTime(options.until_ms), ids.front()));
}

// Returns the regions that were live when the backup was taken.
std::vector<RegionConfig> LiveRegionsOf(const ClusterConfig& original, const Manifest& backup) {
  std::vector<RegionConfig> live = original.regions;
  std::erase_if(live, IsFormerIncarnation);
  const auto row = backup.coordination.find(std::string(coordination::kTakeoversKey));
  if (row == backup.coordination.end()) return live;
  if (const auto record = coordination::DecodeTakeoverRecord(row->second); record.ok()) {
    const core::Takeovers known =
        record->state.committed.Prefix(std::min(backup.failovers, record->state.committed.count()));
    std::erase_if(live, [&](const RegionConfig& one) { return known.IsDead(one.incarnation); });
  }
  return live;
}

Result<core::Incarnation> FirstNewIncarnation(const ClusterConfig& original,
                                              const Manifest& backup) {
  core::Incarnation highest;
  for (const auto* one : original.AllIncarnations()) highest = std::max(highest, one->incarnation);
  for (const auto& [key, value] : backup.coordination) {
    if (!key.starts_with(coordination::kIncarnationsPrefix)) continue;
    ASSIGN_OR_RETURN(const auto record, coordination::DecodeIncarnation(value));
    highest = std::max(highest, record.number);
  }
  const uint64_t first =
      highest.value() + kIncarnationGapMin + core::RandomBits() % kIncarnationGapRange;
  if (first + core::kRegionsMax <= UINT16_MAX)
    return core::Incarnation(static_cast<uint16_t>(first));
  return Status::Refused("the cluster has no incarnation numbers left");
}

// Returns the original's settings, without its regions, addresses and credentials.
ClusterConfig BaseOf(const ClusterConfig& original, const Manifest& backup,
                     const std::string& dir) {
  ClusterConfig base = original;
  base.file = dir + '/' + kConfigName;
  base.restored_from = original.cluster;
  base.messaging.format = core::kChatFormat;
  while (!base.regions.empty()) core::RemoveRegion(base.regions.front().incarnation, &base);
  base.paths.clear();
  base.coordination = {};
  base.security = {.tls = original.security.tls, .auth = original.security.auth};
  core::AuthConfig& auth = base.security.auth;
  if (auth.issuer == OwnTokensOf(original).issuer) auth = {};
  if (!backup.token_keys.empty()) auth.keys = kOutsideKeysFile;
  return base;
}

Result<ClusterConfig> LayOutLocally(ClusterConfig config, const std::vector<RegionConfig>& live,
                                    core::Incarnation first, const RestoreOptions& options) {
  size_t ports = 2;
  for (const RegionConfig& old : live)
    ports += PortsPerRegion(old.replicas.size() / 3, old.nodes.size());
  int port = options.base_port;
  if (port == 0) {
    ASSIGN_OR_RETURN(port, FindFreePorts(ports));
  }
  GiveNewIdentity(&config);
  config.data = options.data;
  for (const RegionConfig& old : live) {
    const core::Incarnation number(static_cast<uint16_t>(first.value() + config.regions.size()));
    config.regions.push_back(
        NewRegion(old.name, number, static_cast<uint16_t>(old.replicas.size() / 3), &port));
    AddNewNodes(&config.regions.back(), old.nodes.size(), &port);
    config.regions.back().placement = old.placement;
  }
  config.coordination.kind = core::CoordinationKind::kEmbedded;
  config.coordination.endpoints = {fmt::format("tcp://127.0.0.1:{}", port++)};
  config.coordination.http = fmt::format("127.0.0.1:{}", port);
  return config;
}

Result<ClusterConfig> LayOutRestored(const ClusterConfig& original, const Manifest& backup,
                                     const RestoreOptions& options) {
  ASSIGN_OR_RETURN(const core::Incarnation first, FirstNewIncarnation(original, backup));
  ClusterConfig config = BaseOf(original, backup, options.data);
  if (options.topology.empty()) {
    ASSIGN_OR_RETURN(config,
                     LayOutLocally(config, LiveRegionsOf(original, backup), first, options));
  } else {
    ASSIGN_OR_RETURN(const Topology topology, LoadTopology(options.topology));
    if (topology.shards.value_or(original.shards) != original.shards) {
      return Status::BadRequest(fmt::format("{}: the backup has {} shards, which cannot change",
                                            topology.file, original.shards));
    }
    ASSIGN_OR_RETURN(config, LayOutCluster(config, topology, first));
    config.messaging.handles = original.messaging.handles;
  }
  config.coordination.fence = original.coordination.fence;
  config.coordination.lease_seconds = original.coordination.lease_seconds;
  config.coordination.failover_seconds = original.coordination.failover_seconds;
  config.coordination.failover_max_missing = original.coordination.failover_max_missing;
  if (config.AllIncarnations().size() > core::kRegionsMax) {
    return Status::Refused(fmt::format(
        "the backup has {} incarnations and a cluster can have {}, so {} new regions do not fit; "
        "restore it to fewer with --topology",
        config.removed.size(), core::kRegionsMax, config.regions.size()));
  }
  if (original.security.auth.is_on() && !config.security.auth.is_on()) {
    config.security.auth = OwnTokensOf(config);
    config.security.auth.user_rate = original.security.auth.user_rate;
  }
  RETURN_IF_ERROR(
      core::ParseClusterConfig(core::FormatClusterConfig(config), config.file).status());
  return config;
}

Status CheckTarget(const std::string& dir) {
  if (core::Exists(dir + '/' + kRestoringMark) && !core::Exists(dir + '/' + kConfigName)) return {};
  ASSIGN_OR_RETURN(const auto file, core::FindAnyFile(dir));
  if (!file) return {};
  return Status::BadRequest(fmt::format(
      "{} is not empty (it has {}); a restore never overwrites, so name a new directory", dir,
      Printable(*file)));
}

Status FormatLocalCluster(const ClusterConfig& config, const std::string& seed_dir) {
  ASSIGN_OR_RETURN(const std::string seed, core::ReadFile(seed_dir + '/' + router::kSeedFile));
  for (const RegionConfig& region : config.regions) {
    const std::string dir = config.DirectoryOf(region);
    RETURN_IF_ERROR(FormatRegionDirectories(config, region));
    RETURN_IF_ERROR(CopyStore(seed_dir + "/store", dir + "/store", true));
    RETURN_IF_ERROR(core::WriteFileAtomically(dir + '/' + router::kSeedFile, seed));
  }
  std::error_code ignored;
  fs::remove_all(seed_dir, ignored);
  if (config.security.tls != core::TlsMode::kOff) {
    RETURN_IF_ERROR(CertStore(config).CreateMissing(kCertificateLifetime).status());
  }
  return coordination::FormatCoordination(coordination::CoordinationDirectory(config),
                                          config.cluster);
}

Status WriteRestored(const BackupRepository& repository, const RestoreOptions& options,
                     const ClusterConfig& original, const Restored& restored) {
  const ClusterConfig& config = restored.config;
  const bool is_local = options.topology.empty();
  // In a local cluster, a region could be called "seed".
  const std::string seed_dir = options.data + (is_local ? "/_seed" : "/seed");
  const auto add_files = [&]() -> Status {
    RETURN_IF_ERROR(core::RemoveFiles(options.data));
    RETURN_IF_ERROR(core::WriteFileAtomically(options.data + '/' + kRestoringMark, ""));
    ASSIGN_OR_RETURN(const router::Seed seed,
                     PrepareRestoredRows(repository, restored.backup, options.until_ms, original,
                                         config, seed_dir + "/store"));
    RETURN_IF_ERROR(
        core::WriteFileAtomically(seed_dir + '/' + router::kSeedFile, router::EncodeSeed(seed)));
    if (config.security.auth.keys == kOutsideKeysFile) {
      RETURN_IF_ERROR(
          core::WriteFileAtomically(config.PathOf(kOutsideKeysFile), restored.backup.token_keys));
    }
    return is_local ? FormatLocalCluster(config, seed_dir) : Status();
  };
  // A backup has no secret, so other files that [auth] names come from the operator.
  const fs::path auth_files =
      is_local ? fs::current_path() : fs::path(AbsolutePath(options.topology)).parent_path();
  RETURN_IF_ERROR(CreatePlan(config, auth_files, add_files));
  std::error_code ignored;
  fs::remove(options.data + '/' + kRestoringMark, ignored);
  if (is_local) return {};
  ASSIGN_OR_RETURN(const ClusterConfig planned, core::LoadClusterConfig(config.file));
  return WriteBundles(planned);
}

}  // namespace

Status VerifyBackup(const BackupRepository& repository, const Manifest& backup, int64_t until_ms) {
  RETURN_IF_ERROR(repository.CheckObjects(backup.files));
  return ReadArchive(repository.StreamsOf(backup.id), backup, until_ms,
                     [](const ArchivedEntry&) { return Status(); });
}

Result<Restored> RestoreBackup(const BackupRepository& repository, const RestoreOptions& options) {
  RETURN_IF_ERROR(CheckTarget(options.data));
  Restored restored;
  ASSIGN_OR_RETURN(restored.backup, ChooseBackup(repository, options));
  restored.state_ms = StateOf(repository, restored.backup, options.until_ms);
  ASSIGN_OR_RETURN(
      const ClusterConfig original,
      core::ParseClusterConfig(restored.backup.config, "backup " + restored.backup.id));
  ASSIGN_OR_RETURN(restored.config, LayOutRestored(original, restored.backup, options));
  RETURN_IF_ERROR(VerifyBackup(repository, restored.backup, options.until_ms));
  RETURN_IF_ERROR(WriteRestored(repository, options, original, restored));
  return restored;
}

}  // namespace homeport::cli
