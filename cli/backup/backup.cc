// homeport backup list | verify | prune | restore. They need only the directory of backups.
#include <fmt/format.h>

#include <algorithm>

#include "cli/backup/arguments.h"
#include "cli/backup/create.h"
#include "cli/backup/restore.h"
#include "cli/hosts/layout.h"
#include "core/io/clock.h"

namespace homeport::cli {
namespace {

struct BackupOptions {
  std::string from;
  std::string id;
  std::string until;
  std::string topology;
  uint16_t base_port = 0;
  uint32_t keep = 0;
  uint32_t keep_days = 0;
  bool dry_run = false;
};

Status ListBackups(const Globals& globals, const BackupOptions& options) {
  const BackupRepository repository(options.from);
  ASSIGN_OR_RETURN(const std::vector<std::string> ids, repository.Ids());
  Json all = Json::array();
  Table table({"ID", "SOURCE", "BYTES", "WRITTEN", "ARCHIVED UNTIL"});
  for (const std::string& id : ids) {
    const Result<Manifest> backup = repository.Read(id);
    if (!backup.ok()) {
      all.push_back({{"id", id}, {"error", backup.status().message()}});
      table.Add({Printable(id), "DAMAGED", "-", "-", "-"});
      continue;
    }
    all.push_back(BackupAsJson(repository, *backup));
    const Json& until = all.back()["archived_until"];
    table.Add({id, backup->source, FormatCount(backup->Bytes()), FormatCount(backup->written_bytes),
               until.is_null() ? "-" : until.get<std::string>()});
  }
  globals.format == Format::kJson ? PrintJson({{"backups", all}}) : table.Print();
  return {};
}

Status VerifyBackups(const Globals& globals, const BackupOptions& options) {
  const BackupRepository repository(options.from);
  ASSIGN_OR_RETURN(std::vector<std::string> ids, repository.Ids());
  if (!options.id.empty()) ids = {options.id};
  Json all = Json::array();
  Table table({"ID", "RESULT"});
  Status first;
  for (const std::string& id : ids) {
    const Result<Manifest> backup = repository.Read(id);
    const Status verified = backup.ok() ? VerifyBackup(repository, *backup) : backup.status();
    all.push_back({{"id", id}, {"ok", verified.ok()}});
    if (!verified.ok()) all.back()["error"] = verified.message();
    table.Add({Printable(id), verified.ok() ? "ok" : verified.message()});
    if (first.ok()) first = verified;
  }
  globals.format == Format::kJson ? PrintJson({{"ok", first.ok()}, {"backups", all}})
                                  : table.Print();
  return first;
}

Status PruneBackups(const Globals& globals, const BackupOptions& options) {
  if (options.keep == 0 && options.keep_days == 0) {
    return Status::BadRequest("say what to keep, with --keep, --keep-days or both, above 0");
  }
  const BackupRepository repository(options.from);
  RETURN_IF_ERROR(repository.Ids().status());
  ASSIGN_OR_RETURN(const auto lock, repository.LockForWriting());
  ASSIGN_OR_RETURN(const std::vector<std::string> ids, repository.Ids());
  const core::WallMs oldest = core::WallNow() - std::chrono::days(options.keep_days);
  // The newest backup before the period is kept too, because the period's beginning depends on it.
  size_t kept = 0;
  for (bool is_enough = false; kept < ids.size() && !is_enough;) {
    ASSIGN_OR_RETURN(const Manifest backup, repository.Read(ids[ids.size() - ++kept]));
    // Older backups are the only way out if the newest one is damaged.
    if (kept == 1) RETURN_IF_ERROR(VerifyBackup(repository, backup));
    is_enough =
        kept >= options.keep && (options.keep_days == 0 || backup.taken_ms <= oldest.count());
  }
  const std::set<std::string> removed(ids.begin(), ids.end() - static_cast<ptrdiff_t>(kept));
  uint64_t freed = 0;
  if (!options.dry_run) {
    ASSIGN_OR_RETURN(freed, repository.Remove(removed));
  }
  if (globals.format == Format::kJson) {
    PrintJson({{"removed", removed}, {"kept", kept}, {"freed_bytes", freed}});
    return {};
  }
  for (const std::string& id : removed) {
    PrintLine(fmt::format("{} {}", options.dry_run ? "would remove" : "removed", Printable(id)));
  }
  PrintLine(fmt::format("kept {} of {} backups and freed {} bytes", kept, ids.size(),
                        FormatCount(freed)));
  return {};
}

void PrintRestored(const Globals& globals, const RestoreOptions& options,
                   const Restored& restored) {
  const ClusterConfig& config = restored.config;
  if (globals.format == Format::kJson) {
    PrintJson({{"cluster", config.cluster},
               {"restored_from", config.restored_from},
               {"backup", restored.backup.id},
               {"state_at", FormatTime(restored.state_ms)},
               {"config", config.file}});
  } else {
    PrintLine(fmt::format("cluster {} has the state that cluster {} had at {}, from backup {}",
                          config.cluster, config.restored_from, FormatTime(restored.state_ms),
                          restored.backup.id));
  }
  if (options.until_ms != INT64_MAX && restored.state_ms < options.until_ms) {
    Say("warning: no archive reaches --until, so this is the latest state before it");
  }
  if (options.topology.empty()) {
    return Say(fmt::format("start it with `homeport up --data {}`", options.data));
  }
  for (const core::RegionConfig& region : config.regions) {
    Say(fmt::format("copy {}/seed to {}", options.data, HostIn(region.nodes.front().gateway)));
  }
  Say("then run `sudo homeport host setup BUNDLE --seed DIR` on every host");
}

Status RestoreCluster(const Globals& globals, const BackupOptions& options) {
  if (globals.data.empty()) return Status::BadRequest("name the new directory with --data");
  RestoreOptions restore{AbsolutePath(globals.data), options.id, INT64_MAX, options.topology,
                         options.base_port};
  if (!options.until.empty()) {
    ASSIGN_OR_RETURN(restore.until_ms, ParseRfc3339(options.until));
  }
  ASSIGN_OR_RETURN(const Restored restored, RestoreBackup(BackupRepository(options.from), restore));
  PrintRestored(globals, restore, restored);
  return {};
}

}  // namespace

void AddBackup(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<BackupOptions>();
  flags::App* noun = line.AddNoun("backup", "Back up a cluster, and restore one");
  AddBackupCreate(line, noun);
  const auto add = [&](const std::string& name, const std::string& help, auto* run) {
    flags::App* verb = line.Add(noun, name, help, [&globals, options, name, run] {
      const Status done = run(globals, *options);
      if (done.ok()) return kExitOk;
      const bool is_damaged = done.code() == core::Code::kCorrupt;
      return PrintError(
          "backup " + name, done,
          is_damaged ? "copy the backups again, or choose another backup with --id" : "");
    });
    verb->add_option("--from", options->from, "The directory of the backups")
        ->required()
        ->type_name("DIR");
    return verb;
  };
  add("list", "List the backups in a directory", ListBackups)
      ->example("homeport backup list --from /srv/backups");

  flags::App* verify = add("verify", "Check every file of the backups", VerifyBackups);
  verify->example("homeport backup verify --from /srv/backups");
  verify->add_option("--id", options->id, "Check only this backup")->type_name("ID");

  flags::App* prune =
      add("prune", "Delete old backups and the files that only they need", PruneBackups);
  prune->example("homeport backup prune --from /srv/backups --keep 7");
  prune->add_option("--keep", options->keep, "Keep this many of the newest backups");
  prune
      ->add_option("--keep-days", options->keep_days,
                   "Keep all that is needed to restore these days")
      ->check(flags::Range(uint32_t{0}, uint32_t{36500}));
  prune->add_flag("--dry-run", options->dry_run, "Only show what would be deleted");

  flags::App* restore =
      add("restore", "Create a new cluster in the directory --data from a backup", RestoreCluster);
  restore->example("homeport backup restore --from /srv/backups --data ./restored");
  restore
      ->add_option("--until", options->until,
                   "Restore the state at this time (default: the latest)")
      ->type_name("TIME");
  restore->add_option("--id", options->id, "Use this backup and its archive")->type_name("ID");
  const flags::Option* topology =
      restore
          ->add_option("--topology", options->topology,
                       "Make a plan for these hosts instead of a cluster on this machine")
          ->type_name("FILE");
  restore
      ->add_option("--base-port", options->base_port, "The first port to use; 0 picks free ports")
      ->excludes(topology);
}

}  // namespace homeport::cli
