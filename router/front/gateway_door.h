// GatewayDoor: passes requests of many clients on to one region's gateway, as one client of it,
// and the answers back.
//
//   (peer, number) --> upstream number --> gateway --(answer)--> (peer, number)
//
// A request that comes again goes on under the same upstream number, so the gateway drops it as a
// repeat; nothing is sent again from here, that is the client's part. Of what is inside only the
// number is looked at, and whether it is a cancel. When the gateway is a new one, whoever waits is
// told so, and asks again: what the old one held is lost. Nothing durable: a door that is started
// again knows none, and clients ask again.
//
// Invariants:
//  (1) of each (peer, number) at most one upstream number is remembered, and the other way round
//  (2) what is not answered within `forget_after` of its last coming is forgotten, and what is
//      cancelled at once
//
// Pure; not thread safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/time.h"
#include "router/requests/long_polls.h"
#include "router/requests/token_bucket.h"

namespace homeport::router {

struct DoorOptions {
  size_t requests_max = 200000;
  core::Duration forget_after = std::chrono::minutes(6);  // longer than a gateway holds anything
  uint32_t connection_rate = 0;
  bool keeps_requests = false;  // So that Rerouted can send them again.
  size_t kept_bytes_max = size_t{64} << 20;
};

struct DoorOutput {
  struct Reply {
    ClientPeer peer;
    std::string bytes;
  };
  std::vector<std::string> requests;  // for the gateway
  std::vector<Reply> replies;
};

struct DoorStats {
  uint64_t requests = 0;
  uint64_t answers = 0;
  uint64_t malformed = 0;  // either way
  uint64_t limited = 0;
  uint64_t overloaded = 0;
};

class GatewayDoor {
 public:
  explicit GatewayDoor(DoorOptions options)
      : options_(options), buckets_(options.connection_rate) {}

  void OnRequest(core::Instant now, ClientPeer peer, std::string bytes, DoorOutput* out);
  // While it is, requests are refused with kOverloaded: the gateway does not take what it is sent.
  void SetCongested(bool is_congested) { is_congested_ = is_congested; }
  void OnAnswer(std::string bytes, DoorOutput* out);
  // The connection to the gateway is a new one.
  void Reconnected(DoorOutput* out);
  // Requests now go to another node. All that wait are sent again, in their order,
  // except those whose deadline is before `now`.
  void Rerouted(DoorOutput* out, core::Instant now = {});
  void Tick(core::Instant now);

  size_t waiting() const { return asked_.size(); }
  const DoorStats& stats() const { return stats_; }

 private:
  using Origin = std::pair<ClientPeer, uint64_t>;
  struct Asked {
    Origin origin;
    core::Instant forget_at;
    std::string bytes;  // With `keeps_requests`.
    core::Instant deadline;
    bool may_have_run = false;  // It is a command that has gone to two nodes.
  };

  using AskedMap = std::unordered_map<uint64_t, Asked>;  // by upstream number; never iterated

  void Cancel(const Origin& origin, std::string bytes, DoorOutput* out);
  void Forget(AskedMap::iterator at);

  const DoorOptions options_;
  KeyedBuckets buckets_;
  std::map<Origin, uint64_t> numbers_;  // upstream's
  AskedMap asked_;
  std::set<std::pair<core::Instant, uint64_t>> by_age_;  // (forget_at, upstream number)
  uint64_t next_number_ = 1;
  size_t kept_bytes_ = 0;
  bool is_congested_ = false;
  DoorStats stats_;
};

}  // namespace homeport::router
