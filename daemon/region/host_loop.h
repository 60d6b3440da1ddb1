// HostLoop is the event loop that a region's daemon and a region's node have in common.
//
// It owns the row store, the sockets and the background threads, and is the environment of a
// RegionLoop. A subclass owns that loop: see daemon_host.cc and daemon/node/node_host.cc. The
// methods are defined in region_host.cc and host_requests.cc.
//
// Not thread safe, except for what its HTTP threads call.
#pragma once

#include <atomic>
#include <deque>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/io/clock.h"
#include "core/io/wakeup.h"
#include "core/net/zmtp_router.h"
#include "core/os/http.h"
#include "core/store/buffered_store.h"
#include "daemon/bootstrap/snapshot_lender.h"
#include "daemon/coordination/region_fence.h"
#include "daemon/coordination/region_ids.h"
#include "daemon/coordination/region_takeovers.h"
#include "daemon/health/pulse.h"
#include "daemon/health/region_problems.h"
#include "daemon/health/user_census.h"
#include "daemon/region/known_elsewhere.h"
#include "daemon/region/region_directory.h"
#include "daemon/region/region_groups.h"
#include "daemon/region/region_host.h"
#include "daemon/region/region_metrics.h"
#include "daemon/region/region_queues.h"
#include "daemon/region/region_watch.h"
#include "daemon/region/relay_fetcher.h"
#include "daemon/region/shard_digester.h"
#include "daemon/region/store_flusher.h"
#include "daemon/upkeep/erasure_compactor.h"
#include "quorum_queue/keeper/queue_keeper.h"
#include "replicator/region.h"
#include "router/front/http_front.h"
#include "router/nodes/region_loop.h"

namespace homeport::router {

struct HostParts {
  core::ClusterConfig config;
  std::string region;
  std::unique_ptr<core::Wakeup> wakeup;
  RegionDirectory directory;  // A node has no grant store, and usually no relay log.
  std::unique_ptr<RegionFence> fence;
  std::unique_ptr<RegionTakeovers> takeovers;
};

// Replaces wildcard addresses in the options' configuration, and returns the options' region.
core::Result<const core::RegionConfig*> PrepareConfig(RegionHostOptions* options);
replicator::RegionOptions RegionOptionsOf(const core::ClusterConfig& config,
                                          core::Incarnation self);

class HostLoop : public RegionHost, public LoopEnvironment {
 public:
  core::Status Run(const std::atomic<bool>& stop) final;
  const std::string& gateway() const final { return clients_->endpoint(); }
  const std::string& http() const final { return http_->address(); }
  std::string api() const final { return front_ ? front_->address() : ""; }

 protected:
  HostLoop(core::Context& context, HostParts parts);
  GatewayOptions OptionsOfGateway() const;
  // Opens the sockets. The subclass must set `loop_` and `keeper_` before Run.
  core::Status Listen(core::Context& context, uint64_t message_bytes_max);

  // ---- The protocol machine.
  virtual void SeeTakeovers(core::Instant now, core::TakeoverState state) = 0;
  virtual const replicator::RegionStats& Stats() const = 0;
  virtual bool IsReady(const replicator::RegionStatus& status) const = 0;

  // ---- Steps of the loop.
  virtual void BeginTurn(core::Instant now) = 0;
  // Takes a message from the gateway's socket.
  virtual void Receive(core::Instant now, const core::PeerId& from, core::Frames* frames) = 0;
  virtual std::optional<core::Instant> NextWakeUp() const { return std::nullopt; }
  // Called once a second. Returns what /readyz should say, given what it would say for the region.
  virtual core::Health Look(core::Instant now, const replicator::RegionStatus& status,
                            core::Health ready) = 0;
  // Called in each turn after the process has been asked to stop.
  virtual bool MayEnd(core::Instant) { return true; }

  // ---- Rare events.
  virtual void Take(core::Instant now, quorum_queue::Regrouped& news) = 0;
  virtual bool MayLend(std::string_view /*request*/) { return true; }
  // Called while other regions have reported positions that are not yet compared with this one's.
  virtual void CheckMayGoOn(core::Instant now) = 0;
  virtual core::Status MarkRegionOver(const std::string& why) = 0;

  // Only shards whose `open` is set in `confirmed` are compared.
  void StopIfKnownElsewhere(const replicator::RegionStatus& confirmed);
  // Returns whether the sender of the last message may be a daemon or a node. `region` is its
  // region, as certificates name it; if that is empty, any will do. Records a refusal of `what`.
  bool AdmitsNode(const std::string& region, const char* what) const;
  void ReadRelayLog(const GatewayOutput::RelayRead& wanted);
  void Stop(core::Status why) {
    if (why_stop_.ok()) why_stop_ = std::move(why);
  }

 private:
  // How the running flush ended. The flusher's thread leaves it for the loop.
  enum class FlushEnd : uint8_t { kNone, kOk, kFailed };

