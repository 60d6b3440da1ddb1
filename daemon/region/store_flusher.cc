#include "daemon/region/store_flusher.h"

#include <utility>

#include "core/io/clock.h"
#include "core/io/log.h"

namespace homeport::router {

namespace {

constexpr auto kResumeEvery = std::chrono::seconds(1);

}  // namespace

StoreFlusher::StoreFlusher(core::RocksStore* store, std::function<void(double, bool)> flushed)
    : store_(store), flushed_(std::move(flushed)), thread_([this] { Loop(); }) {}

StoreFlusher::~StoreFlusher() {
  {
    std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void StoreFlusher::Flush() {
  {
    std::lock_guard lock(mutex_);
    wanted_ = true;
  }
  changed_.notify_one();
}

void StoreFlusher::SetFull(bool full) {
  {
    std::lock_guard lock(mutex_);
    full_ = full;
  }
  if (!full) full_told_ = false;
  changed_.notify_one();
}

void StoreFlusher::Loop() {
  std::unique_lock lock(mutex_);
  while (!stop_) {
    const auto something = [this] { return stop_ || wanted_; };
    if (full_ || flush_failed_) {
      changed_.wait_for(lock, kResumeEvery, something);
    } else {
      changed_.wait(lock, [&] { return something() || full_; });
    }
    const bool full = full_;
    const bool wanted = std::exchange(wanted_, false);
    lock.unlock();
    if (full || flush_failed_) Resume();
    if (wanted) FlushOnce();
    if (wanted && !full && !flush_failed_) Merge();
    lock.lock();
  }
  lock.unlock();
  FlushOnce();
}

void StoreFlusher::FlushOnce() {
  const core::Instant start = core::SteadyNow();
  const core::Status status = store_->Flush();
  flushed_(std::chrono::duration<double>(core::SteadyNow() - start).count(), status.ok());
  if (!status.ok() && !flush_failed_) {
    core::LogWarn("store_not_flushed", {{"why", status.message()}});
  }
  flush_failed_ = !status.ok();
  const std::lock_guard lock(mutex_);
  if (failure_.code() != core::Code::kCorrupt) failure_ = status;
}

// Only the next write tells whether it helped; that is the region's to say.
void StoreFlusher::Resume() {
  const core::Status resumed = store_->Resume();
  if (!resumed.ok() && !full_told_.exchange(true)) {
    core::LogWarn("store_cannot_go_on", {{"why", resumed.message()}});
  }
  const std::lock_guard lock(mutex_);
  // Any other error repeats that of the flush.
  const bool is_news = resumed.ok() || resumed.code() == core::Code::kCorrupt;
  if (is_news && failure_.code() != core::Code::kCorrupt) failure_ = resumed;
}

core::Status StoreFlusher::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

void StoreFlusher::Merge() {
  const core::Status status = store_->MergeSmallFiles();
  if (status.ok()) return;
  core::LogWarn("store_not_merged", {{"why", status.message()}});
  Resume();  // A failed compaction stops writes, too.
}

}  // namespace homeport::router
