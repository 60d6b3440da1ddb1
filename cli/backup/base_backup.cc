#include "cli/backup/base_backup.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>
#include <thread>
#include <tuple>
#include <utility>

#include "cli/backup/checkpoint_source.h"
#include "cli/common/http_get.h"
#include "cli/common/journal.h"
#include "cli/common/versions.h"
#include "cli/local/make_cluster.h"
#include "coordination/backends/blocking.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/tls/security.h"
#include "core/tls/tls.h"
#include "daemon/bootstrap/snapshot_files.h"

namespace homeport::cli {
namespace {

using Positions = std::map<core::StreamId, core::Seq>;

constexpr std::chrono::seconds kCatchUpWithin{10};
constexpr std::chrono::milliseconds kCatchUpCheckEvery{100};
constexpr std::chrono::milliseconds kReadyTimeout{1000};
constexpr std::chrono::seconds kCoordinationTimeout{5};

Status CheckMayCopy(router::Client& client) {
  RETURN_IF_ERROR(CheckAuthority(client, "backup create"));
  const std::shared_ptr<core::Tls> tls = core::ProcessSecurity().tls;
  if (tls == nullptr) return {};
  const std::optional<core::PeerIdentity> own = tls->identity();
  if (own && own->IsAtLeast(core::Role::kAdmin) && own->may_read_bodies) return {};
  return Status::Refused(
      "a backup holds every message, so it needs an admin's certificate with the right to read "
      "bodies");
}

uint64_t EntriesBehind(const Positions& wanted, Positions found) {
  uint64_t behind = 0;
  for (const auto& [stream, seq] : wanted) {
    behind += seq.value() - std::min(seq, found[stream]).value();
  }
  return behind;
}

std::string IdAt(int64_t ms) {
  std::string id = FormatTime(ms);
  std::erase_if(id, [](char c) { return c == '-' || c == ':'; });
  return id;
}

class BaseBackup {
 public:
  BaseBackup(const Connection& cluster, const BackupRepository& repository,
             const BaseBackupOptions& options, const std::atomic<bool>& stop)
      : config_(cluster.config),
        client_(*cluster.client),
        repository_(repository),
        options_(options),
        stop_(stop) {}

  Result<Manifest> Run() {
    RETURN_IF_ERROR(ReadEarlierBackups());
    FindCommitted();
    ASSIGN_OR_RETURN(const router::SnapshotAnswer checkpoint, ChooseCheckpoint());
    manifest_.taken_ms = core::WallNow().count();
    manifest_.id = IdAt(std::max(manifest_.taken_ms, last_.taken_ms + 1));
    manifest_.cluster = config_.cluster;
    manifest_.positions = checkpoint.positions;
    manifest_.failovers = checkpoint.failovers;
    manifest_.missing_entries = EntriesBehind(committed_, checkpoint.positions);
    if (options_.on_checkpoint) RETURN_IF_ERROR(options_.on_checkpoint(manifest_));
    RETURN_IF_ERROR(AddConfiguration());
    RETURN_IF_ERROR(AddCoordination());
    copy_began_ = core::SteadyNow();
    for (const router::StoreFile& file : checkpoint.files) {
      RETURN_IF_ERROR(AddFile(file));
    }
    if (repository_.Has(manifest_.id)) return Status::Refused("the clock has gone backwards");
    RETURN_IF_ERROR(repository_.Commit(manifest_));
    return manifest_;
  }

 private:
  Status ReadEarlierBackups() {
    const Result<std::vector<std::string>> ids = repository_.Ids();
    for (const std::string& id : ids.ok() ? *ids : std::vector<std::string>()) {
      Result<Manifest> earlier = repository_.Read(id);
      if (!earlier.ok()) continue;  // `backup verify` reports it.
      if (earlier->cluster != config_.cluster) {
        return Status::Refused(
            fmt::format("{} holds backups of cluster {}, and this is cluster {}; use another "
                        "directory",
                        repository_.dir(), earlier->cluster, config_.cluster));
      }
      for (const auto& [file, checksum] : earlier->files) {
        stored_[{file.name, file.size, file.end_hash}] = checksum;
      }
      last_ = std::move(earlier).value();
    }
    return {};
  }

