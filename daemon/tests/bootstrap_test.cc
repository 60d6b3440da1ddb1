#include "daemon/bootstrap/bootstrap.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <future>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/io/wakeup.h"
#include "core/messaging/failover/region_snapshot.h"
#include "daemon/bootstrap/snapshot_lender.h"
#include "daemon/tests/local_cluster.h"
#include "router/tests/must.h"

namespace homeport::router {
namespace {

using core::AccountKind;
using core::Code;
using core::Incarnation;
using std::chrono::milliseconds;
using std::chrono::seconds;

// ---- the region that lends

class SnapshotLenderTest : public testing::Test {
 protected:
  SnapshotLenderTest() {
    store_ = Must(core::RocksStore::Open(dir_.path() + "/store"));
    Put("first");
    Start();
  }
  void Start(core::Duration idle_max = std::chrono::hours(1)) {
    lender_.reset();
    lender_ = std::make_unique<SnapshotLender>(
        store_.get(), dir_.path() + "/snapshots", [this] { wakeup_.Wake(); }, idle_max);
  }
  // An account's row; only keys count here.
  void Put(const std::string& value) {
    core::WriteBatch batch;
    batch.Put(core::AccountKey(core::ShardId(0), core::Uin(++rows_)), value);
    ASSERT_TRUE(store_->Write(batch).ok());
  }
  SnapshotAnswer Ask(uint64_t snapshot, decltype(SnapshotAsk::what) what) {
    lender_->Ask("peer", EncodeSnapshotAsk({++number_, snapshot, std::move(what)}));
    core::Poller poller;
    poller.AddFd(wakeup_.fd());
    while (true) {
      EXPECT_TRUE(poller.Wait(60'000'000));
      wakeup_.Drain();
      const auto replies = lender_->Take();
      if (replies.empty()) continue;
      EXPECT_EQ(replies[0].peer, "peer");
      SnapshotAnswer answer = Must(DecodeSnapshotAnswer(replies[0].bytes));
      EXPECT_EQ(answer.number, number_);
      return answer;
    }
  }
  size_t Lent() const {
    const std::string dir = dir_.path() + "/snapshots";
    return core::Exists(dir) ? Must(core::ListDirectory(dir)).size() : 0;
  }

  const quorum_queue::TempDir dir_;
  core::Wakeup wakeup_;
  std::unique_ptr<core::RocksStore> store_;
  std::unique_ptr<SnapshotLender> lender_;
  uint64_t rows_ = 0;
  uint64_t number_ = 0;
};

TEST_F(SnapshotLenderTest, ASnapshotIsOfOneMomentAndOutlivesTheProcess) {
  EXPECT_TRUE(Ask(7, MakeSnapshot{}).status.ok());
  Put("second");
  EXPECT_TRUE(Ask(7, MakeSnapshot{}).status.ok()) << "the same, for an answer may be lost";
  EXPECT_EQ(Ask(7, SnapshotRowsAfter{}).count, 1u);
  Start();
  const SnapshotAnswer page = Ask(7, SnapshotRowsAfter{});
  EXPECT_EQ(page.count, 1u);
  EXPECT_TRUE(page.is_last);
  EXPECT_TRUE(Ask(8, MakeSnapshot{}).status.ok());
  EXPECT_EQ(Ask(8, SnapshotRowsAfter{}).count, 2u);
  EXPECT_EQ(Lent(), 2u);
  EXPECT_TRUE(Ask(7, SnapshotTaken{}).status.ok());
  EXPECT_EQ(Lent(), 1u);
  EXPECT_EQ(Ask(7, SnapshotRowsAfter{}).status.code(), Code::kRefused);
}

TEST_F(SnapshotLenderTest, OneThatNobodyAsksForGoes) {
  EXPECT_TRUE(Ask(7, MakeSnapshot{}).status.ok());
  Start(milliseconds(1));
  const auto deadline = std::chrono::steady_clock::now() + seconds(60);
  while (Lent() > 0 && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
  EXPECT_EQ(Lent(), 0u);
}

TEST_F(SnapshotLenderTest, OnlySoManyAreLent) {
  Code code = Code::kOk;
  uint64_t lent = 0;
  while (code == Code::kOk && lent < 100) code = Ask(++lent, MakeSnapshot{}).status.code();
  EXPECT_EQ(code, Code::kOverloaded);
}

TEST(SnapshotWireTest, ADamagedPageIsSeen) {
  SnapshotAnswer answer;
  answer.number = 5;
  answer.rows = std::string(3000, 'r') + "end";
  answer.count = 2;
  const std::string bytes = EncodeSnapshotAnswer(answer);
  const auto back = DecodeSnapshotAnswer(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->rows, answer.rows);
  EXPECT_EQ(back->count, 2u);
  size_t passed = 0;
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x10);
    const auto read = DecodeSnapshotAnswer(damaged);
    if (read.ok() && read->status.ok() && !read->rows.empty()) {
      EXPECT_EQ(read->rows, answer.rows) << "at " << i;
      ++passed;
    }
  }
  EXPECT_GT(passed, 0u) << "numbers beside the rows have no checksum";
  EXPECT_FALSE(DecodeSnapshotAsk("nonsense").ok());
}

// ---- the region that begins

class BootstrapTest : public testing::Test {
 protected:
  BootstrapTest() : cluster_({"sh", "hk"}) {
    cluster_.StartAll("sh");
    cluster_.StartAll("hk");
    client_ = cluster_.Connect("sh");
    alice_ = Must(client_->Create(AccountKind::kUser, "alice", "sh")).uin;
    bob_ = Must(client_->Create(AccountKind::kUser, "bob", "hk")).uin;
    Say("before");
  }
  void Say(const std::string& body) {
    Must(client_->Send(alice_, client_->NewClientMessageId(), bob_, false, body));
  }
  void Renew(const std::string& region) {
    cluster_.StopHost(region);
    cluster_.StartHost(region);
  }
  void Ask() {
    cluster_.AddRegion("tk", Incarnation(4));
    ASSERT_TRUE(AskForBootstrap(cluster_.RegionDir("tk"), "sh").ok());
    for (uint8_t i = 0; i < 3; ++i) cluster_.StartReplica("tk", i);
  }
  std::future<core::Status> Begin() {
    return std::async(std::launch::async, [this] {
      return Bootstrap(cluster_.context(), cluster_.config, *cluster_.config.FindRegion("tk"),
                       stop_, [this](const std::string& text) {
                         std::lock_guard lock(mutex_);
                         told_ = text;
                       });
    });
  }
  void AwaitTold(const std::string& text) {
    const auto deadline = std::chrono::steady_clock::now() + seconds(60);
    while (std::chrono::steady_clock::now() < deadline) {
      {
        std::lock_guard lock(mutex_);
        if (told_.find(text) != std::string::npos) return;
      }
      std::this_thread::yield();
    }
    ADD_FAILURE() << "never told: " << text;
  }
  void ExpectHasAll() {
    EXPECT_FALSE(IsBootstrapping(cluster_.RegionDir("tk")));
    cluster_.StartHost("tk");
    const auto there = cluster_.Connect("tk");
    const Uin carol = Must(there->Create(AccountKind::kUser, "carol", "tk")).uin;
    EXPECT_EQ(core::BirthIncarnation(carol), Incarnation(4));
    EXPECT_EQ(Must(there->Create(AccountKind::kUser, "dave", "sh")).home_region, "sh");
    Must(there->Send(alice_, there->NewClientMessageId(), carol, false, "welcome"));
    const auto deadline = std::chrono::steady_clock::now() + seconds(60);
    std::vector<std::string> got;
    std::string snapshot;
    while (got.empty() && std::chrono::steady_clock::now() < deadline) {
      const SyncResult page = Must(there->Sync(carol, snapshot, {}, seconds(5)));
      for (const SyncedMessage& message : page.messages) got.push_back(message.body);
      snapshot = page.snapshot;
    }
    EXPECT_EQ(got, std::vector<std::string>{"welcome"});
    std::set<std::string> names;
    for (const AccountView& user : Must(there->List(AccountKind::kUser))) names.insert(user.name);
    EXPECT_TRUE(names.contains("alice") && names.contains("bob"));
  }

