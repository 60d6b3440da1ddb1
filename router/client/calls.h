// Calls: a client's requests in flight. Sends each to a region, again while there is no answer, on
// to the home that MOVED names, and later again when the answer was "not now".
//
//   Start --> sent --(answer)--> finished
//              ^ |---(MOVED)------------------------> sent to the home it names
//              | |---(no answer for a while)--------> sent again (route kAny: to the next region),
//              | |                                    each time after twice as long
//              | |---(UNAVAILABLE, NO_QUORUM, OVERLOADED)--> waits, longer each time
//              +-----------------------------------------------+
//      any --(deadline)--> finished with the last error
//
// Invariants:
//  (1) a call finishes once
//  (2) a request goes out again with the same body, so a command keeps its client message id
//  (3) a request for a home in a blocked or dead region goes to another one instead, which sends it
//      on once the block is lifted, or to the heir. While a region is silent the others are asked
//      whether it is dead
//  (4) a home that says "not now" again and again may be none any more, and have no room to learn
//      it: now and then another region is asked instead
//  (5) redirects are bounded, and slowed down after the first few: two regions that disagree about
//      a home (one has not learned yet) are not flooded
//  (6) a home that is silent may be none any more, as a region that was drained and stopped: the
//      others are asked in turn where the subject lives, while the request waits on
//  (7) a sender's messages follow any MOVED about it together and in order: else a new one, which
//      goes straight to the new home, would pass those that the old one has not answered yet
//
// Pure: no sockets or clock; pseudo-random only from the seed given. Not thread safe.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/status.h"
#include "core/time.h"
#include "router/overload/early_refusal.h"
#include "router/overload/retry_budget.h"
#include "router/wire/wire.h"

namespace homeport::router {

using CallId = core::StrongInt<struct CallIdTag, uint64_t>;

struct CallsOptions {
  core::Duration resend_after = std::chrono::seconds(1);
  // Of a request that the gateway may hold: it is silent because there is no news.
  core::Duration resend_held_after = std::chrono::seconds(5);
  core::Duration resend_after_max = std::chrono::seconds(10);
  core::Duration retry_after_min = std::chrono::milliseconds(20);
  core::Duration retry_after_max = std::chrono::seconds(1);
  core::Duration ask_others_after = std::chrono::seconds(1);  // whether a silent region is dead
  core::Duration ask_others_after_max = std::chrono::seconds(10);  // doubling up to this
  int redirects_max = 16;
  int redirects_at_once_max = 4;  // past that each waits as a retry does
  int refusals_until_others = 4;  // "not now" of a home, so often, before another region is asked
  size_t homes_max = 65536;       // remembered; the oldest is forgotten
  bool homes_from_ids = true;     // else a user not met before is asked for at the preferred region
  uint64_t seed = 1;
  bool is_bulk = false;  // As in ClientOptions.
};

// Where a request goes.
struct Route {
  enum class Kind {
    kFixed,  // to `region` only
    kHome,   // where `subject` is homed: as remembered, else its birth region; follows MOVED
    kName,   // to `region`, the home of a name's partition as far as we know; follows MOVED
    kAny,    // to the preferred region, to the next one while there is no answer; MOVED: as kName
  };
  Kind kind = Kind::kAny;
  core::Incarnation region;
  core::Uin subject;
  // The answer may be held back by the gateway until then, in requests that have a wait_ms.
  std::optional<core::Instant> hold_until;
  // How long to wait for an answer before it is sent again; without it CallsOptions' own.
  std::optional<core::Duration> resend_after = std::nullopt;
};

struct CallsOutput {
  struct Send {
    core::Incarnation region;
    uint64_t number = 0;
    std::string bytes;
  };
  struct Finished {
    CallId call;
    core::Result<ResponseBody> answer;  // never holds a Status
  };
  struct Redirect {
    core::Incarnation from;
    core::Incarnation to;
    core::Uin subject;
  };
  std::vector<Send> sends;
  std::vector<Send> inquiries;  // where somebody lives; they may be lost
  // To be sent a Hello with number 0: their answers tell which regions are dead, and which there
  // are.
  std::vector<core::Incarnation> greet;
  // As a gateway told them, when some are new to us: to be connected to before anything is sent.
  std::vector<GatewayAddress> regions;
  std::vector<Finished> finished;
  std::vector<Redirect> redirects;
};

struct CallsStats {
  uint64_t malformed = 0;  // answers that could not be read
  uint64_t stray = 0;      // answers to nothing we wait for: late or repeated
  uint64_t resends = 0;
  uint64_t retries = 0;
  uint64_t redirects = 0;
};

class Calls {
 public:
  // `regions`: all, the preferred one first. REQUIRES: not empty.
  Calls(CallsOptions options, std::vector<GatewayAddress> regions);

  // What is larger than a gateway takes finishes with kTooLarge, unsent: it would cost the
  // connection.
  CallId Start(core::Instant now, Route route, RequestBody body, core::Instant deadline,
               CallsOutput* out);
  void Receive(core::Instant now, core::Incarnation region, std::string_view bytes,
               CallsOutput* out);
  // The connection to this region is a new one: what its gateway held for us, it may have forgotten
  // by its restart. All that is asked there and may be held goes out again, unchanged. And it is
  // greeted: it may have been started again to know of a new region.
  void Reconnected(core::Instant now, core::Incarnation region, CallsOutput* out);
  // Requests now reach this region at another node, or over a new connection to the same one. All
  // that wait for a response go out again, in the order in which they were started.
  void Rerouted(core::Instant now, core::Incarnation region, CallsOutput* out);
  // There is no connection to this region any more. While that is so and something is asked, the
  // others are asked now and then whether it is dead.
  void Disconnected(core::Instant now, core::Incarnation region);
  // What a gateway said of blocked and dead regions; the latest counts.
  void Learn(core::Instant now, const BlockedRegions& blocked);
  // The transport could not take it now: it goes out again later.
  void SendRefused(core::Instant now, uint64_t number);
  void Tick(core::Instant now, CallsOutput* out);
  std::optional<core::Instant> NextDeadline() const;

