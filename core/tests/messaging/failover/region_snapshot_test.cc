#include "core/messaging/failover/region_snapshot.h"

#include <gtest/gtest.h>

#include "core/messaging/model/rows.h"
#include "core/tests/messaging/world.h"

namespace homeport::core {
namespace {

constexpr Incarnation kNew(9);  // of no region of the world

// Two regions with users, a group and messages; all is applied, consumed and flushed nowhere.
class RegionSnapshotTest : public testing::Test {
 protected:
  RegionSnapshotTest() : world_(2, 2) {
    for (int region = 0; region < 2; ++region) {
      for (int n = 0; n < 5; ++n) {
        users_.push_back(world_.NewAccount(region, AccountKind::kUser,
                                           "u" + std::to_string(region) + std::to_string(n)));
      }
    }
    group_ = world_.NewAccount(0, AccountKind::kGroup, "g");
    world_.Settle();
    for (const Uin user : users_) Run(JoinGroup{group_, user});
    Talk();
  }
  int HomeOf(Uin uin) const { return BirthIncarnation(uin).value() - 1; }
  void Run(const Command& command) {
    const Uin subject = std::visit(
        [](const auto& one) {
          if constexpr (requires { one.from; }) return one.from;
          if constexpr (requires { one.group; }) return one.group;
          return Uin();
        },
        command);
    ASSERT_TRUE(world_.Run(HomeOf(subject), command).status.ok());
  }
  // Everybody to the next one and to the group.
  void Talk() {
    for (size_t i = 0; i < users_.size(); ++i) {
      Run(Send(users_[i], ++said_, users_[(i + 7) % users_.size()], "hi"));
      Run(Post(users_[i], ++said_, group_, "all"));
    }
    world_.Settle();
  }
  static void Install(const StoreView& from, Store* to, uint64_t page_bytes) {
    for (bool more = true; more;) {
      const SnapshotPage page = ReadSnapshotPage(from, InstalledThrough(*to), page_bytes);
      ASSERT_TRUE(InstallSnapshotPage(page.rows, to).ok());
      more = !page.is_last;
    }
  }
  void ExpectEqual(const MemoryStore& store) {
    for (uint16_t shard = 0; shard < world_.shards(); ++shard) {
      const auto here = DigestShard(store, ShardId(shard));
      const auto there = DigestShard(world_.store(0), ShardId(shard));
      for (size_t i = 0; i < here.size(); ++i) {
        EXPECT_EQ(here[i].rows, there[i].rows) << here[i].table;
        EXPECT_EQ(here[i].digest, there[i].digest) << here[i].table;
      }
    }
  }
  std::vector<StreamId> Streams() const {
    std::vector<StreamId> streams;
    for (int region = 0; region < 2; ++region) {
      for (uint16_t shard = 0; shard < world_.shards(); ++shard) {
        streams.push_back(world_.StreamOf(region, ShardId(shard)));
      }
    }
    return streams;
  }
  static size_t RowsOf(const StoreView& store, Table table) {
    size_t rows = 0;
    store.Scan("", "", [&](std::string_view key, std::string_view) {
      rows += TableOf(key) == table;
      return true;
    });
    return rows;
  }