  LocalCluster cluster_;
  std::unique_ptr<Client> client_;
  Uin alice_;
  Uin bob_;
  std::atomic<bool> stop_ = false;
  std::mutex mutex_;
  std::string told_;
};

TEST_F(BootstrapTest, ItWaitsForAllToKnowItAndIsARegionThen) {
  Ask();
  auto begun = Begin();
  AwaitTold("until sh, hk know this region");
  Renew("sh");
  AwaitTold("until hk knows this region");
  EXPECT_FALSE(core::Exists(cluster_.RegionDir("sh") + "/snapshots"));
  Renew("hk");
  EXPECT_TRUE(begun.get().ok());
  Say("after");
  ExpectHasAll();
}

TEST_F(BootstrapTest, ItGoesOnAfterAnEndAnywhere) {
  Ask();
  auto begun = Begin();
  AwaitTold("until sh, hk know this region");
  stop_ = true;
  EXPECT_EQ(begun.get().code(), Code::kUnavailable);
  stop_ = false;
  Renew("sh");
  Renew("hk");
  // What it has of a snapshot that is gone is thrown away.
  const std::string dir = cluster_.RegionDir("tk");
  ASSERT_TRUE(core::WriteFileAtomically(dir + "/BOOTSTRAP", "pulling sh 00000000deadbeef\n").ok());
  {
    ASSERT_TRUE(core::MakeDirectories(dir + "/store.new").ok());
    const auto store = Must(core::RocksStore::Open(dir + "/store.new"));
    core::WriteBatch batch;
    batch.Put(core::AccountKey(core::ShardId(0), core::Uin(77)), "of another snapshot");
    ASSERT_TRUE(store->Write(batch).ok());
    ASSERT_TRUE(store->Flush().ok());
  }
  EXPECT_TRUE(Begin().get().ok());
  // Ended before the file was removed.
  ASSERT_TRUE(
      core::WriteFileAtomically(dir + "/BOOTSTRAP", "installed sh 00000000deadbeef\n").ok());
  EXPECT_TRUE(Begin().get().ok());
  ExpectHasAll();
}

TEST_F(BootstrapTest, ARegionThatHasAStoreKeepsIt) {
  Ask();
  Renew("sh");
  Renew("hk");
  ASSERT_TRUE(core::MakeDirectories(cluster_.RegionDir("tk") + "/store").ok());
  ASSERT_TRUE(core::WriteFileAtomically(cluster_.RegionDir("tk") + "/store/CURRENT", "x").ok());
  const core::Status refused = Begin().get();
  EXPECT_EQ(refused.code(), Code::kBadRequest);
  EXPECT_NE(refused.message().find("already exists"), std::string::npos) << refused;
}

}  // namespace
}  // namespace homeport::router
