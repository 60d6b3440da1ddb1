#include "daemon/bootstrap/snapshot_lender.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <utility>

#include "core/io/clock.h"
#include "core/io/directories.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/messaging/failover/region_snapshot.h"
#include "daemon/bootstrap/snapshot_files.h"

namespace homeport::router {

using core::Result;
using core::Status;

namespace {

constexpr size_t kAskedMax = 64;
constexpr size_t kLentMax = 4;
constexpr auto kIdleLookedAtEvery = std::chrono::seconds(10);
// Nothing is written into a snapshot.
constexpr uint64_t kMemtableBytes = 1 << 20;

}  // namespace

SnapshotLender::SnapshotLender(core::RocksStore* store, std::string dir, std::function<void()> wake,
                               core::Duration idle_max)
    : store_(store),
      dir_(std::move(dir)),
      wake_(std::move(wake)),
      idle_max_(idle_max),
      thread_([this] { Loop(); }) {}

SnapshotLender::~SnapshotLender() {
  {
    std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void SnapshotLender::Ask(core::PeerId peer, std::string_view bytes) {
  {
    std::lock_guard lock(mutex_);
    if (asked_.size() >= kAskedMax) return;
    asked_.push_back({std::move(peer), std::string(bytes)});
  }
  changed_.notify_one();
}

std::vector<SnapshotLender::Reply> SnapshotLender::Take() {
  std::lock_guard lock(mutex_);
  return std::exchange(replies_, {});
}

void SnapshotLender::Loop() {
  FindLent();
  std::unique_lock lock(mutex_);
  while (!stop_) {
    changed_.wait_for(lock, std::min<core::Duration>(kIdleLookedAtEvery, idle_max_),
                      [this] { return stop_ || !asked_.empty(); });
    if (stop_) return;
    if (asked_.empty()) {
      lock.unlock();
      RemoveIdle();
      lock.lock();
      continue;
    }
    const Asked asked = std::move(asked_.front());
    asked_.pop_front();
    lock.unlock();
    const Result<SnapshotAsk> ask = DecodeSnapshotAsk(asked.bytes);
    std::string reply = ask.ok() ? EncodeSnapshotAnswer(Answer(*ask)) : std::string();
    lock.lock();
    if (!ask.ok()) continue;  // malformed: nobody waits for an answer to it
    replies_.push_back({asked.peer, std::move(reply)});
    lock.unlock();
    wake_();
    lock.lock();
  }
}

SnapshotAnswer SnapshotLender::Answer(const SnapshotAsk& ask) {
  SnapshotAnswer answer;
  answer.number = ask.number;
  if (std::holds_alternative<SnapshotTaken>(ask.what)) {
    Remove(ask.snapshot);
    return answer;
  }
  const auto* files = std::get_if<SnapshotFiles>(&ask.what);
  const auto* bytes = std::get_if<SnapshotBytes>(&ask.what);
  if (std::holds_alternative<MakeSnapshot>(ask.what) || files != nullptr) {
    answer.status = Make(ask.snapshot);
  }
  if (!answer.status.ok()) return answer;
  // Opening the snapshot for writing would change its files.
  if ((files != nullptr || bytes != nullptr) && lent_.contains(ask.snapshot)) {
    lent_[ask.snapshot] = core::SteadyNow();
    answer.status = files != nullptr ? ListSnapshotFiles(DirOf(ask.snapshot), *files, &answer)
                                     : ReadSnapshotBytes(DirOf(ask.snapshot), *bytes, &answer);
    return answer;
  }
  const Result<core::RocksStore*> store = Open(ask.snapshot);
  if (!store.ok()) {
    answer.status = store.status();
    return answer;
  }
  lent_[ask.snapshot] = core::SteadyNow();
  answer.rows_about = (*store)->RowsAbout();
  if (const auto* after = std::get_if<SnapshotRowsAfter>(&ask.what)) {
    core::SnapshotPage page = core::ReadSnapshotPage(
        **store, after->key, kSnapshotPageBytes,
        ask.is_for_node ? core::SnapshotTables::kAll : core::SnapshotTables::kForAnotherRegion);
    answer.rows = std::move(page.rows);
    answer.count = page.count;
    answer.is_last = page.is_last;
  }
  return answer;
}

Status SnapshotLender::Make(uint64_t snapshot) {
  if (lent_.contains(snapshot)) return {};
  if (lent_.size() >= kLentMax) {
    return Status::Overloaded(10'000,
                              fmt::format("{} snapshots are already being copied", lent_.size()));
  }
  RETURN_IF_ERROR(core::MakeDirectories(dir_));
  const core::Instant begun = core::SteadyNow();
  RETURN_IF_ERROR(store_->Checkpoint(DirOf(snapshot)));
  RETURN_IF_ERROR(core::SyncDirectory(dir_));
  lent_[snapshot] = core::SteadyNow();
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(lent_[snapshot] - begun);
  core::LogInfo("snapshot_lent",
                {{"dir", DirOf(snapshot)}, {"took_ms", std::to_string(took.count())}});
  return {};
}

Result<core::RocksStore*> SnapshotLender::Open(uint64_t snapshot) {
  if (!lent_.contains(snapshot)) return Status::Refused("the snapshot no longer exists");
  if (open_ != nullptr && open_snapshot_ == snapshot) return open_.get();
  open_.reset();
  ASSIGN_OR_RETURN(open_, core::RocksStore::Open(DirOf(snapshot), kMemtableBytes));
  open_snapshot_ = snapshot;
  return open_.get();
}

void SnapshotLender::Remove(uint64_t snapshot) {
  if (open_snapshot_ == snapshot) open_.reset();
  if (lent_.erase(snapshot) == 0) return;
  std::error_code failed;
  std::filesystem::remove_all(DirOf(snapshot), failed);
  if (!failed) return core::LogInfo("snapshot_removed", {{"dir", DirOf(snapshot)}});
  core::LogWarn("snapshot_not_removed", {{"dir", DirOf(snapshot)}, {"why", failed.message()}});
}

// Of an earlier life: they have their whole time again.
void SnapshotLender::FindLent() {
  if (!core::Exists(dir_)) return;
  const auto names = core::ListContents(dir_);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    const bool is_whole =
        name.size() == 16 && name.find_first_not_of("0123456789abcdef") == std::string::npos;
    if (is_whole) {
      lent_[std::stoull(name, nullptr, 16)] = core::SteadyNow();
      continue;
    }
    std::error_code ignored;  // not finished
    std::filesystem::remove_all(dir_ + '/' + name, ignored);
  }
}

void SnapshotLender::RemoveIdle() {
  std::vector<uint64_t> idle;
  for (const auto& [snapshot, asked] : lent_) {
    if (core::SteadyNow() - asked > idle_max_) idle.push_back(snapshot);
  }
  for (const uint64_t snapshot : idle) Remove(snapshot);
}

std::string SnapshotLender::DirOf(uint64_t snapshot) const {
  return fmt::format("{}/{:016x}", dir_, snapshot);
}

}  // namespace homeport::router
