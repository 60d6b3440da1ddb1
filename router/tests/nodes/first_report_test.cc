// A region's first report waits for a second copy: the rule `snapshot_on_two` of the trim model.
#include <gtest/gtest.h>

#include "core/messaging/model/keys.h"
#include "router/tests/nodes/node_world.h"

namespace homeport::router {
namespace {

using namespace std::chrono_literals;

// Region 0 has nodes, and region 1 is one daemon.
class FirstReportTest : public testing::Test {
 protected:
  static replicator::WorldOptions TwoRegionsThatFlushOften() {
    replicator::WorldOptions options;
    options.regions = 2;
    options.region.flush_every = 200ms;
    return options;
  }
  // Applies `edit` to the entries of nodes 2 and 3, and restarts the region without those nodes.
  void RunFirstNodeAlone(const std::function<void(replicator::NodeEntry&)>& edit) {
    for (size_t zone = 0; zone < NodeSet::kZones; ++zone) set_.Crash(zone, false);
    ASSERT_TRUE(set_.Change([&](replicator::RegionRecord record) {
      edit(record.nodes[1]);
      edit(record.nodes[2]);
      return record;
    }));
    set_.StartNode(0);
    nodes_.world.RunFor(20s);
    ASSERT_TRUE(set_.PrimaryOf(core::ShardId(0)).has_value()) << nodes_.Describe();
  }
  // Returns the last report of region 0 that has reached region 1.
  std::optional<std::string> ReceivedReport() const {
    return nodes_.world.rows(1).Get(core::ReportKey(nodes_.world.incarnation(0)));
  }
  bool AwaitFirstReport() {
    return nodes_.world.RunUntil([this] { return ReceivedReport().has_value(); }, 20s);
  }
  void TearDown() override { EXPECT_TRUE(nodes_.world.violations().empty()) << nodes_.Describe(); }

  NodeWorld nodes_{TwoRegionsThatFlushOften(), 1, NodeSetOptions()};
  NodeSet& set_ = *nodes_.sets[0];
};

TEST_F(FirstReportTest, WaitsUntilASecondNodeHasCopiedTheRows) {
  RunFirstNodeAlone([](replicator::NodeEntry& node) { node.copy = replicator::CopyId(); });
  EXPECT_FALSE(ReceivedReport().has_value());
  set_.StartNode(1);
  EXPECT_TRUE(AwaitFirstReport()) << nodes_.Describe();
  EXPECT_EQ(set_.rebuilds(), 1U);
}

TEST_F(FirstReportTest, DoesNotCountACopyThatIsOnlyListed) {
  RunFirstNodeAlone(
      [](replicator::NodeEntry& node) { node.copy = replicator::CopyId(node.copy.value() + 100); });
  EXPECT_FALSE(ReceivedReport().has_value());
}

TEST_F(FirstReportTest, DoesNotWaitInARegionOfOneNode) {
  RunFirstNodeAlone([](replicator::NodeEntry& node) {
    node.copy = replicator::CopyId();
    node.is_removed = true;
  });
  EXPECT_TRUE(ReceivedReport().has_value());
}

TEST_F(FirstReportTest, ALeaderThatRestartsAloneWritesLaterReports) {
  ASSERT_TRUE(AwaitFirstReport());
  nodes_.world.RunFor(10s);
  const std::optional<std::string> before = ReceivedReport();
  RunFirstNodeAlone([](replicator::NodeEntry&) {});
  EXPECT_NE(ReceivedReport(), before);
}

}  // namespace
}  // namespace homeport::router
