#include "daemon/node/node_links.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/io/clock.h"
#include "core/io/log.h"
#include "core/tls/security.h"
#include "core/tls/tls.h"

namespace homeport::router {

using core::Instant;
using core::SharedBytes;
using namespace std::chrono_literals;

namespace {

constexpr core::Duration kStuckAfter = 2s;
// The loop's own heartbeat is due a little earlier.
constexpr core::Duration kRepeatAfter = replicator::kHeartbeatEvery + 20ms;
constexpr core::Duration kRetryEvery = 1s;
// Heartbeats that a node does not read are dropped soon, because old ones are of no use.
constexpr uint64_t kHeartbeatsQueuedBytesMax = 64 << 10;

void ConnectAll(const std::map<NodeNumber, std::string>& endpoints, core::ZmtpDealers* sockets) {
  for (const core::ZmtpDealers::Link link : sockets->links()) {
    if (!endpoints.contains(NodeNumber(static_cast<uint8_t>(link)))) sockets->Disconnect(link);
  }
  core::ExpectedPeer expected{core::ExpectedPeer::Kind::kGateway};
  const std::shared_ptr<core::Tls> tls = core::ProcessSecurity().tls;
  if (const auto own = tls != nullptr ? tls->identity() : std::nullopt)
    expected.region = own->region;
  for (const auto& [node, endpoint] : endpoints) {
    const core::Status connected = sockets->Connect(node.value(), endpoint, expected);
    if (!connected.ok()) core::LogError("node_not_connected", {{"why", connected.message()}});
  }
}

}  // namespace

NodeLinks::NodeLinks(const NodeHeaders& headers, NodeNumber self)
    : headers_(headers),
      self_(self),
      sockets_({.message_bytes_max = 2 * kResponseBytesMax}),
      thread_([this] { SendHeartbeats(); }) {}

NodeLinks::~NodeLinks() {
  stop_ = true;
  wakeup_.Wake();
  thread_.join();
}

void NodeLinks::SetNodes(const replicator::RegionRecord& record) {
  Endpoints endpoints;
  for (const replicator::NodeEntry& node : record.nodes) {
    if (node.number != self_ && !node.is_removed) endpoints[node.number] = node.gateway;
  }
  ConnectAll(endpoints, &sockets_);
  for (const auto& [node, endpoint] : endpoints) peers_.try_emplace(node);
  const std::lock_guard lock(mutex_);
  endpoints_ = std::move(endpoints);
}

void NodeLinks::Heard(Instant now, NodeNumber node) {
  const auto peer = peers_.find(node);
  if (peer == peers_.end() || ConnectionTo(node) != 0 || now < peer->second.retry_at) return;
  peer->second.retry_at = now + kRetryEvery;
  sockets_.RetryNow(node.value());
  const std::lock_guard lock(mutex_);
  to_retry_.insert(node);
  wakeup_.Wake();
}

void NodeLinks::Beat(replicator::Heartbeat beat) {
  const std::lock_guard lock(mutex_);
  next_ = std::move(beat);
  wakeup_.Wake();
}

void NodeLinks::Send(NodeMessage request) {
  sockets_.Send(request.node.value(),
                {SharedBytes(headers_.Encode(request, self_)), std::move(request.body)});
}

std::optional<NodeMessage> NodeLinks::Receive() {
  core::ZmtpDealers::Link link = 0;
  core::Frames frames;
  while (sockets_.Receive(&link, &frames)) {
    std::optional<NodeMessage> message =
        frames.size() == 2 ? headers_.Decode(frames[0].view()) : std::nullopt;
    if (!message || message->kind != NodeMessage::Kind::kResponse) continue;
    message->body = std::move(frames[1]);
    return message;
  }
  return std::nullopt;
}

std::vector<NodeNumber> NodeLinks::TakeLost() {
  std::vector<NodeNumber> lost;
  for (auto& [node, peer] : peers_) {
    const uint64_t connection = ConnectionTo(node);
    if (std::exchange(peer.connection, connection) != 0 && connection == 0) lost.push_back(node);
  }
  return lost;
}

void NodeLinks::SendHeartbeats() {
  core::ZmtpDealers sockets({.queued_bytes_max = kHeartbeatsQueuedBytesMax});
  core::Poller poller;
  poller.Add(sockets.pollable());
  poller.AddFd(wakeup_.fd());
  const SharedBytes header(headers_.Encode({NodeMessage::Kind::kHeartbeat, {}}, self_));
  Endpoints endpoints;
  std::optional<replicator::Heartbeat> beat;
  Instant taken_at;
  Instant repeat_at;
  while (!stop_) {
    wakeup_.Drain();
    const Instant now = core::SteadyNow();
    {
      const std::lock_guard lock(mutex_);
      for (const NodeNumber node : to_retry_) sockets.RetryNow(node.value());
      if (endpoints != endpoints_) ConnectAll(endpoints = endpoints_, &sockets);
      to_retry_.clear();
      if (next_) {
        beat = std::exchange(next_, std::nullopt);
        taken_at = repeat_at = now;
      }
    }
    core::ZmtpDealers::Link link = 0;
    for (core::Frames frames; sockets.Receive(&link, &frames);) {
    }
    if (now >= repeat_at) {
      repeat_at = now + kRepeatAfter;
      if (beat) {
        beat->is_stuck = now - taken_at > kStuckAfter;
        const SharedBytes bytes(replicator::EncodeHeartbeat(*beat));
        for (const auto& [node, endpoint] : endpoints) sockets.Send(node.value(), {header, bytes});
      }
    }
    sockets.Flush(now);
    const core::Duration wait = std::min(repeat_at, sockets.NextDeadline()) - now;
    poller.Wait(std::max<int64_t>(0, std::chrono::ceil<std::chrono::microseconds>(wait).count()));
  }
}

}  // namespace homeport::router
