// `node remove` leaves two copies of the rows: the rule `keep_two_stores` of the trim model.
#include <gtest/gtest.h>

#include "cli/nodes/region_admin.h"

namespace homeport::cli {
namespace {

// Three nodes, all listed and caught up.
class NodeRemovalTest : public testing::Test {
 protected:
  NodeRemovalTest() {
    for (uint8_t number = 1; number <= 3; ++number) {
      replicator::NodeEntry& entry = record_.nodes.emplace_back();
      entry.number = replicator::NodeNumber(number);
      entry.copy = replicator::CopyId(number);
      entry.zone = "z" + std::to_string(number);
      NodeReport& node = report_.nodes.emplace_back();
      node.number = number;
      node.is_caught_up = true;
    }
  }
  core::Code RemovalOf(uint8_t number) const {
    return CheckTwoCopiesRemain(record_, report_, replicator::NodeNumber(number)).code();
  }

  replicator::RegionRecord record_;
  router::RegionReport report_;
};

TEST_F(NodeRemovalTest, ANodeThatStillCopiesIsNoSecondCopy) {
  EXPECT_EQ(RemovalOf(1), core::Code::kOk);
  report_.nodes[2].is_caught_up = false;
  EXPECT_EQ(RemovalOf(1), core::Code::kRefused);
  EXPECT_EQ(RemovalOf(3), core::Code::kOk);
}

TEST_F(NodeRemovalTest, ANodeThatWasRemovedAfterTheReportIsNoSecondCopy) {
  record_ =
      *replicator::WithoutNode(record_, replicator::NodeNumber(3), {replicator::NodeNumber(1)});
  EXPECT_EQ(RemovalOf(1), core::Code::kRefused);
}

TEST_F(NodeRemovalTest, ANodeThatIsDownIsKeptUnlessItHasNoListedCopy) {
  report_.nodes[1].is_caught_up = false;
  report_.nodes[2].is_caught_up = false;
  EXPECT_EQ(RemovalOf(3), core::Code::kRefused);
  record_.nodes[2].copy = replicator::CopyId();
  EXPECT_EQ(RemovalOf(3), core::Code::kOk);
}

}  // namespace
}  // namespace homeport::cli
