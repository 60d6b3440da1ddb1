// Forwarder: takes what a front asks to the gateway that serves it: that of its own region first,
// and after MOVED that of the home. docs/build/gateway.md, "At another region".
//
//   Ask --> asked here --(MOVED)--> waits for the home's hello --> asked there --> answered
//                                     \--(silent)--> MOVED           |--(MOVED)--> as before
//                                                                    \--(silent)--> kUnavailable
//
// Another region is greeted from the first request for it on, so that its silence is known.
//
// Invariants:
//  (1) what is asked is answered once, or cancelled
//  (2) MOVED is the answer only if every region that was asked has said so
//
// Pure; not thread safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/aging_map.h"
#include "core/time.h"
#include "router/api/upstream.h"
#include "router/wire/wire.h"

namespace homeport::router {

struct ForwarderOptions {
  core::Incarnation self;
  std::set<core::Incarnation> regions;  // whose gateways have an address, the own one among them
  uint32_t hops_max = 3;
  core::Duration greet_every = std::chrono::milliseconds(500);
  core::Duration silence_max = std::chrono::seconds(3);
  UpstreamOptions own_upstream = {};
  // An edge is far from every region. It greets all of them from the start, sends each request
  // straight to its likely home, and turns a last MOVED into kUnavailable.
  bool is_edge = false;
};

enum class WhenMoved : uint8_t { kTell, kForward };

struct ForwarderOutput {
  struct Send {
    core::Incarnation to;
    std::string bytes;
  };
  struct Answered {
    uint64_t number = 0;
    ResponseBody body;
    core::Incarnation forwarded_to;  // 0: the answer is the own region's, or MOVED
  };
  std::vector<Send> sends;
  std::vector<Answered> answered;
};

class Forwarder {
 public:
  explicit Forwarder(ForwarderOptions options);

  // All as Upstream's. REQUIRES: `region` is the own one, or something was sent to it.
  uint64_t Ask(core::Instant now, const RequestBody& request, WhenMoved when_moved,
               ForwarderOutput* out, const Bearer& bearer = {});
  void Cancel(core::Instant now, uint64_t number, ForwarderOutput* out);
  void Receive(core::Instant now, core::Incarnation region, std::string_view bytes,
               ForwarderOutput* out);
  // `is_rerouted` is as in Upstream::Reconnected.
  void Reconnected(core::Instant now, core::Incarnation region, ForwarderOutput* out,
                   bool is_rerouted = false);
  // Several times in `greet_every`.
  void Tick(core::Instant now, ForwarderOutput* out);

  size_t waiting() const { return requests_.size(); }
  uint64_t malformed() const;
  size_t regions_up() const;

 private:
  struct Request {
    RequestBody body;   // kept only if it may be forwarded
    std::string token;  // Likewise.
    std::string address;
    core::Instant waits_until;
    core::Instant deadline;
    bool may_have_run = false;
    uint32_t hops_left = 0;
    core::MastershipEpoch known;  // the highest that was told
    core::Incarnation at;
    uint64_t number_there = 0;  // 0: it waits for the hello
    core::Uin subject;          // Only an edge sets it.
  };
  struct Link {
    Upstream upstream{UpstreamOptions{}};
    std::map<uint64_t, uint64_t> asked;       // our numbers, by upstream's
    std::map<uint64_t, core::Status> unsent;  // by our number: the MOVED that led here
    bool is_up = false;
    core::Instant heard_at;  // at first: when it was greeted
    core::Instant greeted_at;
  };

  void Send(core::Instant now, uint64_t number, const RequestBody& body, const Bearer& bearer,
            ForwarderOutput* out);
  bool IsRemote(core::Incarnation region) const {
    return options_.is_edge || region != options_.self;
  }
  // Returns 0 if no region responds.
  core::Incarnation FirstHopFor(core::Uin subject);
  void SendOn(core::Instant now, uint64_t number, ForwarderOutput* out);
  void Take(core::Instant now, core::Incarnation region, UpstreamOutput from, ForwarderOutput* out);
  void Follow(core::Instant now, uint64_t number, const core::Status& moved, ForwarderOutput* out);
  void Finish(uint64_t number, ResponseBody body, ForwarderOutput* out);
  void Greet(core::Instant now, core::Incarnation region, ForwarderOutput* out);
  void OnHello(core::Instant now, core::Incarnation region, std::string_view bytes,
               ForwarderOutput* out);
  bool IsSilent(core::Instant now, const Link& link) const;
  void GiveUp(core::Instant now, core::Incarnation region, ForwarderOutput* out);

  const ForwarderOptions options_;
  std::map<core::Incarnation, Link> links_;
  std::map<uint64_t, Request> requests_;
  core::AgingMap<core::Uin, core::Incarnation>
      homes_;  // Of accounts that have left their birth region.
  uint64_t next_number_ = 1;
};

}  // namespace homeport::router
