#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

#include "cli/local/make_cluster.h"
#include "cli/local/make_region.h"
#include "cli/local/up_state.h"
#include "cli/nodes/traffic_meter.h"
#include "cli/nodes/zone_check.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

// ---- zone check

class ZoneCheckTest : public testing::Test {
 protected:
  ZoneCheckTest() {
    int port = 7000;
    region_ = NewRegion("sh", core::Incarnation(1), 1, &port);
    AddNewNodes(&region_, 3, &port);
    region_.store.kind = core::CoordinationKind::kEtcd;
    for (const core::NodeConfig& node : region_.nodes) {
      report_.nodes.push_back(
          {node.number, node.zone, "", "", "", true, true, true, false, 0, 300, {node.number}});
      replicas_.push_back({true, ""});
      store_.members.emplace_back().up = true;
    }
  }
  // Returns the names of the checks that fail for zone a.
  std::string Failed() const {
    std::string names;
    for (const ZoneFinding& finding :
         JudgeZoneLoss(region_, "a", {report_, "", "", replicas_}, store_)) {
      if (!finding.ok) names += finding.check;
    }
    return names;
  }

  core::RegionConfig region_;
  router::RegionReport report_;
  std::vector<ReplicaProbe> replicas_;
  coordination::StoreStatus store_;
};

TEST_F(ZoneCheckTest, WhatIsDownInsideTheZoneDoesNotMatter) {
  EXPECT_EQ(Failed(), "");
  replicas_[0].up = report_.nodes[0].is_up = report_.nodes[0].is_caught_up = false;
  report_.blocked_zone = "a";
  EXPECT_EQ(Failed(), "");
}

TEST_F(ZoneCheckTest, IfReplicasUseOtherZoneNamesOneOfThemCountsAsLost) {
  for (core::ReplicaConfig& replica : region_.replicas) replica.zone = "az-" + replica.zone;
  EXPECT_EQ(Failed(), "");
  replicas_[1].up = false;
  EXPECT_EQ(Failed(), "queue");
}

TEST_F(ZoneCheckTest, NamesEachReason) {
  replicas_[1].up = false;
  EXPECT_EQ(Failed(), "queue");
  store_.members[2].up = false;
  report_.blocked_zone = "b";
  report_.nodes[2].is_caught_up = false;
  report_.nodes[2].busy_permille = 700;
  EXPECT_EQ(Failed(), "queuestorenodeslagload");
}

// ---- zone drill

TEST(TrafficMeterTest, CountsOnlyErrorsThatAreTheRegionsFault) {
  const ServiceSample totals = TotalsOf(
      "# HELP homeport_region_requests_total Requests of clients.\n"
      "homeport_region_requests_total{region=\"sh\"} 100\n"
      "homeport_region_errors_total{code=\"BAD_REQUEST\",region=\"sh\"} 50\n"
      "homeport_region_errors_total{code=\"NO_QUORUM\",region=\"sh\"} 2\n"
      "homeport_region_command_seconds_count{region=\"sh\"} 10\n"
      "homeport_region_command_seconds_sum{region=\"sh\"} 0.5\n");
  EXPECT_DOUBLE_EQ(totals.error_rate(), 0.02);
  EXPECT_DOUBLE_EQ(totals.latency_ms(), 50);
}

TEST(TrafficMeterTest, HarmIsARiseOfErrorsOrOfLatencyBeyondBothLimits) {
  const TrafficSample before{{1000, 10, 1000, 2}, {100, 0, 100, 10}};
  EXPECT_EQ(HarmOf(before, {{1000, 10, 1000, 40}, {100, 0, 100, 29}}, {}), "");
  EXPECT_NE(HarmOf(before, {{1000, 12, 1000, 2}, before.probes}, {}).find("error rate of live"),
            std::string::npos);
  EXPECT_NE(HarmOf(before, {before.live, {100, 0, 100, 31}}, {}).find("latency of the probes"),
            std::string::npos);
}

// ---- cluster.toml

