#include "quorum_queue/server/replica_access.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace homeport::quorum_queue {
namespace {

using core::Role;

Fill FillOfEpoch(uint64_t run_epoch) {
  Fill fill;
  fill.epoch = WriterEpoch(5);
  fill.run.epoch = WriterEpoch(run_epoch);
  fill.run.sizes.push_back(1);
  return fill;
}

Append AppendOfSizes(std::vector<uint32_t> sizes) {
  Append append;
  append.epoch = WriterEpoch(5);
  append.run.epoch = append.epoch;
  append.run.sizes = std::move(sizes);
  return append;
}

// Returns each request with the right that it needs.
std::vector<std::pair<ReplicaRequest, std::string>> RequestsAndRights() {
  return {{StatusRequest{}, "inquire"},
          {Holdings{}, "inquire"},
          {AskLife{}, "inquire"},
          {Read{}, "read"},
          {Fence{}, "fence"},
          {Append{}, "fence"},
          {AppendOfSizes({0}), "fence"},  // The entry with which a writer opens a stream.
          {FillOfEpoch(4), "fence"},
          // Entries of the fencer's own epoch are new ones, whichever request brings them.
          {FillOfEpoch(5), "write"},
          {AppendOfSizes({1}), "write"},
          {AppendOfSizes({0, 1}), "write"},
          {AppendOfSizes({0, 0}), "write"},
          {Trim{}, "write"},
          {Recover{}, "write"},
          {Restore{}, "write"},
          {Restored{}, "write"},
          {Admit{}, "write"}};
}

TEST(ReplicaAccessTest, TheTableHasEveryRequest) {
  std::set<size_t> seen;
  for (const auto& row : RequestsAndRights()) seen.insert(row.first.index());
  EXPECT_EQ(seen.size(), std::variant_size_v<ReplicaRequest>);
}

TEST(ReplicaAccessTest, EachRoleAndRegionHasExactlyItsRights) {
  struct Holder {
    ReplicaAccess access;
    Role role;
    std::string region;
    std::string rights;
    bool may_read_bodies = false;
  };
  const ReplicaAccess usual{"sh", false, false};
  const ReplicaAccess with_auto_failover{"sh", true, false};
  const ReplicaAccess standalone{"sh", false, true};
  const std::vector<Holder> holders = {
      {usual, Role::kNode, "sh", "inquire read fence write"},
      {usual, Role::kNode, "hk", "inquire read"},
      {with_auto_failover, Role::kNode, "hk", "inquire read fence"},
      // A program that could append to a region's streams could send as any user.
      {usual, Role::kWriter, "sh", ""},
      {with_auto_failover, Role::kWriter, "hk", ""},
      {standalone, Role::kWriter, "sh", "inquire read fence write"},
      {standalone, Role::kWriter, "hk", ""},
      {usual, Role::kReader, "sh", "inquire read"},
      {standalone, Role::kReader, "sh", "inquire read"},
      {usual, Role::kReader, "hk", ""},
      {with_auto_failover, Role::kViewer, "", "inquire"},
      {usual, Role::kViewer, "", "inquire read", true},
      {with_auto_failover, Role::kOperator, "", "inquire"},
      {usual, Role::kAdmin, "", "inquire fence"},
      {usual, Role::kAdmin, "", "inquire read fence", true},
      {with_auto_failover, Role::kGateway, "sh", ""},
      {with_auto_failover, Role::kReplica, "sh", ""},
      {with_auto_failover, Role::kCoordinator, "sh", ""},
      {standalone, Role::kService, "", ""}};
  for (const Holder& holder : holders) {
    const core::PeerIdentity peer{"feed", holder.region, holder.role, "one",
                                  holder.may_read_bodies};
    SCOPED_TRACE(core::FormatIdentity(peer) + " with the rights: " + holder.rights);
    for (const auto& [request, right] : RequestsAndRights()) {
      const bool is_allowed = holder.rights.find(right) != std::string::npos;
      EXPECT_EQ(CheckAccess(holder.access, peer, request).code(),
                is_allowed ? core::Code::kOk : core::Code::kRefused)
          << DescribeRequest(request) << " needs " << right;
    }
  }
}

TEST(ReplicaAccessTest, ADescriptionNamesTheActionAndTheStream) {
  Trim trim;
  trim.stream = StreamId(core::Incarnation(2), core::ShardId(3));
  EXPECT_EQ(DescribeRequest(ReplicaRequest(trim)), "trim stream 2/3");
}

}  // namespace
}  // namespace homeport::quorum_queue
