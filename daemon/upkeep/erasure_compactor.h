// ErasureCompactor rewrites a row store's files some time after an account has been deleted,
// because RocksDB may otherwise keep deleted rows indefinitely. One compaction covers all deletions
// before it. Its state is in the store, so a restart continues it.
#pragma once

#include <atomic>
#include <future>
#include "core/os/rocks_store.h"
#include "core/store/buffered_store.h"
#include "core/time.h"

namespace homeport::router {

class ErasureCompactor {
 public:
  // `rows` is the buffer in front of `store`. Both must outlive it.
  ErasureCompactor(core::BufferedStore* rows, core::RocksStore* store, core::WallMs delay)
      : rows_(*rows), store_(*store), delay_(delay) {}
  ~ErasureCompactor() { cancel_ = true; }

  // Call this about once a second, on the thread that writes `rows`.
  void Look(core::WallMs now);

 private:
  core::BufferedStore& rows_;
  core::RocksStore& store_;
  const core::WallMs delay_;
  core::WallMs retry_at_{0};
  std::atomic<bool> cancel_ = false;
  std::future<core::Status> running_;  // Its destructor waits, so it comes last.
};

}  // namespace homeport::router
