// RocksStore: a Store on RocksDB, one column family, so that a crash keeps a prefix of the batches.
// Usually without its WAL: the stream is the log.
//
// A read that the disk refuses ends the process: a row that cannot be read must not look absent.
#pragma once

#include <memory>
#include <string>

#include <atomic>
#include "core/store/store.h"

namespace homeport::core {

class StoreLayer;

enum class DurableAt : uint8_t {
  kFlush,  // a crash forgets what was written since
  kWrite,  // a batch is on disk before Write returns: for what no stream holds
};

struct RocksOptions {
  uint64_t memtable_bytes = 128 << 20;  // Up to three memtables exist at once.
  uint64_t block_cache_bytes = 64 << 20;
  DurableAt durable_at = DurableAt::kFlush;
};

class RocksStore : public Store {
 public:
  // Opens or makes the database in `dir`. `memtable_bytes`: how much may be lost at a crash and
  // read again from the streams.
  static Result<std::unique_ptr<RocksStore>> Open(const std::string& dir,
                                                  uint64_t memtable_bytes = 128 << 20,
                                                  DurableAt durable_at = DurableAt::kFlush);
  static Result<std::unique_ptr<RocksStore>> OpenWith(const std::string& dir,
                                                      const RocksOptions& with);
  // Opens an existing database, such as a checkpoint, without changing any of its files.
  static Result<std::unique_ptr<const StoreView>> OpenReadOnly(const std::string& dir);
  // As Write(layer.ToBatch()).
  virtual Status WriteLayer(const StoreLayer& layer) = 0;
  // To be called after each Flush by who flushes by the clock: merges the newest files if they are
  // small, before it returns. Else every eighth flush, however little it had, has hundreds of
  // megabytes written again. From any thread. kIo as Write; no row is changed either way.
  virtual Status MergeSmallFiles() = 0;
  // Tries to go on after a failed write or flush. Returns ok if the database accepts writes again,
  // kIo if another call may help, and kCorrupt if only opening the database again can.
  virtual Status Resume() = 0;
  // Copies all that it has now into the new directory `dir`, on the same disk: hard links, after a
  // flush. From any thread.
  virtual Status Checkpoint(const std::string& dir) = 0;
  virtual uint64_t RowsAbout() const = 0;
  // What compactions have yet to rewrite, about. Writes are slowed down when it is 64 GiB.
  virtual uint64_t CompactionDebtBytes() const = 0;
  // Rewrites every file, so that none keeps a deleted row. It may be called from any thread, and
  // returns kIo if it fails or if `cancel` is set.
  virtual Status CompactAll(std::atomic<bool>* /*cancel*/) {
    return Status::Io("this store cannot be compacted");
  }
};

}  // namespace homeport::core