  // ---- LoopEnvironment.
  core::Instant Now() const final { return core::SteadyNow(); }
  core::WallMs Wall() const final { return core::WallNow(); }
  void Carry(replicator::RegionEffect& effect) final;
  void FlushQueues() final { queues_.Flush(core::SteadyNow()); }
  bool SendToClient(ClientPeer peer, core::SharedBytes bytes) final;
  void Digest(const GatewayOutput::Digest& wanted) final { digests_wanted_.push_back(wanted); }
  void Inquire(const GatewayOutput::Inquiry& inquiry) final {
    queues_.Inquire(inquiry.region, inquiry.uin);
  }
  void Order(KeeperOrder order) final;
  void CompareWithNeighbours(core::Instant now) final {
    if (known_elsewhere_.IsDue()) CheckMayGoOn(now);
  }
  QueueGroups ReplicaGroups() const final { return groups_.view(); }
  core::Duration SilenceOf(core::Incarnation region, core::Instant now) const final {
    return queues_.SilenceOf(region, now);
  }
  core::Status CheckFence() const final { return fence_->AcceptsWrites(); }
  std::vector<RegionReport::Problem> Problems(const replicator::RegionStatus& status) const final {
    return ProblemsOf(status, Conditions());
  }

  core::Status StartFront(core::Context& context);
  void WaitForAll();
  void Turn(core::Instant now);
  void Wait();
  void ReceiveRequests(core::Instant now);
  void StartRequests(core::Instant now);
  void ReceiveAnswers(core::Instant now);
  void TakeFromRelay(core::Instant now);
  void TakeFlushed(core::Instant now);
  void TakeDigests(core::Instant now);
  void SendSnapshots();
  void TakeKeeperNews(core::Instant now);
  void TakeNeighbourNews(core::Instant now);
  void TakeTakeoverNews(core::Instant now);
  uint64_t HighestId() const;
  void KeepRecordOf(core::Instant now, const core::TakeoverState& state);
  void KeepCounted(core::Instant now);
  void Take(core::Instant now, quorum_queue::OrderDone& news);
  void Do(replicator::SendToQueue& effect);
  void Do(replicator::RelayAppend& effect);
  void Do(replicator::LoadRelay& effect);
  void Do(replicator::FlushStore& effect);
  void Do(replicator::ReleaseRelay& effect);
  void Do(replicator::AnswerTakeover& effect);
  void Do(replicator::ConfirmTakeover& effect);
  void Do(replicator::FetchRelay& effect);
  void Do(replicator::Done& effect);
  void Do(replicator::News& effect);
  void Do(replicator::MustStop& effect);
  void Do(replicator::Note& effect);
  bool DrainRows();
  void BeginDigests();
  void SendReplies();
  HostConditions Conditions() const;
  uint64_t RelayBytes() const {
    return directory_.relay != nullptr ? directory_.relay->bytes() : 0;
  }
  void Publish(core::Instant now);

  // The order matters: each member may use those before it until it is destroyed.
 protected:
  const core::ClusterConfig config_;
  const core::RegionConfig self_;
  const core::Security security_ = core::ProcessSecurity();
  const core::Instant started_ = core::SteadyNow();
  const std::shared_ptr<prometheus::Registry> registry_ = std::make_shared<prometheus::Registry>();
  RegionMetrics metrics_;
  const std::unique_ptr<core::Wakeup> wakeup_;
  RegionDirectory directory_;
  core::BackgroundJob row_writer_;
  core::BufferedStore rows_;  // In front of directory_.store, which other threads read.
  std::atomic<FlushEnd> flush_end_ = FlushEnd::kNone;
  StoreFlusher flusher_;
  ShardDigester digester_;
  SnapshotLender lender_;
  RegionGroups groups_;
  const std::unique_ptr<RegionFence> fence_;
  const std::unique_ptr<RegionTakeovers> takeovers_;
  uint32_t takeovers_known_;
  std::deque<std::future<core::JournalRecord>>
      records_;  // Failovers whose users are being counted.
  RegionIds ids_;
  RelayFetcher fetcher_;
  // Who asked for each read of the relay log, in order. nullopt is the protocol machine.
  std::deque<std::optional<replicator::Ticket>> relay_askers_;
  RegionLoop* loop_ = nullptr;
  RegionWatch watch_;
  RegionQueues queues_;
  KnownElsewhere known_elsewhere_;
  uint64_t neighbour_reports_ = 0;  // How many of them known_elsewhere_ has taken.
  std::atomic<bool> keeper_has_news_ = false;
  std::unique_ptr<core::ZmtpRouter> clients_;
  std::unique_ptr<quorum_queue::QueueKeeper> keeper_;
  const core::SnapshotKey front_key_;
  UserCensus census_{directory_.store.get(), config_.shards, self_.incarnation};
  core::Poller poller_;
  Pulse pulse_;
  core::Duration busy_{0};  // The time spent in turns.

 private:
  ErasureCompactor compactor_{&rows_, directory_.store.get(), config_.messaging.erase_within / 2};
  // The last iteration's time for reading requests, and for everything else.
  core::Duration last_reading_{0};
  core::Duration last_work_{0};
  bool store_refuses_ = false;
  core::Status drained_;                               // The result of the last DrainRows.
  std::vector<GatewayOutput::Digest> digests_wanted_;  // These have not been begun.
  uint64_t relay_persisted_ = 0;
  uint64_t acknowledged_ = 0;
  core::Instant next_publish_;
  core::Status why_stop_;
  std::unique_ptr<HttpFront> front_;        // Its thread counts in registry_.
  std::unique_ptr<core::HttpServer> http_;  // Its thread uses pulse_ and registry_.
};

}  // namespace homeport::router
