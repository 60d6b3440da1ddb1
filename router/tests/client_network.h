// ClientNetwork: connections between clients and the gateways of a World, as TCP makes them.
//
// What goes by one of them comes in order, be it late. When one is lost, answers on their way are,
// too; requests may still arrive, even after those that came by the next one. SimLinks is a
// client's end of it.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replicator/tests/world.h"
#include "router/client/client_links.h"
#include "router/tests/region_gateways.h"
#include "router/tests/sim_process.h"

namespace homeport::router {

class ClientNetwork {
 public:
  // Of a client to one region, over all its connections.
  struct Link {
    SimProcess* client = nullptr;
    size_t region = 0;
    std::optional<ClientPeer> peer = {};   // of the connection that there is
    std::vector<std::string> queued = {};  // for the next one
    std::vector<std::string> arrived = {};
    bool lost = false;  // since the client looked last
    bool is_back = false;
  };

  ClientNetwork(replicator::World* world, RegionGateways* gateways)
      : world_(*world), gateways_(*gateways) {
    gateways_.SendBy([this](const GatewayOutput::Reply& reply) { return Answer(reply); });
    Look();
  }
  void StopChaos() { chaos_ = false; }
  uint64_t lost() const { return lost_; }
  uint64_t late() const { return late_; }

  // `link` stays where it is until Remove.
  uint64_t Add(Link* link) {
    links_[next_link_] = link;
    return next_link_++;
  }
  void Remove(uint64_t id) {
    Lose(links_.at(id));
    links_.erase(id);
  }
  void Send(Link* link, std::string bytes) {
    if (!link->peer) return link->queued.push_back(std::move(bytes));
    Connection& connection = connections_.at(*link->peer);
    connection.to_gateway = std::max(connection.to_gateway, world_.now() + Delay());
    world_.At(connection.to_gateway - world_.now(),
              [this, peer = *link->peer, bytes = std::move(bytes)] { Arrive(peer, bytes, false); });
  }

 private:
  struct Connection {
    Link* link = nullptr;  // null: it is lost
    size_t region = 0;
    uint64_t life = 0;           // of the gateway
    core::Instant to_gateway{};  // when the last one arrives there
    core::Instant to_client{};
  };

  core::Duration Delay() {
    const uint64_t max_ms = chaos_ && world_.Chance(30) ? 2000 : 60;
    return std::chrono::microseconds(100 + world_.Random(1000 * max_ms));
  }
  // Both ends find out about one another now and then.
  void Look() {
    for (auto& [id, link] : links_) {
      const uint64_t life = gateways_.LifeOf(link->region);
      if (!link->peer) {
        if (life != 0 && (!chaos_ || world_.Chance(200))) Make(link, life);
      } else if (connections_.at(*link->peer).life != life || (chaos_ && world_.Chance(10))) {
        Lose(link);
      }
    }
    world_.At(std::chrono::milliseconds(50), [this] { Look(); });
  }
  void Make(Link* link, uint64_t life) {
    link->peer = ClientPeer(next_peer_++);
    connections_[*link->peer] = {link, link->region, life, {}, {}};
    link->is_back = true;
    for (std::string& bytes : std::exchange(link->queued, {})) Send(link, std::move(bytes));
    link->client->Wake();
  }
  void Lose(Link* link) {
    if (!link->peer) return;
    ++lost_;
    connections_.at(*link->peer).link = nullptr;
    link->peer.reset();
    link->lost = true;
    link->client->Wake();
  }

  void Arrive(ClientPeer peer, const std::string& bytes, bool is_late) {
    Connection& connection = connections_.at(peer);
    if (connection.life != gateways_.LifeOf(connection.region)) return;
    if (connection.link == nullptr && !is_late) {
      if (!world_.Chance(500)) return;
      ++late_;
      connection.to_gateway = std::max(
          connection.to_gateway, world_.now() + std::chrono::milliseconds(world_.Random(3000)));
      world_.At(connection.to_gateway - world_.now(),
                [this, peer, bytes] { Arrive(peer, bytes, true); });
      return;
    }
    gateways_.Receive(connection.region, peer, bytes);
  }
  bool Answer(const GatewayOutput::Reply& reply) {
    Connection& connection = connections_.at(reply.peer);
    if (connection.link == nullptr) return false;
    if (chaos_ && world_.Chance(10)) return false;  // too much waits for it to be read
    connection.to_client = std::max(connection.to_client, world_.now() + Delay());
    world_.At(connection.to_client - world_.now(), [this, peer = reply.peer, bytes = reply.bytes] {
      Link* link = connections_.at(peer).link;
      if (link == nullptr) return;
      link->arrived.push_back(bytes);
      link->client->Wake();
    });
    return true;
  }

  replicator::World& world_;
  RegionGateways& gateways_;
  bool chaos_ = true;
  std::map<uint64_t, Link*> links_;
  std::map<ClientPeer, Connection> connections_;
  uint64_t next_link_ = 1;
  uint64_t next_peer_ = 1;
  uint64_t lost_ = 0;
  uint64_t late_ = 0;
};

class SimLinks : public ClientLinks {
 public:
  SimLinks(ClientNetwork* network, SimProcess* client) : network_(*network), client_(*client) {}
  ~SimLinks() override {
    for (const auto& [region, end] : ends_) network_.Remove(end.id);
  }

  core::Instant Now() const override { return client_.Now(); }
  core::Status Connect(const GatewayAddress& region) override {
    const auto [at, is_new] = ends_.try_emplace(region.incarnation);
    if (!is_new) return {};
    at->second.link = {&client_, region.incarnation.value() - 1u};
    at->second.id = network_.Add(&at->second.link);
    return {};
  }
  bool Send(core::Incarnation region, std::string bytes) override {
    if (!client_.over()) network_.Send(&ends_.at(region).link, std::move(bytes));
    return true;
  }
  void Wait(core::Duration wait) override {
    for (const auto& [region, end] : ends_) {
      if (!end.link.arrived.empty() || end.link.lost || end.link.is_back) return;
    }
    client_.Wait(wait);
  }
  void Receive(Calls* calls, CallsOutput* out) override {
    if (client_.over()) return;
    for (auto& [region, end] : ends_) {
      const bool is_back = std::exchange(end.link.is_back, false);
      if (std::exchange(end.link.lost, false)) calls->Disconnected(Now(), region);
      if (is_back) calls->Reconnected(Now(), region, out);
      for (const std::string& bytes : std::exchange(end.link.arrived, {})) {
        calls->Receive(Now(), region, bytes, out);
      }
    }
  }

 private:
  struct End {
    ClientNetwork::Link link;
    uint64_t id = 0;
  };
  ClientNetwork& network_;
  SimProcess& client_;
  std::map<core::Incarnation, End> ends_;
};

}  // namespace homeport::router
