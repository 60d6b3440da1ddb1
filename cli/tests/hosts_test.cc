#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "cli/hosts/bundle.h"
#include "cli/hosts/layout.h"
#include "cli/hosts/placement.h"
#include "cli/upgrade/upgrade_steps.h"
#include "core/config/membership.h"
#include "router/wire/account_names.h"

namespace homeport::cli {
namespace {

constexpr const char* kThreeRegions = R"(
[[region]]
name = "sh"
zones = { a = "10.0.1.1", b = "10.0.1.2", c = "10.0.1.3" }
[[region]]
name = "hk"
zones = { a = "hk-a.example", b = "hk-b.example", c = "hk-c.example" }
[[region]]
name = "ca"
zones = { a = "fd00::1", b = "fd00::2", c = "fd00::3" }
)";

ClusterConfig Planned(const std::string& text) {
  const Result<Topology> topology = ParseTopology(text, "topology.toml");
  CHECK(topology.ok(), "the test's topology is valid", topology.status());
  ClusterConfig base;
  base.file = "/plan/cluster.toml";
  Result<ClusterConfig> config = LayOutCluster(base, *topology, core::Incarnation(1));
  CHECK(config.ok(), "it can be laid out", config.status());
  return *config;
}

// Adds an incarnation on the hosts of `like`. If it has that region's name, that one is renamed.
ClusterConfig WithIncarnation(ClusterConfig config, const std::string& like,
                              const std::string& name, uint16_t number) {
  const Topology topology = TopologyOf(*config.FindRegion(like));
  core::RegionConfig next =
      LayOutRegion(config, topology, topology.regions[0], core::Incarnation(number)).value();
  next.name = name;
  next.directory = name + '-' + std::to_string(number);
  for (core::RegionConfig& former : config.regions) {
    if (former.name != name) continue;
    former.directory = former.DirectoryName();
    former.name += '-' + std::to_string(former.incarnation.value());
  }
  config.regions.push_back(next);
  return config;
}

std::set<std::string> NamesIn(const ClusterConfig& config) {
  std::set<std::string> names;
  for (const core::RegionConfig* one : config.AllIncarnations()) {
    names.insert(one->name + (config.IsRemoved(one->incarnation) ? " removed" : ""));
  }
  return names;
}

TEST(LayoutTest, IsSecureAndSurvivesAnyRegionByDefault) {
  const ClusterConfig config = Planned(kThreeRegions);
  EXPECT_EQ(config.security.tls, core::TlsMode::kRequire);
  EXPECT_TRUE(config.security.auth.is_on());
  EXPECT_TRUE(JudgePlacement(config).empty());
  EXPECT_EQ(config.FindRegion("hk")->nodes[1].gateway_listen, "tcp://0.0.0.0:7101");
  EXPECT_EQ(config.FindRegion("ca")->nodes[2].gateway, "tcp://[fd00::3]:7101");
  EXPECT_EQ(HostNamesOf(config).size(), 9);
}

TEST(LayoutTest, WarnsThatTwoRegionsCannotBothBeFailedOver) {
  const std::string text = kThreeRegions;
  const auto warnings = JudgePlacement(Planned(text.substr(0, text.rfind("[[region]]"))));
  ASSERT_EQ(warnings.size(), 1);
  EXPECT_NE(warnings[0].detail.find("sh could not be failed over"), std::string::npos);
}

TEST(LayoutTest, TellsAFormerIncarnationFromItsSuccessor) {
  const ClusterConfig config = WithIncarnation(Planned(kThreeRegions), "sh", "sh", 5);
  for (const core::RegionConfig& region : config.regions) {
    EXPECT_EQ(IsFormerIncarnation(region), region.name == "sh-1") << region.name;
  }
}

TEST(MembershipTest, MergingVersionsInAnyOrderGivesTheNewest) {
  std::vector<ClusterConfig> versions = {Planned(kThreeRegions)};
  versions.push_back(WithIncarnation(versions.back(), "hk", "eu", 5));
  versions.push_back(WithIncarnation(versions.back(), "sh", "sh", 7));
  versions.push_back(versions.back());
  core::RemoveRegion(core::Incarnation(2), &versions.back());
  versions.push_back(WithIncarnation(versions.back(), "sh", "sh", 9));
  const std::set<std::string> newest = {"sh", "sh-1", "sh-7", "hk-2 removed", "ca", "eu"};
  ASSERT_EQ(NamesIn(versions.back()), newest);
  for (uint32_t seed = 1; seed <= 20; ++seed) {
    std::ranges::shuffle(versions, std::mt19937(seed));
    ClusterConfig merged = versions.front();
    for (const ClusterConfig& version : versions) {
      const auto changed = core::MergeMembership(core::FormatMembership(version), "a row", &merged);
      ASSERT_TRUE(changed.ok()) << seed << ": " << changed.status().message();
    }
    EXPECT_EQ(NamesIn(merged), newest) << seed;
  }
}

TEST(MembershipTest, HasNoSecretAndKeepsCredentialsRelativeToEachHost) {
  const ClusterConfig plan = WithIncarnation(Planned(kThreeRegions), "hk", "eu", 5);
  const std::string published = core::FormatMembership(plan);
  EXPECT_EQ(published.find(plan.secret), std::string::npos);
  ClusterConfig host = plan;
  host.file = "/etc/homeport/cluster.toml";
  host.regions.pop_back();
  ASSERT_TRUE(core::MergeMembership(published, "a row", &host).value());
  EXPECT_EQ(host.FindRegion("eu")->store.etcd.ca_file, "/etc/homeport/certs/etcd/ca.crt");
  host.cluster = "another";
  EXPECT_FALSE(core::MergeMembership(published, "a row", &host).ok());
}

TEST(MembershipTest, RemovingARegionMovesNoAccountName) {
  const ClusterConfig before = Planned(kThreeRegions);
  ClusterConfig after = before;
  core::RemoveRegion(core::Incarnation(2), &after);
  after = core::ParseClusterConfig(core::FormatClusterConfig(after), after.file).value();
  for (int i = 0; i < 50; ++i) {
    const std::string name = "user" + std::to_string(i);
    EXPECT_EQ(router::NamePartitionHome(name, after), router::NamePartitionHome(name, before));
  }
}

TEST(BundleTest, RefusesPathsThatLeaveTheDirectory) {
  for (const char* path : {"/etc/passwd", "../x", "certs/../../x", "", ".", "certs/"}) {
    const Bundle bundle{"10.0.1.1", {{kConfigName, ""}, {path, "x"}}};
    EXPECT_FALSE(DecodeBundle(EncodeBundle(bundle), "b").ok()) << path;
  }
  const Bundle good{"10.0.1.1", {{kConfigName, ""}, {"certs/a.key", std::string("\0\xff", 2)}}};
  EXPECT_EQ(DecodeBundle(EncodeBundle(good), "b").value().files, good.files);
}

TEST(UpgradeStepsTest, SkipsWhatIsDoneAndStartsWithTheZoneThatIsDown) {
  const ClusterConfig config = Planned(kThreeRegions);
  std::vector<ProcessVersion> versions;
  for (const core::ProcessInfo& process : core::ProcessesOf(config)) {
    if (process.http.empty()) continue;
    const bool is_down = process.Name() == "hk-node-3" || process.region == "ca";
    versions.push_back({process, !is_down, "", process.region == "sh" ? "2" : "1"});
  }
  core::Takeovers failovers;
  ASSERT_TRUE(failovers.Learn({1, {core::Incarnation(3)}, core::Incarnation(1), {}}).ok());
  std::vector<std::string> order;
  for (const UpgradeStep& step : PlanUpgradeSteps(config, versions, failovers, {"2"})) {
    for (const ProcessVersion& one : step.processes) order.push_back(one.process.Name());
  }
  EXPECT_EQ(order, (std::vector<std::string>{"hk-replica-3", "hk-node-3", "hk-replica-1",
                                             "hk-node-1", "hk-replica-2", "hk-node-2"}));
}

}  // namespace
}  // namespace homeport::cli
