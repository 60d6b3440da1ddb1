// RegionLoop joins a Gateway and a Janitor to a protocol machine, and fixes the order of the steps
// with which an event-loop iteration ends. A subclass owns the machine: a Region in a daemon, and a
// Node in NodeLoop.
//
// In each iteration the caller delivers events and requests, calls StartNext for as long as it can
// afford, and then calls EndTurn and SendReplies.
//
// It reaches the network, the disks and the clocks only through its LoopEnvironment and its Store,
// so the simulator runs it unchanged. Not thread safe.
#pragma once

#include <optional>
#include <vector>

#include "core/bytes.h"
#include "core/messaging/views/janitor.h"
#include "replicator/region.h"
#include "router/gateway/gateway.h"

namespace homeport::router {

// What a RegionLoop needs from the process that runs it.
class LoopEnvironment {
 public:
  using KeeperOrder = decltype(GatewayOutput::orders)::value_type;

  virtual ~LoopEnvironment() = default;

  virtual core::Instant Now() const = 0;
  virtual core::WallMs Wall() const = 0;

  // Carries out an effect of the machine, and may call Step to report its result at once. It must
  // leave Done and News unchanged, because the loop gives those to the gateway afterwards.
  virtual void Carry(replicator::RegionEffect& effect) = 0;
  // Sends what Carry has buffered for the replicas.
  virtual void FlushQueues() {}
  // Returns false if the response is dropped.
  virtual bool SendToClient(ClientPeer peer, core::SharedBytes bytes) = 0;
  // These begin work whose result goes to the gateway later, never from within the call.
  virtual void Digest(const GatewayOutput::Digest& wanted) = 0;
  virtual void Inquire(const GatewayOutput::Inquiry& inquiry) = 0;
  virtual void Order(KeeperOrder order) = 0;
  // Stops the process if other regions know more of this region's streams than it does.
  virtual void CompareWithNeighbours(core::Instant) {}

  // These supply the parts of the gateway's RegionView that the machine does not know.
  virtual QueueGroups ReplicaGroups() const { return {}; }
  virtual core::Duration SilenceOf(core::Incarnation, core::Instant) const { return {}; }
  virtual core::Status CheckFence() const { return {}; }
  virtual std::vector<RegionReport::Problem> Problems(const replicator::RegionStatus&) const {
    return {};
  }
};

class RegionLoop : public RegionView {
 public:
  // Gives an event to the machine. Its effects wait for the next CarryOut.
  virtual void Step(core::Instant now, replicator::RegionEvent event) = 0;
  // Whether this process does what only one process of the region may do.
  virtual bool IsLeader() const { return true; }
  // Returns when the next iteration is due if nothing arrives. That may lie in the past.
  virtual core::Instant NextDeadline() const;

  // Passes on the work that the gateway has asked for. Call it after each received message.
  void TakeWork(core::Instant now);
  // Starts one queued request. Returns false if none can start now.
  bool StartNext(core::Instant now);
  // Runs the machine, the janitor and the gateway's timers, until the gateway has no new commands.
  void EndTurn(core::Instant now);
  // Carries out the machine's effects until none is left. EndTurn includes this.
  void CarryOut();
  // Sends the gateway's responses. The caller drains the audits and latencies from output().
  void SendReplies();
  // Sets the time by which the janitor expires rows. Call it once a second.
  void SetExpiryClock(core::WallMs wall, const replicator::RegionStatus& status) {
    trusted_time_ = wall - status.retention_delay;
  }

  // The environment gives the results of its work to this gateway, with this output.
  Gateway& gateway() { return gateway_; }
  const Gateway& gateway() const { return gateway_; }
  GatewayOutput* output() { return &output_; }

  // ---- RegionView.
  router::QueueGroups QueueGroups() const final { return environment_->ReplicaGroups(); }
  core::Duration SilenceOf(core::Incarnation region, core::Instant now) const final {
    return environment_->SilenceOf(region, now);
  }
  core::Status AcceptsWrites() const final { return environment_->CheckFence(); }
  std::vector<RegionReport::Problem> Problems(const replicator::RegionStatus& status) const final {
    return environment_->Problems(status);
  }

 protected:
  // `rows` and `environment` must outlive the loop.
  RegionLoop(const GatewayOptions& options, core::Store* rows, LoopEnvironment* environment);

  virtual std::optional<core::Instant> MachineDeadline() const = 0;
  virtual void ReadRelay(core::Instant now, const GatewayOutput::RelayRead& wanted) = 0;
  // Called at the end of an iteration, and again for as long as the gateway has new work.
  virtual void Route(core::Instant) {}
  // Gives the result of a command to the gateway.
  virtual void TakeDone(const replicator::Done& done);

  LoopEnvironment* const environment_;
  Gateway gateway_;
  GatewayOutput output_;
  std::vector<replicator::RegionEffect> effects_;  // The machine's, until CarryOut.

 private:
  void EndMachineTurn(core::Instant now);
  void StepJanitor(core::Instant now);

  core::Janitor janitor_;
  // The wall clock, less the delay that its faults impose on expiry.
  core::WallMs trusted_time_{0};
};

}  // namespace homeport::router
