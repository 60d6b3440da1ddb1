#include "cli/backup/create.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/resource.h>

#include <csignal>
#include <thread>
#include <utility>

#include "cli/backup/arguments.h"
#include "cli/backup/base_backup.h"
#include "cli/backup/stream_archive.h"
#include "cli/hosts/membership.h"
#include "core/config/membership.h"
#include "core/io/clock.h"

namespace homeport::cli {
namespace {

constexpr const char* kCreateVerb = "backup create";
constexpr std::chrono::seconds kBackupCallTimeout{3};
constexpr std::chrono::seconds kCheckClusterEvery{2};
constexpr std::chrono::seconds kRetryBackupAfter{5};

std::atomic<bool> is_backup_stopped{false};

struct CreateOptions {
  std::string to;
  std::string region;
  std::string rate = "32MiB/s";
  bool continuous = false;
  double interval_s = 2;
  double base_every_hours = 24;
};

void PauseUnlessStopped(core::Duration duration) {
  const core::Instant end = core::SteadyNow() + duration;
  while (!is_backup_stopped && core::SteadyNow() < end) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

// A scheduled backup must not break when somebody adds a region.
Result<Connection> ConnectWithAllRegions(const Globals& globals) {
  ASSIGN_OR_RETURN(Connection cluster, ConnectCluster(globals, kBackupCallTimeout));
  (void)MergePublishedMembership(&cluster.config).ok();
  return cluster;
}

void PrintTaken(const Globals& globals, const BackupRepository& repository,
                const Manifest& backup) {
  if (globals.format == Format::kJson) {
    PrintJson(BackupAsJson(repository, backup));
  } else {
    PrintLine(fmt::format("backup {} from {} has {} bytes, of which {} were written now", backup.id,
                          backup.source, FormatCount(backup.Bytes()),
                          FormatCount(backup.written_bytes)));
  }
  (void)std::fflush(stdout);
  if (!backup.unreachable.empty()) {
    Say(fmt::format("warning: there was no response from {}, whose latest writes may be missing",
                    fmt::join(backup.unreachable, ", ")));
  }
  if (backup.missing_entries > 0) {
    Say(fmt::format(
        "warning: {} lags, so the backup lacks {} entries that were committed before it",
        backup.source, backup.missing_entries));
  }
}

class ContinuousBackup {
 public:
  ContinuousBackup(const Globals& globals, const CreateOptions& options, BaseBackupOptions base)
      : globals_(globals), options_(options), base_(std::move(base)), repository_(options.to) {}

  // Only a failure of the first backup ends it. Later ones are retried while the archive goes on.
  Status Run() {
    RETURN_IF_ERROR(TakeBase());
    while (!is_backup_stopped) {
      PauseUnlessStopped(kCheckClusterEvery);
      const std::string why = is_backup_stopped ? "" : WhyNewBase();
      if (why.empty()) continue;
      Say("taking a new backup, because " + why);
      if (const Status taken = TakeBase(); !taken.ok() && !is_backup_stopped) {
        Say("the backup failed and will be tried again: " + taken.message());
        PauseUnlessStopped(kRetryBackupAfter);
      }
    }
    return archiver_->Finish();
  }

 private:
  Status TakeBase() {
    ASSIGN_OR_RETURN(Connection cluster, ConnectWithAllRegions(globals_));
    const core::Takeovers failovers = FailoversOf(cluster);
    std::vector<core::RegionConfig> live = cluster.config.regions;
    std::erase_if(live, [&](const auto& one) { return failovers.IsDead(one.incarnation); });
    // The entries after the checkpoint are trimmed within seconds, so the archive begins at once.
    std::unique_ptr<StreamArchiver> next;
    BaseBackupOptions base = base_;
    base.on_checkpoint = [&](const Manifest& backup) -> Status {
      const std::chrono::milliseconds every(static_cast<int64_t>(1000 * options_.interval_s));
      ASSIGN_OR_RETURN(next, StreamArchiver::Start(repository_.StreamsOf(backup.id), backup,
                                                   cluster.config.shards, live, every));
      return {};
    };
    ASSIGN_OR_RETURN(backup_, TakeBaseBackup(cluster, repository_, base, is_backup_stopped));
    archiver_ = std::move(next);
    cluster_ = std::move(cluster);
    PrintTaken(globals_, repository_, backup_);
    return {};
  }

  static core::Takeovers FailoversOf(const Connection& cluster) {
    for (const core::RegionConfig& region : cluster.config.regions) {
      const Result<router::RegionReport> report = cluster.client->ReportOf(region.name);
      if (report.ok()) return report->takeovers;
    }
    return {};
  }

  std::string WhyNewBase() const {
    if (const Status failure = archiver_->failure(); !failure.ok()) return failure.message();
    if (!repository_.Has(backup_.id)) return "the last one was pruned";
    const std::chrono::duration<double, std::ratio<3600>> age =
        core::WallNow() - core::WallMs(backup_.taken_ms);
    if (age.count() >= options_.base_every_hours) return "it is due";
    if (FailoversOf(cluster_).count() > backup_.failovers) return "a region was failed over";
    Result<ClusterConfig> now = core::LoadClusterConfig(cluster_.config.file);
    if (!now.ok() || (!MergePublishedMembership(&*now).ok() &&
                      now->AllIncarnations().size() < cluster_.config.AllIncarnations().size())) {
      return "";
    }
    const bool is_same = core::FormatMembership(*now) == core::FormatMembership(cluster_.config);
    return is_same ? "" : "the regions or their replicas have changed";
  }

  const Globals& globals_;
  const CreateOptions& options_;
  const BaseBackupOptions base_;
  const BackupRepository repository_;
  Connection cluster_;
  Manifest backup_;
  std::unique_ptr<StreamArchiver> archiver_;
};

Status CreateBackup(const Globals& globals, const CreateOptions& options) {
  BaseBackupOptions base{options.region};
  ASSIGN_OR_RETURN(base.bytes_per_second, ParseByteRate(options.rate));
  for (const int signal : {SIGINT, SIGTERM}) {
    (void)std::signal(signal, [](int) { is_backup_stopped = true; });
  }
  if (options.continuous) {
    // Each stream has a connection to each of its replicas.
    if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
      limit.rlim_cur = limit.rlim_max;
      ::setrlimit(RLIMIT_NOFILE, &limit);
    }
    return ContinuousBackup(globals, options, base).Run();
  }
  const BackupRepository repository(options.to);
  ASSIGN_OR_RETURN(const Connection cluster, ConnectWithAllRegions(globals));
  ASSIGN_OR_RETURN(const Manifest backup,
                   TakeBaseBackup(cluster, repository, base, is_backup_stopped));
  PrintTaken(globals, repository, backup);
  return {};
}

}  // namespace

Json BackupAsJson(const BackupRepository& repository, const Manifest& backup) {
  const int64_t end_ms = ArchiveEndOf(repository.StreamsOf(backup.id));
  return {{"id", backup.id},
          {"cluster", backup.cluster},
          {"taken_at", FormatTime(backup.taken_ms)},
          {"archived_until", end_ms != 0 ? Json(FormatTime(end_ms)) : Json(nullptr)},
          {"source", backup.source},
          {"bytes", backup.Bytes()},
          {"written_bytes", backup.written_bytes},
          {"missing_entries", backup.missing_entries},
          {"unreachable", backup.unreachable}};
}

void AddBackupCreate(CommandLine& line, flags::App* noun) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<CreateOptions>();
  flags::App* create = line.Add(noun, "create", "Take an incremental backup of the running cluster",
                                [&globals, options] {
                                  const Status created = CreateBackup(globals, *options);
                                  return created.ok() ? kExitOk : PrintError(kCreateVerb, created);
                                });
  create->example("homeport backup create --to /srv/backups --data ./cluster");
  create->add_option("--to", options->to, "The directory of this cluster's backups")
      ->required()
      ->type_name("DIR");
  create
      ->add_option("--region", options->region,
                   "Copy this region's rows (default: the region of the last backup)")
      ->type_name("REGION");
  create->add_option("--rate", options->rate, "The most bytes to copy per second; 0 is no limit")
      ->capture_default_str();
  const flags::Option* continuous = create->add_flag(
      "--continuous", options->continuous, "Keep running and archive the streams, until Ctrl-C");
  create->add_option("--interval", options->interval_s, "Seconds between writes to the archive")
      ->capture_default_str()
      ->check(flags::Range(0.1, 60.0))
      ->needs(continuous);
  create->add_option("--base-every", options->base_every_hours, "Hours between backups of the rows")
      ->capture_default_str()
      ->check(flags::PositiveNumber())
      ->needs(continuous);
}

}  // namespace homeport::cli