  World world_;
  std::vector<Uin> users_;
  Uin group_;
  uint64_t said_ = 0;
};

TEST_F(RegionSnapshotTest, TheNewStoreEqualsItsSource) {
  for (const uint64_t page_bytes : {1u, 500u, 1u << 20}) {
    MemoryStore store;
    Install(world_.store(0), &store, page_bytes);
    ExpectEqual(store);
    for (const StreamId stream : Streams()) {
      EXPECT_EQ(AppliedSeq(store, stream), AppliedSeq(world_.store(0), stream));
    }
  }
}

TEST_F(RegionSnapshotTest, ItGoesOnFromThePositionsAndEndsEqual) {
  MemoryStore store;
  Install(world_.store(1), &store, 500);
  Talk();
  for (const StreamId stream : Streams()) {
    const std::vector<std::string>& entries = world_.stream(stream);
    for (Seq seq = AppliedSeq(store, stream) + 1; seq.value() <= entries.size(); ++seq) {
      WriteBatch batch;
      ApplySummary summary;
      ASSERT_TRUE(ApplyEntry(store, {kNew, world_.shards()}, stream, seq, entries[seq.value() - 1],
                             &batch, &summary)
                      .ok());
      EXPECT_TRUE(summary.pending.empty()) << "nothing is addressed to it yet";
      ASSERT_TRUE(store.Write(batch).ok());
    }
  }
  ExpectEqual(store);
}

TEST_F(RegionSnapshotTest, WhatWaitsForTheSourceWaitsThereStill) {
  // Region 0 has replayed what is addressed to it, and consumed nothing.
  const Uin to = users_[0];
  const ShardId shard = ShardOf(to, world_.shards());
  Run(Send(users_[5], ++said_, to, "late"));
  const StreamId stream = world_.StreamOf(1, ShardOf(users_[5], world_.shards()));
  while (world_.Apply(0, stream)) {
  }
  const std::vector<PendingIntent> waiting = LoadPending(world_.store(0), shard);
  ASSERT_EQ(waiting.size(), 1u);
  MemoryStore store;
  Install(world_.store(0), &store, 500);
  for (int again = 0; again < 2; ++again) {
    ASSERT_TRUE(FinishSnapshot(world_.shards(), Incarnation(1), kNew, &store).ok());
    EXPECT_EQ(RowsOf(store, Table::kPending), 0u) << "nothing is addressed to the new one";
    const auto row =
        store.Get(RolePendingKey(shard, Incarnation(1), stream, waiting[0].seq, waiting[0].index));
    EXPECT_EQ(row, waiting[0].bytes);
  }
  EXPECT_EQ(RowsOf(store, Table::kConsumed), RowsOf(world_.store(0), Table::kConsumed));
  EXPECT_GT(RowsOf(store, Table::kConsumed), 0u);
  // Whom it was addressed to gets it back.
  MemoryStore back;
  Install(store, &back, 500);
  ASSERT_TRUE(FinishSnapshot(world_.shards(), kNew, Incarnation(1), &back).ok());
  EXPECT_EQ(LoadPending(back, shard).size(), 1u);
  EXPECT_EQ(RowsOf(back, Table::kRolePending), 0u);
}

TEST_F(RegionSnapshotTest, HowTheSourceStandsStaysThere) {
  WriteBatch batch;
  const ShardId shard(1);
  for (std::string key : {RetentionKey(), FreezeKey(), UnrelayedKey(world_.StreamOf(1, shard))}) {
    batch.Put(std::move(key), EncodeNumber(1));
  }
  ASSERT_TRUE(world_.store(0).Write(batch).ok());
  MemoryStore store;
  Install(world_.store(0), &store, 500);
  for (const WriteBatch::Op op : batch) EXPECT_FALSE(store.Get(op.key).has_value());
}

TEST_F(RegionSnapshotTest, GoesOnAfterTheLastRowThatACrashLeft) {
  MemoryStore store;
  size_t crashes = 0;
  for (bool more = true; more;) {
    const SnapshotPage page = ReadSnapshotPage(world_.store(0), InstalledThrough(store), 300);
    ASSERT_TRUE(InstallSnapshotPage(page.rows, &store).ok());
    more = !page.is_last;
    if (store.unflushed() < 7) continue;
    store.Crash(3);
    ++crashes;
    more = true;
  }
  EXPECT_GT(crashes, 3u);
  ExpectEqual(store);
}

TEST_F(RegionSnapshotTest, NotesWhatTheRelayLogLacks) {
  MemoryStore store;
  Install(world_.store(0), &store, 1 << 20);
  for (const StreamId stream : Streams()) EXPECT_EQ(UnrelayedThrough(store, stream), Seq(0));
  for (int again = 0; again < 2; ++again) {
    ASSERT_TRUE(FinishSnapshot(world_.shards(), Incarnation(1), kNew, &store).ok());
    uint64_t lacked = 0;
    for (const StreamId stream : Streams()) {
      EXPECT_EQ(UnrelayedThrough(store, stream), AppliedSeq(store, stream));
      lacked += UnrelayedThrough(store, stream).value();
    }
    EXPECT_GT(lacked, 0u);
    // A crash before the region began: the last page is asked for again.
    EXPECT_TRUE(ReadSnapshotPage(world_.store(0), InstalledThrough(store), 1 << 20).is_last);
  }
  ExpectEqual(store);
}

TEST_F(RegionSnapshotTest, OfADamagedPageNothingIsWritten) {
  const std::string good = ReadSnapshotPage(world_.store(0), "", 400).rows;
  std::string local = good;
  local[8 + 2] = static_cast<char>(Table::kRetention);  // the first key's table
  std::string twice = good + good;                      // keys do not ascend
  for (const std::string& bad : {good.substr(0, good.size() - 1), good + "x", local, twice}) {
    MemoryStore store;
    EXPECT_EQ(InstallSnapshotPage(bad, &store).code(), Code::kCorrupt);
    EXPECT_EQ(InstalledThrough(store), "");
  }
}

}  // namespace
}  // namespace homeport::core
