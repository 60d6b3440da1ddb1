// RegionQueues: the connections of a region's daemon to the replicas of every region. Those of its
// own are where the grant record says; those of another where that one's gateway says, and before
// its first word where the configuration does (neighbours.h).
//
// Like its sockets it may lose messages and never blocks: machines ask again. Used by the region's
// thread. docs/internals/quorum_queue.md, "Readers and groups".
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "core/config/config.h"
#include "core/net/socket.h"
#include "core/net/zmtp_dealers.h"
#include "core/time.h"
#include "daemon/region/neighbours.h"
#include "quorum_queue/client/queue_endpoint.h"
#include "replicator/region.h"

namespace homeport::router {

class RegionQueues {
 public:
  // `config` outlives it.
  RegionQueues(const core::ClusterConfig* config, core::Incarnation self);
  // `own`: the groups of the own region. Waits a moment for replicas that are near: a writer whose
  // first request is dropped waits longer.
  core::Status Connect(core::Context& context, const std::vector<quorum_queue::Group>& own);
  // From now on the own replicas are there.
  core::Status SetOwn(const std::vector<quorum_queue::QueueClient::Endpoint>& endpoints);
  void AddTo(core::Poller* poller);

  // Goes out with the next Flush. False when it was dropped: no connection, or a full queue.
  bool Send(const replicator::SendToQueue& effect);
  // To be called in each turn, and at NextDeadline().
  void Flush(core::Instant now) { sockets_.Flush(now); }
  // Answers that wait, up to a limit for each replica.
  void Receive(const std::function<void(replicator::QueueAnswer)>& take);
  // Those of other regions that are elsewhere now.
  std::vector<replicator::ReplicasChanged> FindChanged(core::Instant now);
  std::vector<RegionReport> TakeReports() { return neighbours_.TakeReports(); }
  // Whether there is a user whom another region must know; neighbours.h.
  void Inquire(core::Incarnation region, core::Uin uin) { neighbours_.Inquire(region, uin); }
  std::vector<Neighbours::Word> TakeWords() { return neighbours_.TakeWords(); }
  core::Instant NextDeadline() const;
  // Since when the gateway of another region says nothing.
  core::Duration SilenceOf(core::Incarnation region, core::Instant now) const {
    return neighbours_.SilenceOf(region, now);
  }

  uint64_t sends_dropped() const { return sends_dropped_; }
  uint64_t malformed() const { return undecoded_ + sockets_.malformed(); }

 private:
  // From now on the replicas of `region` are there. Connections that stay are not touched. After an
  // error some are missing.
  core::Status Set(core::Incarnation region,
                   const std::vector<quorum_queue::QueueClient::Endpoint>& endpoints);

  const core::ClusterConfig* config_;
  const core::Incarnation self_;
  Neighbours neighbours_;
  core::ZmtpDealers sockets_;
  uint64_t sends_dropped_ = 0;
  uint64_t undecoded_ = 0;
};

// The groups of a region as far as its configuration knows: ids alone.
std::vector<quorum_queue::Group> ConfiguredGroups(const core::RegionConfig& region);

}  // namespace homeport::router
