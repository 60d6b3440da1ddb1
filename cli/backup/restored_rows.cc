#include "cli/backup/restored_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "cli/backup/stream_archive.h"
#include "cli/common/journal.h"
#include "coordination/registry/takeover_registry.h"
#include "core/config/membership.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/failover/region_snapshot.h"
#include "core/messaging/model/rows.h"
#include "core/os/rocks_store.h"

namespace homeport::cli {
namespace {

// Deletes the rows that describe the source region itself, as a region snapshot leaves them out.
// It seeks only to the tables that have rows.
Status DropRowsOfSource(core::Store* store) {
  const size_t prefix_bytes = core::TablePrefix({}, {}).size();
  core::WriteBatch batch;
  std::string next;
  do {
    store->Scan(std::exchange(next, {}), "", [&](std::string_view key, std::string_view) {
      if (core::GoesAlong(core::TableOf(key))) {
        next = core::PrefixEnd(key.substr(0, prefix_bytes));
        return false;
      }
      batch.Delete(key);
      return true;
    });
  } while (!next.empty());
  batch.Delete(core::FreezeKey());
  return store->Write(batch);
}

// Returns whether the entry gives an account, or sends an intent, to a region that was added after
// the backup. Nothing of that region is archived, and it would get no successor.
bool NamesNewRegion(const ClusterConfig& original, const ArchivedEntry& entry,
                    const core::WriteBatch& batch) {
  for (const core::WriteBatch::Op op : batch) {
    if (core::TableOf(op.key) != core::Table::kAccount || !op.value) continue;
    const auto row = core::DecodeRow(*op.value);
    const auto account = row && !row->deleted ? core::DecodeAccount(row->value) : std::nullopt;
    if (account && original.FindRegion(account->home) == nullptr) return true;
  }
  return std::ranges::any_of(core::IntentsOfEntry(entry.stream, entry.seq, entry.payload),
                             [&](const core::EntryIntent& one) {
                               return one.region != core::Incarnation() &&
                                      original.FindRegion(one.region) == nullptr;
                             });
}

// A stream ends at its first entry after `until_ms`. It also ends where it depends on a region or a
// failover that the backup does not know; the archive may go beyond that failover's cuts.
Status ApplyArchive(const std::string& archive, const Manifest& backup, int64_t until_ms,
                    const ClusterConfig& original, core::ApplyContext context, core::Store* store) {
  const core::Takeovers failovers = core::LoadTakeovers(*store);
  context.takeovers = &failovers;
  std::set<core::StreamId> ended;
  core::WriteBatch batch;
  return ReadArchive(archive, backup, until_ms, [&](const ArchivedEntry& entry) -> Status {
    if (ended.contains(entry.stream) || failovers.IsDead(entry.stream.incarnation())) return {};
    core::ApplySummary summary;
    batch.Clear();
    RETURN_IF_ERROR(core::ApplyEntry(*store, context, entry.stream, entry.seq, entry.payload,
                                     &batch, &summary));
    const bool is_new_failover = summary.takeover && summary.takeover->number > failovers.count();
    if (summary.written_at.count() > until_ms) {
      ended.insert(entry.stream);
      return {};
    }
    if (!is_new_failover && !NamesNewRegion(original, entry, batch)) return store->Write(batch);
    Say(fmt::format(
        "warning: the regions changed at {}, and no backup was completed after that, so "
        "a stream is restored only up to then",
        FormatTime(summary.written_at.count())));
    ended.insert(entry.stream);
    return {};
  });
}

Result<core::Takeovers> FailOverAll(const ClusterConfig& original, const ClusterConfig& restored,
                                    core::Store* store) {
  core::Takeovers failovers = core::LoadTakeovers(*store);
  for (const core::RegionConfig* old : original.AllIncarnations()) {
    if (failovers.IsDead(old->incarnation)) continue;
    if (original.IsRemoved(old->incarnation) && core::WasAbandoned(*old)) continue;
    const core::RegionConfig* same_name = restored.FindRegion(old->name);
    const core::RegionConfig& successor = same_name != nullptr ? *same_name : restored.regions[0];
    core::Takeover failover{failovers.count() + 1, {old->incarnation}, successor.incarnation, {}};
    for (uint16_t shard = 0; shard < original.shards; ++shard) {
      const core::StreamId stream(old->incarnation, core::ShardId(shard));
      failover.cuts.push_back({stream, core::AppliedSeq(*store, stream)});
    }
    RETURN_IF_ERROR(failovers.Learn(std::move(failover)));
  }
  core::WriteBatch batch;
  batch.Put(core::TakeoversKey(), core::EncodeTakeovers(failovers));
  RETURN_IF_ERROR(store->Write(batch));
  return failovers;
}

}  // namespace

Result<router::Seed> PrepareRestoredRows(const BackupRepository& repository, const Manifest& backup,
                                         int64_t until_ms, const ClusterConfig& original,
                                         const ClusterConfig& restored, const std::string& dir) {
  RETURN_IF_ERROR(core::MakeDirectories(dir));
  RETURN_IF_ERROR(repository.CheckObjects(backup.files, dir));
  RETURN_IF_ERROR(core::SyncDirectory(dir));
  ASSIGN_OR_RETURN(const auto store, core::RocksStore::Open(dir));
  // No entry addresses a new incarnation, so the same rows serve all of them.
  const core::Incarnation any = restored.regions.front().incarnation;
  RETURN_IF_ERROR(DropRowsOfSource(store.get()));
  RETURN_IF_ERROR(core::FinishSnapshot(original.shards, backup.incarnation, any, store.get()));
  // That has marked the streams as missing from the relay log, but nobody can ask for them.
  RETURN_IF_ERROR(DropRowsOfSource(store.get()));
  RETURN_IF_ERROR(ApplyArchive(repository.StreamsOf(backup.id), backup, until_ms, original,
                               {any, original.shards}, store.get()));
  coordination::TakeoverRecord record;
  ASSIGN_OR_RETURN(record.state.committed, FailOverAll(original, restored, store.get()));
  RETURN_IF_ERROR(store->Flush());

  record.by = WhoAsks();
  record.at = core::WallNow();
  router::Seed seed{restored.cluster, {}};
  seed.rows[std::string(coordination::kTakeoversKey)] = coordination::EncodeTakeoverRecord(record);
  for (const core::RegionConfig& gone : restored.removed) {
    seed.rows[coordination::IncarnationKey(gone.incarnation)] = coordination::EncodeIncarnation(
        {gone.incarnation, gone.name, coordination::IncarnationState::kDead, record.at});
  }
  return seed;
}

}  // namespace homeport::cli
