#include "daemon/coordination/region_coordination.h"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "coordination/backends/blocking.h"
#include "coordination/registry/registry.h"
#include "coordination/tests/fake_http.h"
#include "core/io/clock.h"
#include "daemon/coordination/region_ids.h"
#include "daemon/tests/embedded_store.h"
#include "quorum_queue/tests/temp_dir.h"

namespace homeport::router {
namespace {

using core::DiskId;
using core::Incarnation;
using quorum_queue::LocalGrantStore;

// Long for a store that answers, and never over when there is one.
constexpr core::Duration kLong = std::chrono::seconds(60);
constexpr core::Duration kShort = std::chrono::milliseconds(100);
// It would do with any of these.
constexpr core::Duration kAWhile = std::chrono::seconds(2);

class RegionCoordinationTest : public testing::Test {
 protected:
  RegionCoordinationTest() {
    config_.cluster = EmbeddedStore::kCluster;
    config_.shards = 8;
    config_.coordination = server_.Config();
    region_.name = "sh";
    region_.incarnation = Incarnation(1);
    EXPECT_TRUE(
        LocalGrantStore::Create(file(), Incarnation(1), {{{DiskId(1), DiskId(2), DiskId(3)}}})
            .ok());
  }

  std::unique_ptr<LocalGrantStore> Open() {
    auto grants = LocalGrantStore::Open(file(), Incarnation(1));
    EXPECT_TRUE(grants.ok()) << grants.status();
    return std::move(grants).value();
  }
  core::Status Join(LocalGrantStore* grants, core::Duration wait = kLong) {
    return JoinCoordination(context_, config_, region_, grants, wait).status();
  }
  static uint64_t Number(LocalGrantStore* grants) {
    const auto grant = grants->TakeGrant();
    EXPECT_TRUE(grant.ok()) << grant.status();
    return grant.ok() ? grant->epoch.value() >> quorum_queue::kEpochRandomBits : 0;
  }
  // What it says next, however long that takes. `ahead`: by how much its clock is.
  static core::IdRange NextOf(RegionIds* ids, core::Duration ahead = core::Duration(0)) {
    const core::Instant end = core::SteadyNow() + kLong;
    while (core::SteadyNow() < end) {
      if (const auto range = ids->Turn(core::SteadyNow() + ahead)) return *range;
      std::this_thread::yield();
    }
    return {0, 0};
  }
  std::string file() const { return dir_.path() + "/GRANTS"; }

