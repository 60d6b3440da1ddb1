// The Registrar against a real regional store.
#include "daemon/node/registrar.h"

#include <gtest/gtest.h>

#include <chrono>
#include <thread>

#include "core/io/clock.h"
#include "daemon/tests/embedded_store.h"
#include "router/tests/must.h"

namespace homeport::router {
namespace {

class RegistrarTest : public testing::Test {
 protected:
  using StoredRecord = replicator::RegionRecord;
  static constexpr std::chrono::seconds kRespondsWithin{60};

  RegistrarTest() {
    config_.cluster = EmbeddedStore::kCluster;
    region_.nodes.emplace_back();
    region_.store = server_.Config();
  }
  std::unique_ptr<RecordStore> ConnectToStore() {
    return Must(RecordStore::Open(context_, config_, region_, kRespondsWithin));
  }
  static StoredRecord FourListedNodes() {
    StoredRecord record;
    record.grants.groups.emplace_back().id = quorum_queue::GroupId(1);
    for (uint8_t number = 1; number <= 4; ++number) {
      replicator::NodeEntry& node = record.nodes.emplace_back();
      node.number = replicator::NodeNumber(number);
      node.zone = std::to_string(number);
      node.copy = replicator::CopyId(number);
    }
    return record;
  }
  static std::optional<StoredRecord> TakeRecordAfter(Registrar& registrar, uint64_t version) {
    const core::Instant end = core::SteadyNow() + kRespondsWithin;
    while (core::SteadyNow() < end) {
      const auto news = registrar.Take();
      if (news && news->record && news->record->version > version) return news->record;
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return std::nullopt;
  }

  core::Context context_;
  core::ClusterConfig config_;
  core::RegionConfig region_;
  EmbeddedStore server_{context_};
};

TEST_F(RegistrarTest, UnlistsNoCopyUntilTheLeaderHasSeenARemoval) {
  const auto store = ConnectToStore();
  ASSERT_TRUE(store->Create(FourListedNodes()).ok());
  Registrar registrar(context_, config_, region_, ConnectToStore(), [] {});
  ASSERT_TRUE(TakeRecordAfter(registrar, 0).has_value());
  const StoredRecord removed = Must(store->Change([](StoredRecord record) {
    return replicator::WithoutNode(std::move(record), replicator::NodeNumber(2),
                                   {replicator::NodeNumber(1)});
  }));

  registrar.Want(std::nullopt, replicator::CopyId(3));
  const auto kept = TakeRecordAfter(registrar, removed.version);
  ASSERT_TRUE(kept.has_value());
  EXPECT_TRUE(kept->nodes[2].is_listed());

  registrar.Want(std::nullopt, replicator::CopyId(3));
  const auto unlisted = TakeRecordAfter(registrar, kept->version);
  ASSERT_TRUE(unlisted.has_value());
  EXPECT_FALSE(unlisted->nodes[2].is_listed());
}

}  // namespace
}  // namespace homeport::router
