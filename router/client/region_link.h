// RegionLink is a caller's connection to the gateway of one region.
//
// To a region without nodes it is one socket. To a region with nodes it is a socket to one node at
// a time, chosen by NodeChoice, and it tells its owner when requests in flight must be sent again.
// It learns of further nodes from the responses to its pings.
//
// Not thread safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/config/config.h"
#include "core/net/reconnects.h"
#include "core/net/socket.h"
#include "core/status.h"
#include "core/time.h"
#include "router/client/node_choice.h"
#include "router/wire/sealed_identity.h"
#include "router/wire/wire.h"

namespace homeport::router {

struct RegionLinkOptions {
  GatewayAddress address;  // Its `endpoint` is preferred to its `nodes`.
  // What a link without nodes does with requests while it has no connection.
  core::WhenDown when_down = core::WhenDown::kQueue;
  // Returns a new identity for each socket. Two sockets may reach the same node, as through a load
  // balancer, and would close each other's connection if they shared one. Null: none.
  std::function<core::PeerId()> new_identity = nullptr;
  // Returns where to connect to reach a node that the link has learned of. Null: it learns none.
  std::function<std::string(const std::string&)> reach = nullptr;
  // Called for each new socket, so that the owner can wait for both arguments. They live as long as
  // the link does.
  std::function<void(core::DealerSocket&, core::Reconnects&)> watch = nullptr;
  core::ExpectedPeer expected = {core::ExpectedPeer::Kind::kGateway};
  // Returns the token for pings, which keeps an idle connection authenticated. Null: none.
  std::function<std::string()> token = nullptr;
};

// Returns the options with which a process of region `from` reaches region `to`. `config` must
// outlive the link.
RegionLinkOptions LinkBetween(const core::ClusterConfig& config, const std::string& from,
                              const core::RegionConfig& to);
// Returns a `new_identity` function that seals identities for `role` with the cluster's key.
std::function<core::PeerId()> SealedIdentities(const core::SnapshotKey& key, SealedRole role);
// Returns a `watch` function that adds the sockets to `poller`.
std::function<void(core::DealerSocket&, core::Reconnects&)> WatchWith(core::Poller* poller);

class RegionLink {
 public:
  // What has happened since the last Turn.
  struct Change {
    bool is_lost = false;         // The connection has closed.
    bool is_reconnected = false;  // Without nodes: there is a new connection to the same gateway.
    bool is_rerouted = false;     // With nodes: send all requests in flight again, in their order.
  };

  // `context` must outlive the link. `socket`, if given, is already connected to the endpoint.
  static core::Result<std::unique_ptr<RegionLink>> Connect(
      core::Context& context, RegionLinkOptions options,
      std::unique_ptr<core::DealerSocket> socket = nullptr);

  // Ignores the endpoints that the link already has.
  void AddNodes(const std::vector<std::string>& endpoints);
  // Returns false if the socket takes nothing now. With nodes, a request that is sent while there
  // is no connection is dropped, and a later Change asks for it again.
  bool Send(core::SharedBytes request);
  // Returns false if no response waits. A malformed response is returned as no bytes.
  bool Receive(core::SharedBytes* response);
  // Call it whenever Receive has returned false, and at NextDeadline().
  Change Turn();
  // Returns Instant::max() for a region without nodes.
  core::Instant NextDeadline() const;

  bool has_nodes() const { return has_nodes_; }
  // The endpoint that requests go to now.
  const std::string& endpoint() const { return nodes_[choice_.current()].endpoint; }
  uint64_t dropped() const;
  void AddTo(core::Poller* poller) const;

 private:
  struct Node {
    std::string endpoint;
    std::unique_ptr<core::DealerSocket> socket;  // Null until it is needed.
    std::unique_ptr<core::Reconnects> reconnects;
  };

  RegionLink(core::Context& context, RegionLinkOptions options)
      : context_(context), options_(std::move(options)) {}
  core::Status Open(size_t node, std::unique_ptr<core::DealerSocket> socket = nullptr);
  void Release();
  void LookAtConnections(core::Instant now);
  void TakePong(core::Instant now, size_t node, std::string_view bytes);

  core::Context& context_;
  const RegionLinkOptions options_;
  std::vector<Node> nodes_;
  NodeChoice choice_;
  bool has_nodes_ = false;
  // The owner has not been told yet, so new requests must not overtake.
  bool is_rerouting_ = false;
  // The socket has refused a request since the node last answered a ping.
  bool was_refused_ = false;
  // It has refused another one. Requests wait until the node answers a ping.
  bool is_held_ = false;
  Change change_;
};

}  // namespace homeport::router