  const quorum_queue::TempDir dir_;
  core::Context context_;
  core::ClusterConfig config_;
  core::RegionConfig region_;
  EmbeddedStore server_{context_};
};

TEST_F(RegionCoordinationTest, EpochsComeFromABlockOfTheStore) {
  auto grants = Open();
  EXPECT_EQ(Number(grants.get()), 1u);  // before there was a store
  ASSERT_TRUE(Join(grants.get()).ok());
  EXPECT_EQ(Number(grants.get()), 2u);
  EXPECT_EQ(grants->reserved_through(), 1 + coordination::kEpochBlock);
}

// The file alone would give them again.
TEST_F(RegionCoordinationTest, AFilePutBackFromAnOldCopyGivesNoNumberAgain) {
  std::filesystem::copy(file(), file() + "-old");
  auto grants = Open();
  ASSERT_TRUE(Join(grants.get()).ok());
  uint64_t highest = 0;
  for (int i = 0; i < 20; ++i) highest = Number(grants.get());
  std::filesystem::rename(file() + "-old", file());
  auto old = Open();
  ASSERT_TRUE(Join(old.get()).ok());
  EXPECT_GT(Number(old.get()), highest);
  EXPECT_GT(Number(old.get()), grants->reserved_through());
}

// Whatever its directory says.
TEST_F(RegionCoordinationTest, EachStartHasIdsOfItsOwn) {
  auto grants = Open();
  const auto before = JoinCoordination(context_, config_, region_, grants.get(), kLong);
  const auto after = JoinCoordination(context_, config_, region_, grants.get(), kLong);
  ASSERT_TRUE(before.ok() && after.ok());
  EXPECT_EQ(*before, (core::IdRange{1, kFirstIds}));
  EXPECT_EQ(*after, (core::IdRange{kFirstIds + 1, 2 * kFirstIds}));
}

TEST_F(RegionCoordinationTest, ARegionTakesTheNextIdsWhenHalfAreGivenOut) {
  auto grants = Open();
  const auto range = JoinCoordination(context_, config_, region_, grants.get(), kLong);
  ASSERT_TRUE(range.ok());
  RegionIds ids(context_, &config_, region_.incarnation, *range);
  ids.Look(core::SteadyNow(), kFirstIds / 2 - 1);
  EXPECT_FALSE(ids.Turn(core::SteadyNow()).has_value());
  EXPECT_EQ(ids.Above(kFirstIds / 2 - 1), (core::IdRange{kFirstIds / 2, kFirstIds}));
  ids.Look(core::SteadyNow(), kFirstIds / 2);
  EXPECT_EQ(ids.Above(kFirstIds / 2), *range) << "while the next is asked for";
  EXPECT_EQ(NextOf(&ids), (core::IdRange{kFirstIds + 1, 3 * kFirstIds}));
  // With the store away it goes on past the end, and comes back to ids of its own.
  server_.Stop();
  ids.Look(core::SteadyNow(), 2 * kFirstIds);
  EXPECT_EQ(NextOf(&ids, kLong), (core::IdRange{kFirstIds + 1, UINT64_MAX}));
  server_.Start();
  EXPECT_EQ(NextOf(&ids, kLong), (core::IdRange{3 * kFirstIds + 1, 7 * kFirstIds}));
}

TEST_F(RegionCoordinationTest, ARegionStartsWithTheStoreAwayFromWhatWasReserved) {
  auto grants = Open();
  ASSERT_TRUE(Join(grants.get()).ok());
  const uint64_t number = Number(grants.get());
  server_.Stop();
  grants = Open();
  ASSERT_TRUE(Join(grants.get(), kShort).ok());
  EXPECT_EQ(Number(grants.get()), number + 1);
  // The block is nearly used up: then it needs the store.
  ASSERT_TRUE(
      grants->Reserve(grants->reserved_through() + 1, grants->reserved_through() + 10).ok());
  EXPECT_EQ(Join(grants.get(), kShort).code(), core::Code::kUnavailable);
  server_.Start();
  EXPECT_TRUE(Join(grants.get()).ok());
}

// Full, or no etcd at all, or rows that nobody can read: none of it may keep a region from
// starting.
TEST_F(RegionCoordinationTest, AStoreThatRefusesKeepsNoRegionFromStarting) {
  auto grants = Open();
  ASSERT_TRUE(Join(grants.get()).ok());
  const uint64_t number = Number(grants.get());
  const std::string garbage =  // under the key homeport/c0ffee/incarnation-counter
      R"({"header":{"revision":"3"},"kvs":[{"key":"aG9tZXBvcnQvYzBmZmVlL2luY2FybmF0aW9uLWNvdW50ZXI=",)"
      R"("mod_revision":"2","value":"AAAAAAAAAAF4eHg="}]})";
  const std::vector<coordination::FakeAnswer> answers = {
      {429, R"({"code":8,"message":"database space exceeded"})"},
      {404, "Not Found"},
      {200, "<html>"},
      {200, garbage},
  };
  std::atomic<size_t> which = 0;
  coordination::FakeHttp store([&](const std::string& path, const std::string&) {
    const coordination::FakeAnswer& answer = answers[which];
    // A full store shows its rows; there are none yet.
    if (path != "/v3/kv/range" || answer.code != 429) return answer;
    return coordination::FakeAnswer{200, R"({"header":{"revision":"3"}})"};
  });
  config_.coordination.kind = core::CoordinationKind::kEtcd;
  config_.coordination.endpoints = {store.url()};
  for (; which < answers.size(); ++which) {
    grants = Open();
    ASSERT_TRUE(Join(grants.get(), kAWhile).ok()) << answers[which].body;
    EXPECT_EQ(Number(grants.get()), number + 1 + which);
  }
}

TEST_F(RegionCoordinationTest, AClusterWithoutAStoreGoesOnAsItWas) {
  config_.coordination = {};
  auto grants = Open();
  ASSERT_TRUE(Join(grants.get()).ok());
  EXPECT_EQ(grants->reserved_through(), 0u);
  EXPECT_EQ(Number(grants.get()), 1u);
}

TEST_F(RegionCoordinationTest, AnIncarnationOfAnotherRegionIsRefused) {
  auto grants = Open();
  ASSERT_TRUE(Join(grants.get()).ok());
  region_.name = "hk";
  EXPECT_EQ(Join(grants.get()).code(), core::Code::kBadRequest);
}

TEST_F(RegionCoordinationTest, AnIncarnationThatIsOverDoesNotStart) {
  auto grants = Open();
  ASSERT_TRUE(Join(grants.get()).ok());
  auto client = coordination::OpenCoordination(context_, config_);
  ASSERT_TRUE(client.ok());
  coordination::BlockingStore store(std::move(client).value());
  const auto rows = store.AskFor<coordination::Rows>(
      coordination::Get{coordination::IncarnationKey(Incarnation(1))}, kLong);
  ASSERT_TRUE(rows.ok() && rows->rows.size() == 1);
  const auto dead = coordination::MarkTerms(rows->rows[0], coordination::IncarnationState::kDead,
                                            core::WallMs(1));
  ASSERT_TRUE(dead.ok());
  ASSERT_TRUE(store
                  .AskFor<coordination::Compared>(
                      coordination::CompareAndSet{coordination::Token(1), *dead}, kLong)
                  .ok());
  EXPECT_EQ(Join(grants.get()).code(), core::Code::kFenced);
}

}  // namespace
}  // namespace homeport::router
