// A relay log whose disk is full.
#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>

#include "core/io/files.h"
#include "core/io/log.h"
#include "quorum_queue/tests/queue_test_util.h"
#include "quorum_queue/tests/temp_dir.h"
#include "replicator/relay/relay_log.h"

namespace homeport::replicator {
namespace {

namespace qq = quorum_queue;

const StreamId kBulk(Incarnation(2), ShardId(0));
const StreamId kReports(Incarnation(3), ShardId(0));
constexpr uint64_t kSegmentBytes = 8 << 20;
constexpr uint64_t kSegments = 6;  // one of them is kept in reserve
// Of 1 MiB, three in a segment: the rest of it is less than the largest record may take.
constexpr uint64_t kLargeOnes = 3 * (kSegments - 1);

class RelayLogFullTest : public testing::Test {
 protected:
  RelayLogFullTest() {
    core::StartLog("info", LogFile(), "test");
    const auto wake = [this] {
      std::lock_guard lock(mutex_);
      woken_.notify_all();
    };
    auto opened =
        RelayLog::Open(dir_.path() + "/relay", wake, kSegmentBytes, kSegments * kSegmentBytes);
    EXPECT_TRUE(opened.ok()) << opened.status();
    log_ = std::move(opened).value();
    for (uint64_t n = 1; n <= kLargeOnes; ++n) AppendLarge(n);
    EXPECT_TRUE(WaitFor([this] { return IsPersisted(token_); }));
    EXPECT_EQ(Told("relay_log_full"), 0);
  }
  ~RelayLogFullTest() override {
    log_.reset();
    core::StartLog("warn", "", "test");
  }
  std::string LogFile() const { return dir_.path() + "/log"; }
  int Told(const std::string& event) {
    const std::string log = core::ReadFile(LogFile()).value();
    int count = 0;
    for (size_t at = 0; (at = log.find("event=" + event, at)) != std::string::npos; ++at) ++count;
    return count;
  }
  uint64_t Append(StreamId stream, qq::EntryRun run) {
    log_->Append(++token_, stream, std::move(run));
    return token_;
  }
  uint64_t AppendLarge(uint64_t seq) {
    return Append(kBulk, qq::MakeRun(seq, 7, {std::string(1 << 20, 'x')}));
  }
  bool IsPersisted(uint64_t token) { return log_->TakePersisted() >= token; }
  bool WaitFor(const std::function<bool()>& condition) {
    std::unique_lock lock(mutex_);
    return woken_.wait_for(lock, std::chrono::seconds(30), condition);
  }

  qq::TempDir dir_;
  std::mutex mutex_;
  std::condition_variable woken_;
  std::unique_ptr<RelayLog> log_;
  uint64_t token_ = 0;
};

TEST_F(RelayLogFullTest, SmallEntriesGoOnAndLetItBeTrimmed) {
  for (uint64_t n = 1; n <= 20; ++n) Append(kReports, qq::MakeRun(n, 7, uint64_t{1}));
  // Much at once, but each of them is small.
  Append(kReports, qq::MakeRun(21, 7, std::vector<std::string>(100, std::string(10000, 'y'))));
  EXPECT_TRUE(WaitFor([this] { return IsPersisted(token_); }));
  EXPECT_EQ(Told("relay_log_full"), 1);
  log_->Release(kBulk, Seq(kLargeOnes));
  AppendLarge(kLargeOnes + 1);
  EXPECT_TRUE(WaitFor([this] { return IsPersisted(token_); }));
  EXPECT_EQ(Told("relay_log_has_space_again"), 1);
}

TEST_F(RelayLogFullTest, ALargeEntryHoldsUpOnlyWhatCameLaterAndIsToldOnce) {
  const uint64_t before = Append(kReports, qq::MakeRun(1, 7, uint64_t{1}));
  AppendLarge(kLargeOnes + 1);
  Append(kReports, qq::MakeRun(2, 7, uint64_t{1}));
  EXPECT_TRUE(WaitFor([&] { return IsPersisted(before); }));
  for (int tries = 0; tries < 5; ++tries) {  // it loads between two of them
    log_->Load(kBulk, Seq(1), 1);
    EXPECT_TRUE(WaitFor([this] { return !log_->TakeLoaded().empty(); }));
  }
  EXPECT_EQ(log_->TakePersisted(), before);
  EXPECT_EQ(Told("relay_log_full"), 1);
  log_->Release(kBulk, Seq(kLargeOnes));
  EXPECT_TRUE(WaitFor([this] { return IsPersisted(token_); }));
}

}  // namespace
}  // namespace homeport::replicator
