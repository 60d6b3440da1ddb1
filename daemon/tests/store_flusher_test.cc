#include "daemon/region/store_flusher.h"

#include <gtest/gtest.h>

#include <atomic>

#include "core/io/files.h"
#include "core/io/log.h"
#include "quorum_queue/tests/temp_dir.h"

namespace homeport::router {
namespace {

using core::Status;

class FullStore : public core::RocksStore {
 public:
  Status Write(const core::WriteBatch&) override { return full_; }
  Status WriteLayer(const core::StoreLayer&) override { return full_; }
  Status Flush() override { return full_; }
  Status MergeSmallFiles() override { return full_; }
  Status Resume() override { return full_; }
  Status Checkpoint(const std::string&) override { return full_; }
  uint64_t CompactionDebtBytes() const override { return 0; }
  uint64_t RowsAbout() const override { return 0; }
  std::optional<std::string> Get(std::string_view) const override { return std::nullopt; }
  void Scan(std::string_view, std::string_view,
            const std::function<bool(std::string_view, std::string_view)>&) const override {}
  std::optional<std::pair<std::string, std::string>> Last(std::string_view,
                                                          std::string_view) const override {
    return std::nullopt;
  }

 private:
  const Status full_ = Status::Io("no space left on device");
};

TEST(StoreFlusherTest, AFullDiskIsToldOnceHoweverOftenItTries) {
  quorum_queue::TempDir dir;
  core::StartLog("info", dir.path() + "/log", "test");
  FullStore store;
  std::atomic<int> flushes = 0;
  {
    StoreFlusher flusher(&store, [&](double, bool) {
      ++flushes;
      flushes.notify_all();
    });
    flusher.SetFull(true);
    for (int n = 0; n < 10; ++n) {
      flusher.Flush();
      flushes.wait(n);
    }
  }
  core::StartLog("warn", "", "test");
  const std::string log = core::ReadFile(dir.path() + "/log").value();
  for (const std::string event : {"event=store_not_flushed", "event=store_cannot_go_on"}) {
    EXPECT_NE(log.find(event), std::string::npos) << log;
    EXPECT_EQ(log.find(event), log.rfind(event)) << log;
  }
  EXPECT_EQ(log.find("event=store_not_merged"), std::string::npos) << "that needs room";
}

TEST(StoreFlusherTest, ResumesAfterAFailedFlushAndReportsAFatalError) {
  struct Store : FullStore {
    Status Resume() override { return Status::Corrupt("fatal"); }
  } store;
  std::atomic<int> flushes = 0;
  StoreFlusher flusher(&store, [&](double, bool) {
    ++flushes;
    flushes.notify_all();
  });
  EXPECT_TRUE(flusher.failure().ok());
  for (int n = 0; n < 2; ++n) {
    flusher.Flush();
    flushes.wait(n);
  }
  EXPECT_EQ(flusher.failure().code(), core::Code::kCorrupt);
}

TEST(StoreFlusherTest, MergesAfterAFlushIsToldAndNotAtItsEnd) {
  struct Store : FullStore {
    Status Flush() override { return {}; }
    Status MergeSmallFiles() override {
      calls += "merged ";
      return {};
    }
    std::string calls;
  } store;
  std::atomic<bool> flushed = false;
  {
    StoreFlusher flusher(&store, [&](double, bool) {
      store.calls += "flushed ";
      flushed = true;
      flushed.notify_all();
    });
    flusher.Flush();
    flushed.wait(false);
  }
  EXPECT_EQ(store.calls, "flushed merged flushed ");
}

}  // namespace
}  // namespace homeport::router