  void FindCommitted() {
    for (const core::RegionConfig& region : config_.regions) {
      if (failovers_.IsDead(region.incarnation)) continue;
      const Result<router::RegionReport> report = client_.ReportOf(region.name);
      if (!report.ok()) {
        manifest_.unreachable.push_back(region.name);
        continue;
      }
      if (report->takeovers.count() > failovers_.count()) failovers_ = report->takeovers;
      for (const auto& shard : report->shards) {
        committed_[{region.incarnation, shard.shard}] = core::Seq(shard.committed);
      }
    }
    std::erase_if(manifest_.unreachable, [&](const std::string& name) {
      return failovers_.IsDead(config_.FindRegion(name)->incarnation);
    });
    std::erase_if(committed_,
                  [&](const auto& one) { return failovers_.IsDead(one.first.incarnation()); });
  }

  // Only the files of the node that gave the last backup are already in the repository.
  Result<router::SnapshotAnswer> ChooseCheckpoint() {
    std::vector<core::ProcessInfo> nodes = core::ProcessesOf(config_);
    std::stable_partition(nodes.begin(), nodes.end(),
                          [&](const auto& one) { return one.Name() == last_.source; });
    Status why = Status::Unavailable("none is live");
    for (const core::ProcessInfo& node : nodes) {
      if (node.role != core::Role::kNode || stop_) continue;
      const core::RegionConfig& region =
          *std::ranges::find(config_.regions, node.region, &core::RegionConfig::DirectoryName);
      const bool is_wanted = options_.region.empty() || options_.region == region.name;
      if (!is_wanted || failovers_.IsDead(region.incarnation)) continue;
      Result<router::SnapshotAnswer> checkpoint = CheckpointOf(region, node);
      if (checkpoint.ok()) return checkpoint;
      why = checkpoint.status();
    }
    return Status(why.code(), "no daemon or node provides a checkpoint: " + why.message());
  }

  Result<router::SnapshotAnswer> CheckpointOf(const core::RegionConfig& region,
                                              const core::ProcessInfo& node) {
    ASSIGN_OR_RETURN(const HttpAnswer ready, HttpGet(node.http, "/readyz", kReadyTimeout));
    if (ready.code != 200) return Status::Unavailable(node.Name() + " is not ready");
    if (const ProcessVersion found = AskVersion(config_, node); found.is_up && found.format == 0) {
      return Status::Refused(
          fmt::format("{} runs version {}, which has no backups", node.Name(), found.version));
    }
    const core::Instant end = core::SteadyNow() + kCatchUpWithin;
    while (!HasCaughtUp(region) && core::SteadyNow() < end && !stop_) {
      std::this_thread::sleep_for(kCatchUpCheckEvery);
    }
    const std::string owner = WhoAsks() + repository_.dir();
    const uint64_t id = XXH3_64bits(owner.data(), owner.size()) | 1;
    ASSIGN_OR_RETURN(source_, CheckpointSource::Connect(config_, node, id, stop_));
    manifest_.source = node.Name();
    manifest_.incarnation = region.incarnation;
    while (true) {  // The report may have come from another node of the region.
      ASSIGN_OR_RETURN(router::SnapshotAnswer checkpoint, source_->Create());
      if (EntriesBehind(committed_, checkpoint.positions) == 0 || core::SteadyNow() > end) {
        return checkpoint;
      }
      std::this_thread::sleep_for(std::chrono::seconds(1));
    }
  }

  bool HasCaughtUp(const core::RegionConfig& region) const {
    const Result<router::RegionReport> report = client_.ReportOf(region.name);
    if (!report.ok()) return false;
    Positions applied;
    for (const auto& stream : report->streams) applied[stream.stream] = core::Seq(stream.applied);
    for (const auto& shard : report->shards) {
      applied[{region.incarnation, shard.shard}] = core::Seq(shard.applied);
    }
    return EntriesBehind(committed_, applied) == 0;
  }

  Status AddConfiguration() {
    for (const auto& [stream, seq] : manifest_.positions) {
      if (config_.FindRegion(stream.incarnation()) != nullptr) continue;
      return Status::Refused(fmt::format(
          "the cluster has a region that {} lacks; run `homeport config pull`", config_.file));
    }
    if (config_.AllIncarnations().size() + config_.regions.size() > core::kRegionsMax) {
      Say(fmt::format("warning: this backup can be restored to at most {} regions",
                      core::kRegionsMax - config_.AllIncarnations().size()));
    }
    ClusterConfig saved = config_;
    saved.secret = std::string(core::kSecretDigits, '0');
    saved.security.accepted_secrets = saved.security.retired_secrets = {};
    manifest_.config = core::FormatClusterConfig(saved);
    const core::AuthConfig& auth = config_.security.auth;
    if (auth.keys.empty() || auth.issuer == OwnTokensOf(config_).issuer) return {};
    ASSIGN_OR_RETURN(manifest_.token_keys, core::ReadFile(config_.PathOf(auth.keys)));
    return {};
  }

