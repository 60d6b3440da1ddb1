#include "daemon/node/rebuild.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "core/io/clock.h"
#include "core/io/directories.h"
#include "core/io/log.h"
#include "core/messaging/failover/region_snapshot.h"
#include "core/os/rocks_store.h"
#include "daemon/bootstrap/snapshot_wire.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::Result;
using core::Status;
using core::SteadyNow;
using replicator::NodeEntry;
using replicator::RegionRecord;
using namespace std::chrono_literals;

namespace {

constexpr core::Duration kLookEvery = 50ms;
// A node that is down, or that has not seen the new copy yet, does not respond.
constexpr core::Duration kFirstResponseWithin = 500ms;
constexpr int kRoundsOverPeers = 20;
constexpr core::Duration kPageWithin = 20s;
constexpr uint64_t kMemtableBytes = 16 << 20;

// The connection to one node that may lend a checkpoint.
class Lender {
 public:
  Lender(NodeEntry node, std::unique_ptr<core::DealerSocket> socket, replicator::CopyId copy)
      : node_(std::move(node)), socket_(std::move(socket)), copy_(copy) {
    poller_.Add(socket_->pollable());
  }

  const NodeEntry& node() const { return node_; }
  // Sends the request again and again until `within` is over. All requests are idempotent.
  Result<SnapshotAnswer> Ask(SnapshotAsk ask, core::Duration within,
                             const std::atomic<bool>& stop) {
    // The response to an earlier request for the checkpoint is as good as that to this one.
    ask.number = std::holds_alternative<MakeSnapshot>(ask.what) ? 1 : ++last_number_;
    ask.snapshot = copy_.value();
    ask.is_for_node = true;
    const core::Instant end = SteadyNow() + within;
    for (core::Instant send_at; !stop && SteadyNow() < end;) {
      if (SteadyNow() >= send_at) {
        const bool is_sent = socket_->Send({core::SharedBytes(std::string(kSnapshotFrame)),
                                            core::SharedBytes(EncodeSnapshotAsk(ask))});
        send_at = SteadyNow() + (is_sent ? within / 4 : kLookEvery);
      }
      poller_.Wait(std::chrono::duration_cast<std::chrono::microseconds>(kLookEvery).count());
      for (core::Frames frames; socket_->Receive(&frames);) {
        Result<SnapshotAnswer> answer = DecodeSnapshotAnswer(frames[0].view());
        if (!answer.ok() || answer->number != ask.number) continue;
        if (answer->status.ok()) return answer;
        return Status::Unavailable(fmt::format("node {} provides no checkpoint: {}",
                                               node_.number.value(), answer->status.message()));
      }
    }
    return Status::Unavailable(
        fmt::format("node {} does not provide a checkpoint", node_.number.value()));
  }

 private:
  const NodeEntry node_;
  const std::unique_ptr<core::DealerSocket> socket_;
  const replicator::CopyId copy_;
  core::Poller poller_;
  uint64_t last_number_ = 1;
};

Result<std::vector<std::unique_ptr<Lender>>> ConnectToPeers(core::Context& context,
                                                            const core::ClusterConfig& config,
                                                            const RegionRecord& record,
                                                            const NodeEntry& own) {
  std::vector<std::unique_ptr<Lender>> lenders;
  const auto key = core::SnapshotKey::FromSecret(config.secret);
  for (const NodeEntry& peer : record.nodes) {
    if (peer.number == own.number || !peer.is_listed()) continue;
    ASSIGN_OR_RETURN(auto socket,
                     core::DealerSocket::Connect(
                         context, peer.gateway, kSnapshotRowsBytesMax, core::WhenDown::kDrop,
                         NewSealedId(key, SealedRole::kOperator, core::RandomBits()), nullptr,
                         {core::ExpectedPeer::Kind::kGateway}));
    lenders.push_back(std::make_unique<Lender>(peer, std::move(socket), own.copy));
  }
  return lenders;
}

Status CopyRows(Lender* lender, const std::string& dir, const std::atomic<bool>& stop,
                const std::function<void(std::string)>& tell) {
  RETURN_IF_ERROR(core::RemoveFiles(dir + "/store"));
  RETURN_IF_ERROR(core::RemoveFiles(dir + "/relay"));
  RETURN_IF_ERROR(core::MakeDirectories(dir + "/store"));
  ASSIGN_OR_RETURN(const auto store, core::RocksStore::Open(dir + "/store", kMemtableBytes));
  uint64_t rows = 0;
  for (bool is_last = false; !is_last;) {
    ASSIGN_OR_RETURN(
        const SnapshotAnswer page,
        lender->Ask({0, 0, SnapshotRowsAfter{core::InstalledThrough(*store)}}, kPageWithin, stop));
    RETURN_IF_ERROR(core::InstallSnapshotPage(page.rows, store.get(), core::SnapshotTables::kAll));
    rows += page.count;
    is_last = page.is_last;
    tell(fmt::format("it has copied {} of about {} rows from node {}", rows,
                     std::max(rows, page.rows_about), lender->node().number.value()));
  }
  core::LogInfo("node_rebuilt", {{"from", std::to_string(lender->node().number.value())},
                                 {"rows", std::to_string(rows)}});
  return store->Flush();
}

}  // namespace

Status Rebuild(core::Context& context, const core::ClusterConfig& config,
               const core::NodeConfig& node, RecordStore* store, NodeDirectory* directory,
               const std::atomic<bool>& stop, const std::function<void(std::string)>& tell) {
  NodeEntry own = EntryOf(node);
  own.copy = replicator::CopyId(core::RandomBits() | 1);
  ASSIGN_OR_RETURN(const std::optional<RegionRecord> known, store->Read());
  if (!known) return Status::Unavailable("the regional store has no record of the region");
  ASSIGN_OR_RETURN(const auto lenders, ConnectToPeers(context, config, *known, own));
  // The listed copy may be on a disk that is only not mounted, and may be the last good one. So it
  // is replaced only when another node responds, which a node does only with a complete copy.
  const auto responds = [&](const auto& lender) {
    return lender->Ask({0, 0, SnapshotTaken{}}, kFirstResponseWithin, stop).ok();
  };
  if (std::ranges::none_of(lenders, responds)) {
    return Status::Unavailable(
        "no other node is up with a copy of the rows. Start one, or restore this node's directory; "
        "if all copies are lost, fail the region over");
  }
  ASSIGN_OR_RETURN(const RegionRecord record, store->Change([&](RegionRecord before) {
    return replicator::WithCopy(std::move(before), own);
  }));
  Status refused;
  for (int round = 0; round < kRoundsOverPeers && !stop; ++round) {
    for (const auto& lender : lenders) {
      refused = lender->Ask({0, 0, MakeSnapshot{}}, kFirstResponseWithin, stop).status();
      if (!refused.ok()) continue;
      RETURN_IF_ERROR(directory->GiveUpCopy());
      const Status copied = CopyRows(lender.get(), directory->path(), stop, tell);
      // A checkpoint that is not given back is deleted after an hour.
      for (const auto& asked : lenders)
        (void)asked->Ask({0, 0, SnapshotTaken{}}, 2 * kLookEvery, stop).ok();
      RETURN_IF_ERROR(copied);
      RETURN_IF_ERROR(directory->SaveRecord(record));
      return directory->SetCopy(own.copy);
    }
    tell("it is waiting for another node to provide a checkpoint: " + refused.message());
  }
  return Status::Unavailable("no other node provides a checkpoint");
}

}  // namespace homeport::router
