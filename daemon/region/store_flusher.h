// StoreFlusher: makes the region's store durable when it is asked to, on a thread of its own, and
// once more at its end. Between flushes it has their small files merged. After a failed write or
// flush it asks the store to go on.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "core/os/rocks_store.h"

namespace homeport::router {

class StoreFlusher {
 public:
  // `flushed(seconds, ok)` is called from the thread after each flush. `store` outlives it.
  StoreFlusher(core::RocksStore* store, std::function<void(double, bool)> flushed);
  ~StoreFlusher();  // flushes once more
  StoreFlusher(const StoreFlusher&) = delete;
  StoreFlusher& operator=(const StoreFlusher&) = delete;

  // All that the store has now is to become durable. REQUIRES: what was asked for before is done.
  void Flush();
  // Writes fail (or no longer do): while they fail the store is asked to go on every second.
  void SetFull(bool full);
  // Returns the error of the last flush, or ok once the store has resumed. The code kCorrupt means
  // that the store will never accept a write again, so that the process must exit.
  core::Status failure() const;

 private:
  void Loop();
  void FlushOnce();
  void Merge();
  void Resume();

  core::RocksStore* const store_;
  const std::function<void(double, bool)> flushed_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool stop_ = false;
  bool full_ = false;
  bool wanted_ = false;
  core::Status failure_;
  // What was told is not told again at each try: that would fill the disk further.
  std::atomic<bool> full_told_ = false;
  bool flush_failed_ = false;  // the last one; the thread's alone
  std::thread thread_;
};

}  // namespace homeport::router