  bool IsBlocked(core::Incarnation region) const;  // or dead
  size_t in_flight() const { return calls_.size() + refused_.size(); }
  const CallsStats& stats() const { return stats_; }

  // Calls that start from now on carry this token, also when they are sent again.
  void set_token(std::shared_ptr<const std::string> token) { token_ = std::move(token); }
  const std::shared_ptr<const std::string>& token() const { return token_; }

 private:
  struct Call {
    CallId id;
    Route route;
    RequestBody body;
    std::shared_ptr<const std::string> token;
    core::Instant started;
    core::Instant deadline;
    core::Instant next;  // when to act: resend, retry or give up
    bool sent = false;   // and not answered
    core::Incarnation target;
    core::Incarnation asked_for = {};  // the home that refuses, while another region is asked
    core::Incarnation inquired = {};   // last, since the home is silent
    int refusals = 0;
    int redirects = 0;
    core::Duration resend_after{0};
    core::Duration retry_after{0};
    std::optional<core::Status> last_error;
    Priority priority;
    bool may_have_run = false;       // The outcome of some attempt is unknown.
    core::Incarnation shed_by = {};  // The region that shed its last attempt, if any.
  };
  using CallMap =
      std::unordered_map<uint64_t, Call>;  // by number of the last sending; never iterated

  const GatewayAddress* Find(core::Incarnation incarnation) const;
  void Meet(const std::vector<GatewayAddress>& told, CallsOutput* out);
  // Any answer of another region tells.
  void AskWhetherDead(core::Instant now, core::Incarnation silent, CallsOutput* out);
  void AskWhetherMoved(core::Instant now, uint64_t number, Call* call, CallsOutput* out);
  void HearWhetherMoved(core::Instant now, const Response& response, CallsOutput* out);
  core::Incarnation FirstTarget(const Route& route) const;
  // One that is not blocked, if there is any.
  core::Incarnation NextRegion(core::Incarnation after) const;
  void Remember(core::Uin uin, core::Incarnation home, core::MastershipEpoch epoch);
  // The lowest, if none is remembered.
  core::MastershipEpoch EpochOf(core::Uin uin) const;
  // Whether the gateway may hold its answer back.
  static bool IsHeld(const Call& call, core::Instant now);
  void SetTimer(uint64_t number, Call* call, core::Instant at);
  void Send(core::Instant now, uint64_t number, Call* call, CallsOutput* out);
  void SendAnew(core::Instant now, CallMap::iterator at, CallsOutput* out);
  // Sends a call whose pause is over, unless the admission level or the retry budget forbids it.
  void Retry(core::Instant now, CallMap::iterator at, CallsOutput* out);
  // Returns false if an unanswered command must keep waiting, because of the retry budget.
  bool MayResend(core::Instant now, const Call& call);
  // Retries later, or fails at once if the deadline is sooner than that.
  void WasShed(core::Instant now, CallMap::iterator at, CallsOutput* out);
  // The target could not, for now: who is to be asked next.
  void Refused(Call* call) const;
  void RetryLater(core::Instant now, uint64_t number, Call* call, core::Duration at_least);
  void FollowMoved(core::Instant now, CallMap::iterator at, const core::Status& moved,
                   CallsOutput* out);
  // That call and those that go with it (7), by when they were started.
  std::vector<uint64_t> GoingTogether(uint64_t number) const;
  void GiveUp(CallMap::iterator at, CallsOutput* out);
  void Finish(CallMap::iterator at, core::Result<ResponseBody> answer, CallsOutput* out);

  const CallsOptions options_;
  std::vector<GatewayAddress> regions_;
  CallMap calls_;
  std::set<std::pair<core::Instant, uint64_t>> timers_;  // (next, number), one per call
  struct Home {
    core::Incarnation incarnation;
    core::MastershipEpoch epoch;
  };
  boost::unordered_flat_map<core::Uin, Home, std::hash<core::Uin>> homes_;
  std::deque<core::Uin> homes_by_age_;
  uint64_t next_number_ = 1;
  uint64_t next_call_ = 1;
  BlockedRegions blocked_;
  std::set<core::Incarnation> lost_;  // regions without a connection
  core::Instant ask_others_at_;
  core::Duration ask_others_pause_{0};
  struct Load {
    EarlyRefusal refusal;
    RetryBudget retries;
    RetryBudget inquiries;  // Limits how often other regions are asked about shed users.
  };
  std::map<core::Incarnation, Load> loads_;
  // Calls that were refused in Start. Tick finishes them, so that a callback that starts another
  // call does not keep the client from reading responses.
  std::vector<std::pair<CallId, RequestClass>> refused_;
  core::Instant refused_at_;
  CallsStats stats_;
  std::shared_ptr<const std::string> token_ = std::make_shared<const std::string>();
};

}  // namespace homeport::router
