#include "cli/local/make_region.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <string>

#include "cli/local/make_cluster.h"
#include "core/config/config.h"
#include "core/io/files.h"
#include "daemon/bootstrap/bootstrap.h"
#include "quorum_queue/client/local_grant_store.h"
#include "quorum_queue/server/identity.h"

namespace homeport::cli {
namespace {

namespace fs = std::filesystem;

class MakeRegionTest : public testing::Test {
 protected:
  MakeRegionTest() {
    std::string pattern = fs::temp_directory_path() / "make-region-XXXXXX";
    root_ = ::mkdtemp(pattern.data());
    MakeClusterOptions options;
    options.data = root_ + "/data";
    const auto made = MakeCluster(options);
    EXPECT_TRUE(made.ok()) << made.status();
    config_ = *made;
    port_ = *FindFreePorts(PortsPerRegion(2));
  }
  ~MakeRegionTest() override { fs::remove_all(root_); }

  std::string root_;
  core::ClusterConfig config_;
  int port_ = 0;
};

TEST_F(MakeRegionTest, ItStandsBehindWhatPeopleWrote) {
  auto text = core::ReadFile(config_.file);
  ASSERT_TRUE(text.ok());
  const std::string before = "# ours\nflush_seconds = 3\n" + *text;
  ASSERT_TRUE(core::WriteFileAtomically(config_.file, before).ok());
  const core::RegionConfig region = NewRegion("tk", core::Incarnation(5), 2, &port_);
  const core::Status made = MakeRegion(config_, region, "hk");
  ASSERT_TRUE(made.ok()) << made;
  text = core::ReadFile(config_.file);
  ASSERT_TRUE(text.ok());
  EXPECT_TRUE(text->starts_with(before));
  const auto read = core::LoadClusterConfig(config_.file);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->flush_seconds, 3u);
  ASSERT_EQ(read->regions.size(), 4u);
  EXPECT_EQ(read->regions[3].name, "tk");
  EXPECT_EQ(read->regions[3].incarnation, core::Incarnation(5));
  EXPECT_EQ(read->regions[3].replicas.size(), 6u);
}

TEST_F(MakeRegionTest, ItsDirectoriesAreWholeAndAskForABootstrap) {
  const core::RegionConfig region = NewRegion("tk", core::Incarnation(5), 2, &port_);
  const std::string dir = config_.data + "/tk";
  // Of an addition that ended early.
  const std::string without_it = core::ReadFile(config_.file).value();
  ASSERT_TRUE(MakeRegion(config_, region, "sh").ok());
  ASSERT_TRUE(core::WriteFileAtomically(config_.file, without_it).ok());
  ASSERT_TRUE(core::WriteFileAtomically(dir + "/old", "left over").ok());
  ASSERT_TRUE(MakeRegion(config_, region, "hk").ok());
  EXPECT_FALSE(core::Exists(dir + "/old"));
  EXPECT_FALSE(core::Exists(dir + ".making"));
  EXPECT_TRUE(router::IsBootstrapping(dir));
  EXPECT_TRUE(quorum_queue::LocalGrantStore::Open(dir + "/GRANTS", region.incarnation).ok());
  for (int replica = 1; replica <= 6; ++replica) {
    const auto identity = quorum_queue::ReadIdentity(dir + "/replica-" + std::to_string(replica));
    ASSERT_TRUE(identity.ok()) << identity.status();
    EXPECT_EQ(identity->incarnation, region.incarnation);
    EXPECT_EQ(identity->cluster, config_.cluster);
  }
}

TEST_F(MakeRegionTest, OnItsOwnMachineOnlyItsDirectoriesAreMadeAndOnce) {
  const core::RegionConfig region = NewRegion("tk", core::Incarnation(5), 1, &port_);
  const auto text = core::ReadFile(config_.file);
  config_.regions.push_back(region);
  ASSERT_TRUE(MakeRegionDirectories(config_, region, "hk").ok());
  EXPECT_TRUE(router::IsBootstrapping(config_.data + "/tk"));
  EXPECT_TRUE(quorum_queue::ReadIdentity(config_.data + "/tk/replica-3").ok());
  EXPECT_EQ(*core::ReadFile(config_.file), *text);
  EXPECT_EQ(MakeRegionDirectories(config_, region, "hk").code(), core::Code::kBadRequest);
}

}  // namespace
}  // namespace homeport::cli
