// Dispatcher keeps the requests of the clients that are connected to this node, and sends each one
// to the primary of its shard, which may be this node.
//
// While a shard has no primary, its requests wait. When it gets a new one, or the connection to it
// is replaced, they are all sent again in the order in which they arrived. Commands carry
// idempotency keys, so clients notice a promotion only as a delay.
//
// Invariants:
//  (1) Each primary receives a shard's waiting requests in their order of arrival.
//  (2) A request gets at most one response.
//
// It does no I/O and reads no clock. Not thread safe.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "core/config/config.h"
#include "core/time.h"
#include "router/nodes/node_messages.h"
#include "router/overload/early_refusal.h"

namespace homeport::router {

struct DispatcherOptions {
  size_t requests_max = 400'000;
  uint64_t request_bytes_max = 256 << 20;
  // A shard's requests are refused once it has had no reachable primary for this long.
  core::Duration wait_for_primary = std::chrono::seconds(3);
  // A request that a primary has not answered this long after its wait is forgotten.
  core::Duration forget_after = std::chrono::seconds(60);
  NodeNumber self = {};
};

// How a shard's primary is reached. `connection` changes if messages to it may have been lost.
struct PrimaryLink {
  NodeNumber node;  // 0 if there is no primary, or no connection to it.
  core::WriterEpoch term;
  uint64_t connection = 0;
  bool operator==(const PrimaryLink&) const = default;
};

struct DispatcherOutput {
  struct Local {
    ClientPeer peer;
    core::SharedBytes bytes;
    bool wants_fresh_rows = false;
    core::CallerPtr caller = {};
  };
  struct Response {
    ClientPeer peer;
    uint64_t number = 0;
    core::SharedBytes bytes;
    core::Code refusal = core::Code::kOk;  // Set if the dispatcher itself refuses the request.
  };
  std::vector<NodeMessage> requests;  // For primaries.
  std::vector<Local> local;           // For this node's gateway, whatever its role.
  std::vector<Response> responses;    // For clients.
};

class Dispatcher {
 public:
  // Returns the error for requests of a shard that has no primary.
  using WhyNoPrimary = std::function<core::Status(core::ShardId)>;

  // `config` must outlive the dispatcher.
  Dispatcher(const DispatcherOptions& options, const core::ClusterConfig* config, WhyNoPrimary why);

  void Receive(core::Instant now, ClientPeer peer, core::SharedBytes bytes, DispatcherOutput* out,
               core::CallerPtr caller = {});
  void OnResponse(NodeMessage response, DispatcherOutput* out);
  // Call this for every shard in every turn.
  void SetPrimary(core::Instant now, core::ShardId shard, const PrimaryLink& primary,
                  DispatcherOutput* out);
  // The process has stood still for so long that its clients may have gone on at another node. The
  // perishable commands that wait here or in its sockets are refused.
  void StoodStill(core::Instant now, DispatcherOutput* out);
  void Tick(core::Instant now);

  size_t waiting() const { return requests_.size(); }

 private:
  using Key = std::pair<uint64_t, uint64_t>;  // The peer and the request's number.
  struct Request {
    uint64_t arrival = 0;
    core::ShardId shard;
    bool is_perishable = false;
    core::Instant forget_at;
    core::SharedBytes bytes;
    core::CallerPtr caller;
    Priority priority;
    core::Instant deadline;
    uint32_t primaries_asked = 0;
  };
  struct Shard {
    PrimaryLink primary;
    std::optional<core::Instant> lost_at;  // Since when it has no primary.
    bool is_refusing = false;
    core::Status refusal;
  };

  void Send(const Key& key, const Request& request, DispatcherOutput* out) const;
  void SendToNewPrimary(core::Instant now, const Key& key, DispatcherOutput* out);
  void Refuse(const Key& key, const core::Status& why, DispatcherOutput* out);
  void Forget(const Key& key);
  // Returns the keys of the matching requests, in order of arrival.
  std::vector<Key> Select(const std::function<bool(const Request&)>& matches) const;

  const DispatcherOptions options_;
  const core::ClusterConfig* const config_;
  const WhyNoPrimary why_no_primary_;
  std::vector<Shard> shards_;
  boost::unordered_flat_map<Key, Request> requests_;
  uint64_t request_bytes_ = 0;
  uint64_t arrivals_ = 0;
  core::Instant refuses_perishable_until_;
  core::Instant sweep_at_;
  core::Instant ticked_at_;
  EarlyRefusal early_refusal_;  // It holds only the levels of other nodes.
};

}  // namespace homeport::router