class NodesConfigTest : public testing::Test {
 protected:
  NodesConfigTest() {
    root_ = std::filesystem::temp_directory_path() / "nodes-XXXXXX";
    EXPECT_NE(::mkdtemp(root_.data()), nullptr);
    config_ = *MakeCluster({.data = root_ + "/data", .regions = {"sh", "hk"}, .nodes = 3});
  }
  ~NodesConfigTest() override { std::filesystem::remove_all(root_); }
  std::string ErrorOf(const ClusterConfig& config) const {
    return core::ParseClusterConfig(core::FormatClusterConfig(config), config_.file)
        .status()
        .message();
  }

  std::string root_;
  ClusterConfig config_;
};

TEST_F(NodesConfigTest, NodesAreReplacedInOneRegionAndCommentsStay) {
  ASSERT_TRUE(
      core::WriteFileAtomically(config_.file, "# Ours.\n" + *core::ReadFile(config_.file)).ok());
  std::vector<core::NodeConfig> nodes = config_.regions[0].nodes;
  int port = 7000;
  nodes[1] = NewNode(4, "d", &port);
  ASSERT_TRUE(WriteNodes(config_, config_.regions[0], nodes).ok());
  const ClusterConfig read = *core::LoadClusterConfig(config_.file);
  EXPECT_EQ(read.regions[0].FindNode(2), nullptr);
  EXPECT_EQ(read.regions[0].nodes.back().zone, "d");
  EXPECT_EQ(read.regions[0].replicas.size(), 3U);
  EXPECT_EQ(read.regions[1].nodes[1].zone, "b");
  EXPECT_TRUE(core::ReadFile(config_.file)->starts_with("# Ours.\n"));
}

TEST_F(NodesConfigTest, ThePathsToARemovedNodeGoWithIt) {
  std::vector<core::NodeConfig> nodes = config_.regions[0].nodes;
  config_.paths = {{"hk", nodes[2].gateway, "tcp://127.0.0.1:1"},
                   {"hk", nodes[1].gateway, "tcp://127.0.0.1:2"}};
  ASSERT_TRUE(core::WriteFileAtomically(config_.file, core::FormatClusterConfig(config_)).ok());
  nodes.pop_back();
  ASSERT_TRUE(WriteNodes(config_, config_.regions[0], nodes).ok());
  const ClusterConfig read = *core::LoadClusterConfig(config_.file);
  ASSERT_EQ(read.paths.size(), 1U);
  EXPECT_EQ(read.paths[0].to, nodes[1].gateway);
}

TEST_F(NodesConfigTest, StartingARegionStartsItsKilledZones) {
  for (const char* target : {"sh/a", "hk/a"})
    ASSERT_TRUE(SetKilled(config_.data, target, true).ok());
  ASSERT_TRUE(SetKilled(config_.data, "sh", false).ok());
  EXPECT_EQ(KilledRegions(config_.data), std::set<std::string>{"hk/a"});
}

TEST_F(NodesConfigTest, RefusesASharedZoneAndAMissingStore) {
  ClusterConfig shared = config_;
  shared.regions[0].nodes[2].zone = "a";
  EXPECT_NE(ErrorOf(shared).find("a zone of its own"), std::string::npos) << ErrorOf(shared);
  config_.regions[0].store = {};
  EXPECT_NE(ErrorOf(config_).find("[region.store]"), std::string::npos) << ErrorOf(config_);
}

TEST_F(NodesConfigTest, RegionsMayShareAnEtcdWithEachOtherButNotWithTheCluster) {
  const core::CoordinationConfig etcd{core::CoordinationKind::kEtcd, {"http://127.0.0.1:2379"}, ""};
  config_.regions[0].store = config_.regions[1].store = etcd;
  EXPECT_EQ(ErrorOf(config_), "");
  config_.coordination = etcd;
  EXPECT_NE(ErrorOf(config_).find("expected its own"), std::string::npos) << ErrorOf(config_);
}

}  // namespace
}  // namespace homeport::cli
