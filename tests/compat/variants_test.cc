// A program that visits a variant exhaustively stops compiling when the variant gains an
// alternative. These are the sizes that the variants had in release 9b9a805.
#include <gtest/gtest.h>

#include <variant>

#include "coordination/messages.h"
#include "quorum_queue/admitter.h"
#include "quorum_queue/log_record.h"
#include "quorum_queue/mender.h"
#include "quorum_queue/messages.h"
#include "quorum_queue/queue_keeper.h"
#include "quorum_queue/queue_reader.h"
#include "quorum_queue/reader.h"
#include "quorum_queue/regrouper.h"
#include "quorum_queue/replica.h"
#include "quorum_queue/restorer.h"
#include "quorum_queue/writer.h"
#include "replicator/region.h"

namespace homeport {
namespace {

TEST(ReleasedVariantsTest, HaveNoNewAlternatives) {
  EXPECT_EQ(std::variant_size_v<coordination::Request>, 8u);
  EXPECT_EQ(std::variant_size_v<coordination::Answer>, 7u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::AdmitterEvent>, 4u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::AdmitterEffect>, 3u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::LogRecord>, 8u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::MenderEvent>, 4u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::MenderEffect>, 2u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::ReplicaRequest>, 12u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::ReplicaAnswer>, 9u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::KeeperNews>, 2u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::QueueAnswer>, 3u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::ReaderEvent>, 4u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::ReaderEffect>, 4u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::RegrouperEvent>, 7u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::RegrouperEffect>, 4u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::ReplicaEvent>, 7u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::ReplicaEffect>, 7u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::RestorerEvent>, 4u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::RestorerEffect>, 3u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::WriterEvent>, 5u);
  EXPECT_EQ(std::variant_size_v<quorum_queue::WriterEffect>, 4u);
  EXPECT_EQ(std::variant_size_v<replicator::RegionEvent>, 14u);
  EXPECT_EQ(std::variant_size_v<replicator::RegionEffect>, 12u);
}

}  // namespace
}  // namespace homeport
