// How much of each event-loop iteration goes to reading requests, and to starting them.
#include <algorithm>

#include "daemon/region/host_loop.h"
#include "router/front/client_listener.h"
#include "router/wire/client_peers.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::Duration;
using core::Instant;
using core::SteadyNow;

namespace {

constexpr int kStartedPerTurn = 1000;
constexpr int kQueuedPerTurn = 50'000;
constexpr uint64_t kReplyBytesPerTurn = 8 << 20;
// A sync or a new token costs as much as many sends, so the work is also limited in time.
constexpr Duration kStartingPerTurn = std::chrono::milliseconds(5);
constexpr Duration kReadingPerTurnMin = std::chrono::milliseconds(2);
constexpr Duration kReadingPerTurnMax = std::chrono::milliseconds(100);

class TurnAllowance {
 public:
  TurnAllowance(const GatewayStats& stats, int requests, Instant until)
      : stats_(stats),
        reply_bytes_max_(stats.reply_bytes + kReplyBytesPerTurn),
        requests_max_(requests),
        until_(until) {}

  // Returns whether one more request may be handled.
  bool Take() {
    constexpr int kRequestsPerLookAtClock = 8;
    return ++requests_ <= requests_max_ && stats_.reply_bytes < reply_bytes_max_ &&
           (requests_ % kRequestsPerLookAtClock != 0 || SteadyNow() <= until_);
  }
  bool has_taken_many() const { return requests_ > 3; }

 private:
  const GatewayStats& stats_;
  const uint64_t reply_bytes_max_;
  const int requests_max_;
  const Instant until_;
  int requests_ = 0;
};

// A backup holds every message, so its operator also needs the right to read bodies.
bool MayTakeBackups(const core::CallerPtr& caller) {
  return caller != nullptr && caller->identity && caller->identity->may_read_bodies &&
         caller->identity->IsAtLeast(core::Role::kAdmin);
}

}  // namespace

// The time that a request waits in a socket cannot be measured, so the sockets are emptied into the
// gateway's queue. But reading and refusing may take only as long as the other work does. A flood
// beyond that backs up in its own connections, which are read in turn.
void HostLoop::ReceiveRequests(Instant now) {
  core::PeerId id;
  core::Frames frames;
  const Instant begun = SteadyNow();
  const bool queues = config_.overload_control;
  TurnAllowance allowance(
      loop_->gateway().stats(), queues ? kQueuedPerTurn : kStartedPerTurn,
      begun + (queues ? std::clamp(last_work_, kReadingPerTurnMin, kReadingPerTurnMax)
                      : kStartingPerTurn));
  for (bool has_read = false, looks_again = true; looks_again && allowance.Take();) {
    if (!clients_->Receive(&id, &frames)) {
      // Each connection has had one turn. If that brought much, more is probably waiting.
      looks_again = queues && std::exchange(has_read, false) && allowance.has_taken_many();
      clients_->pollable()->may_have |= looks_again;
      continue;
    }
    has_read = true;
    VouchIfProven(security_, front_key_, id, frames, clients_.get());
    const std::optional<ClientPeer> peer = ClientPeerOf(id);
    if (frames.size() == 2 && frames[0].view() == kSnapshotFrame) {
      const bool may_ask = MayTakeBackups(clients_->caller()) ||
                           (AdmitsNode("", "copy the row store") && peer &&
                            IsSealed(front_key_, SealedRole::kOperator, *peer));
      const std::string_view request = frames[1].view();
      if (may_ask && MayLend(request) && (!CreatesSnapshot(request) || DrainRows())) {
        lender_.Ask(id, request);
      }
      continue;
    }
    Receive(now, id, &frames);
    loop_->TakeWork(now);
  }
  last_reading_ = SteadyNow() - begun;
}

void HostLoop::StartRequests(Instant now) {
  TurnAllowance allowance(loop_->gateway().stats(), kStartedPerTurn,
                          SteadyNow() + kStartingPerTurn);
  while (allowance.Take() && loop_->StartNext(now)) {
  }
}

}  // namespace homeport::router
