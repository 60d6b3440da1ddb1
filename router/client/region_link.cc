#include "router/client/region_link.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/config/config.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "router/wire/renumber.h"

namespace homeport::router {

using core::Instant;
using core::SharedBytes;
using core::Status;

namespace {

constexpr uint64_t kPingNumber = UINT64_MAX;
// The region's own endpoint, its nodes, and addresses that nodes once had.
constexpr size_t kEndpointsMax = 2 * size_t{core::kNodeNumberMax};

}  // namespace

RegionLinkOptions LinkBetween(const core::ClusterConfig& config, const std::string& from,
                              const core::RegionConfig& to) {
  RegionLinkOptions options;
  options.address = {to.name, to.incarnation, config.SeenFrom(from, to.gateway),
                     config.NodesSeenFrom(from, to)};
  options.expected.region = to.DirectoryName();
  options.reach = [&config, from](const std::string& endpoint) {
    return config.SeenFrom(from, endpoint);
  };
  return options;
}

std::function<core::PeerId()> SealedIdentities(const core::SnapshotKey& key, SealedRole role) {
  return [key, role] { return NewSealedId(key, role, core::RandomBits()); };
}

std::function<void(core::DealerSocket&, core::Reconnects&)> WatchWith(core::Poller* poller) {
  return [poller](core::DealerSocket& socket, core::Reconnects& reconnects) {
    poller->Add(socket.pollable());
    poller->Add(reconnects.pollable());
  };
}

core::Result<std::unique_ptr<RegionLink>> RegionLink::Connect(
    core::Context& context, RegionLinkOptions options, std::unique_ptr<core::DealerSocket> socket) {
  std::unique_ptr<RegionLink> link(new RegionLink(context, std::move(options)));
  link->nodes_.push_back({link->options_.address.endpoint, nullptr, nullptr});
  link->choice_.Add();
  link->AddNodes(link->options_.address.nodes);
  // A socket that queues would deliver old requests to a node that comes back much later.
  if (link->has_nodes_) socket.reset();
  RETURN_IF_ERROR(link->Open(0, std::move(socket)));
  return link;
}

Status RegionLink::Open(size_t node, std::unique_ptr<core::DealerSocket> socket) {
  Node& opened = nodes_[node];
  const core::PeerId identity = options_.new_identity ? options_.new_identity() : core::PeerId();
  if (socket == nullptr && !core::IsEndpoint(opened.endpoint)) {
    // The socket gives the reason. It must not be watched, because it would be closed first.
    ASSIGN_OR_RETURN(socket,
                     core::DealerSocket::Connect(context_, opened.endpoint, kResponseBytesMax,
                                                 options_.when_down, identity));
  }
  if (socket != nullptr) {
    opened.reconnects = core::Reconnects::Watch(context_, *socket);
    choice_.SetConnected(core::SteadyNow(), node, true);
    choice_.TakeRerouted();
  } else {
    const core::WhenDown when_down = has_nodes_ ? core::WhenDown::kDrop : options_.when_down;
    // Watching begins before connecting, so that the first connection is not missed.
    const auto watch = [&](core::DealerSocket& made) {
      opened.reconnects = core::Reconnects::Watch(context_, made);
    };
    ASSIGN_OR_RETURN(
        socket, core::DealerSocket::Connect(context_, opened.endpoint, kResponseBytesMax, when_down,
                                            identity, watch, options_.expected));
  }
  opened.socket = std::move(socket);
  if (options_.watch) options_.watch(*opened.socket, *opened.reconnects);
  return {};
}

void RegionLink::AddNodes(const std::vector<std::string>& endpoints) {
  for (const std::string& endpoint : endpoints) {
    has_nodes_ = true;
    if (nodes_.size() >= kEndpointsMax || std::ranges::count(nodes_, endpoint, &Node::endpoint) > 0)
      continue;
    nodes_.push_back({endpoint, nullptr, nullptr});
    choice_.Add();
  }
}

bool RegionLink::Send(SharedBytes request) {
  if (!has_nodes_) return nodes_[0].socket->Send({std::move(request)});
  choice_.Sent(core::SteadyNow());
  if (!choice_.is_connected() || is_rerouting_ || is_held_) return true;
  if (nodes_[choice_.current()].socket->Send({std::move(request)})) return true;
  // ZeroMQ reports a handshake a moment before the socket takes messages, so one more try usually
  // succeeds. If the queue is full instead, more tries would only add copies to it.
  (std::exchange(was_refused_, true) ? is_held_ : is_rerouting_) = true;
  return true;
}

bool RegionLink::Receive(SharedBytes* response) {
  core::Frames frames;
  for (size_t node = 0; node < nodes_.size(); ++node) {
    while (nodes_[node].socket != nullptr && nodes_[node].socket->Receive(&frames)) {
      *response = frames.size() == 1 ? std::move(frames[0]) : SharedBytes();
      if (!has_nodes_) {
        // The response to the owner's greeting shows if the region has got nodes since.
        if (NumberOf(response->view()) == 0) TakePong(core::SteadyNow(), node, response->view());
        return true;
      }
      const Instant now = core::SteadyNow();
      if (NumberOf(response->view()) == kPingNumber) {
        TakePong(now, node, response->view());
      } else if (node == choice_.current()) {
        choice_.Heard(now);
        return true;
      }
    }
  }
  return false;
}

void RegionLink::TakePong(Instant now, size_t node, std::string_view bytes) {
  const core::Result<Response> response = DecodeResponse(bytes);
  if (!response.ok()) return;
  const auto* hello = std::get_if<HelloAnswer>(&response->body);
  if (hello == nullptr) {  // A rate limit has refused the ping, so the node is alive.
    if (node != choice_.current()) return;
    choice_.Heard(now);
    return Release();
  }
  // An address can pass to a new incarnation of the region.
  const core::Incarnation expected = options_.address.incarnation;
  if (node != 0 && expected != core::Incarnation() && hello->incarnation != expected) return;
  choice_.Pong(now, node, hello->avoid);
  is_rerouting_ |= choice_.TakeRerouted();
  if (node == choice_.current()) Release();
  for (const GatewayAddress& region : hello->regions) {
    if (!options_.reach || region.incarnation != hello->incarnation) continue;
    for (const std::string& endpoint : region.nodes) AddNodes({options_.reach(endpoint)});
  }
}

void RegionLink::Release() {
  was_refused_ = false;
  is_rerouting_ |= std::exchange(is_held_, false);
}

void RegionLink::LookAtConnections(Instant now) {
  for (size_t node = 0; node < nodes_.size(); ++node) {
    core::Reconnects* reconnects = nodes_[node].reconnects.get();
    if (reconnects == nullptr) continue;
    const bool is_new = reconnects->Take();
    const bool is_lost = reconnects->TakeLost();
    if (is_new || is_lost) choice_.SetConnected(now, node, reconnects->is_up());
    if (node != choice_.current()) continue;
    if (is_new) Release();
    change_.is_lost |= is_lost;
    change_.is_reconnected |= is_new && !has_nodes_;
  }
}

RegionLink::Change RegionLink::Turn() {
  const Instant now = core::SteadyNow();
  LookAtConnections(now);
  is_rerouting_ |= choice_.TakeRerouted();
  change_.is_rerouted = std::exchange(is_rerouting_, false) && has_nodes_;
  if (!has_nodes_) return std::exchange(change_, {});
  for (const size_t node : choice_.Turn(now)) {
    if (nodes_[node].socket == nullptr && !Open(node).ok()) continue;
    const std::string token = options_.token ? options_.token() : "";
    nodes_[node].socket->Send(
        {SharedBytes(EncodeRequest(kPingNumber, HelloRequest{}, {}, {}, token))});
  }
  return std::exchange(change_, {});
}

Instant RegionLink::NextDeadline() const {
  if (!has_nodes_) return Instant::max();
  return is_rerouting_ ? Instant() : choice_.NextDeadline();
}

uint64_t RegionLink::dropped() const {
  uint64_t dropped = 0;
  for (const Node& node : nodes_) dropped += node.socket != nullptr ? node.socket->dropped() : 0;
  return dropped;
}

void RegionLink::AddTo(core::Poller* poller) const {
  for (const Node& node : nodes_) {
    if (node.socket != nullptr) WatchWith(poller)(*node.socket, *node.reconnects);
  }
}

}  // namespace homeport::router