  // It is read after the checkpoint, so it knows every incarnation that the rows can name.
  Status AddCoordination() {
    if (config_.coordination.kind == core::CoordinationKind::kNone) return {};
    core::Context context;
    ASSIGN_OR_RETURN(auto client, coordination::OpenCoordination(context, config_));
    coordination::BlockingStore store(std::move(client));
    coordination::List list;
    for (bool more = true; more;) {
      const auto page = store.AskFor<coordination::Rows>(list, kCoordinationTimeout);
      if (!page.ok()) {
        // A restore can do without the store, because the rows hold the failovers too.
        manifest_.unreachable.emplace_back("the coordination store");
        return {};
      }
      for (const coordination::Row& row : page->rows) {
        if (row.lease == coordination::LeaseId()) manifest_.coordination[row.key] = row.value;
        list.after = row.key;
      }
      more = page->more;
    }
    return {};
  }

  Status AddFile(const router::StoreFile& file) {
    if (!router::IsStoreFileName(file.name)) {
      return Status::Corrupt(source_->name() + " has listed an invalid file name");
    }
    const auto known = stored_.find({file.name, file.size, file.end_hash});
    if (file.name.ends_with(".sst") && known != stored_.end() &&
        repository_.CheckObject({file, known->second}).ok()) {
      manifest_.files.push_back({file, known->second});
      return {};
    }
    uint64_t offset = 0;
    const auto next = [&]() -> Result<std::string> {
      if (offset >= file.size) return std::string();
      Throttle();
      ASSIGN_OR_RETURN(std::string bytes, source_->Read(file.name, offset));
      offset += bytes.size();
      manifest_.written_bytes += bytes.size();
      return bytes;
    };
    ASSIGN_OR_RETURN(std::string checksum, repository_.AddObject(next));
    if (offset != file.size) return Status::Corrupt(file.name + " changed while it was copied");
    manifest_.files.push_back({file, std::move(checksum)});
    return {};
  }

  void Throttle() const {
    if (options_.bytes_per_second == 0) return;
    const std::chrono::duration<double> due(static_cast<double>(manifest_.written_bytes) /
                                            options_.bytes_per_second);
    while (!stop_ && core::SteadyNow() - copy_began_ < due) {
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }

  const ClusterConfig& config_;
  router::Client& client_;
  const BackupRepository& repository_;
  const BaseBackupOptions& options_;
  const std::atomic<bool>& stop_;

  Manifest last_;
  // The checksums of the files that earlier backups have, by name, size and hash of their end.
  std::map<std::tuple<std::string, uint64_t, uint64_t>, std::string> stored_;
  core::Takeovers failovers_;
  Positions committed_;  // What the regions had committed when the backup began.
  std::unique_ptr<CheckpointSource> source_;
  core::Instant copy_began_;
  Manifest manifest_;
};

}  // namespace

Result<Manifest> TakeBaseBackup(const Connection& cluster, const BackupRepository& repository,
                                const BaseBackupOptions& options, const std::atomic<bool>& stop) {
  if (!options.region.empty()) RETURN_IF_ERROR(CheckRegion(cluster.config, options.region));
  RETURN_IF_ERROR(CheckMayCopy(*cluster.client));
  ASSIGN_OR_RETURN(const auto lock, repository.LockForWriting());
  Journal journal(cluster.client.get(), "backup", "--to " + repository.dir());
  Result<Manifest> taken = BaseBackup(cluster, repository, options, stop).Run();
  if (taken.ok()) {
    journal.End(core::JournalState::kDone,
                {{"bytes", taken->Bytes()}, {"written_bytes", taken->written_bytes}},
                {fmt::format("backup {} from {}", taken->id, taken->source)});
  } else {
    journal.End(core::JournalState::kFailed, {}, {taken.status().message()});
  }
  return taken;
}

}  // namespace homeport::cli
