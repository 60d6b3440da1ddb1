#include "cli/migrate/drained_list.h"

#include <gtest/gtest.h>

#include "core/io/files.h"
#include "quorum_queue/tests/temp_dir.h"

namespace homeport::cli {
namespace {

using core::Uin;

class DrainedListTest : public testing::Test {
 protected:
  quorum_queue::TempDir dir_;
  const std::string path_ = dir_.path() + "/drained-sh.txt";
};

TEST_F(DrainedListTest, WhoWasInItStaysWhenItIsAddedTo) {
  ASSERT_TRUE(AddToDrainedList(path_, {Uin(7), Uin(3)}).ok());
  ASSERT_TRUE(AddToDrainedList(path_, {Uin(3), Uin(9)}).ok());
  ASSERT_TRUE(AddToDrainedList(path_, {}).ok());
  const auto all = ReadDrainedList(path_);
  ASSERT_TRUE(all.ok()) << all.status().ToString();
  EXPECT_EQ(*all, (std::set<Uin>{Uin(3), Uin(7), Uin(9)}));
}

TEST_F(DrainedListTest, ItIsMadeBeforeAnybodyIsInIt) {
  ASSERT_TRUE(AddToDrainedList(path_, {}).ok());
  EXPECT_TRUE(core::Exists(path_));
  EXPECT_FALSE(AddToDrainedList(dir_.path() + "/nowhere/list", {}).ok());
}

TEST_F(DrainedListTest, AnotherFileIsNeitherReadNorChanged) {
  for (const std::string text : {"alice\n", "17x\n", "5 6\n", "-1\n", "99999999999999999999\n"}) {
    ASSERT_TRUE(core::WriteFileAtomically(path_, text).ok());
    EXPECT_EQ(ReadDrainedList(path_).status().code(), core::Code::kBadRequest) << text;
    EXPECT_FALSE(AddToDrainedList(path_, {Uin(1)}).ok()) << text;
    EXPECT_EQ(*core::ReadFile(path_), text);
  }
}

}  // namespace
}  // namespace homeport::cli
