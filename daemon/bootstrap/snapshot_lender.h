// SnapshotLender: lends snapshots of this region's store to regions that begin with one, on a
// thread of its own (docs/internals/bootstrap.md).
//
//   none --(make)--> lent: a copy on the store's disk
//        --(taken, or an hour without a question)--> gone
//
// A snapshot outlives the process: its number is the name of its directory. Called from one thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "core/net/socket.h"
#include "core/os/rocks_store.h"
#include "core/time.h"
#include "daemon/bootstrap/snapshot_wire.h"

namespace homeport::router {

class SnapshotLender {
 public:
  struct Reply {
    core::PeerId peer;
    std::string bytes;
  };
  // `store` outlives it. `dir`: where snapshots lie; need not exist. `wake` is called from the
  // thread whenever Take has news.
  SnapshotLender(core::RocksStore* store, std::string dir, std::function<void()> wake,
                 core::Duration idle_max = std::chrono::hours(1));
  ~SnapshotLender();
  SnapshotLender(const SnapshotLender&) = delete;
  SnapshotLender& operator=(const SnapshotLender&) = delete;

  // A question, as it came. When too many wait it is dropped, and asked again.
  void Ask(core::PeerId peer, std::string_view bytes);
  std::vector<Reply> Take();

 private:
  struct Asked {
    core::PeerId peer;
    std::string bytes;
  };
  void Loop();
  SnapshotAnswer Answer(const SnapshotAsk& ask);
  core::Status Make(uint64_t snapshot);
  core::Result<core::RocksStore*> Open(uint64_t snapshot);
  void Remove(uint64_t snapshot);
  void FindLent();
  void RemoveIdle();
  std::string DirOf(uint64_t snapshot) const;

  core::RocksStore* const store_;
  const std::string dir_;
  const std::function<void()> wake_;
  const core::Duration idle_max_;

  // The thread's alone.
  std::map<uint64_t, core::Instant> lent_;  // when somebody asked last
  uint64_t open_snapshot_ = 0;
  std::unique_ptr<core::RocksStore> open_;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Asked> asked_;
  std::vector<Reply> replies_;
  bool stop_ = false;
  std::thread thread_;
};

}  // namespace homeport::router
