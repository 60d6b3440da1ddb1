// FrontHub: what the connections on one thread of an HTTP front share: its loop, its meters, and
// its sockets to the gateways of the regions.
//
// The driver of a Forwarder and of an AccountMaker. Used by that thread.
#pragma once

#include <prometheus/counter.h>
#include <prometheus/gauge.h>

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>

#include "core/net/stranger_list.h"
#include "core/tls/security.h"
#include "router/api/forwarder.h"
#include "router/front/account_maker.h"
#include "router/front/handshake_queue.h"
#include "router/front/http_front.h"
#include "router/front/shared_limits.h"

namespace homeport::router {

// How long an HTTP or WebSocket connection may be idle, and how long closing one may take.
inline constexpr std::chrono::seconds kQuietMax{60};
inline constexpr std::chrono::seconds kCloseMax{2};

inline constexpr size_t kHttpStrangersMax = 4096;

struct FrontMeters {
  explicit FrontMeters(const HttpFrontOptions& options);

  prometheus::Gauge& connections;
  prometheus::Gauge& streams;
  prometheus::Counter& requests;
  prometheus::Counter& forwarded;
  prometheus::Counter& messages;
  prometheus::Counter& errors;
  prometheus::Counter& malformed;
  prometheus::Counter& refused;
  prometheus::Counter& limited;
  prometheus::Counter& slow;
  prometheus::Counter& upstream;
};

// A WebSocket connection that must be told when the frontend stops.
class OpenStream {
 public:
  virtual ~OpenStream() = default;
  virtual void CloseForShutdown() = 0;
};

class FrontHub {
 public:
  // `forwarded_to`: as ForwarderOutput's.
  using Answered = std::function<void(const ResponseBody&, core::Incarnation forwarded_to)>;

  // `context` outlives it. REQUIRES: the configuration has the front's region.
  FrontHub(core::Context& context, HttpFrontOptions options,
           std::shared_ptr<SharedLimits> shared = nullptr);
  ~FrontHub();

  // To the own region, before all else; others are connected to when they are needed.
  core::Status Connect();
  // `answered` is called later, once, unless it is cancelled.
  uint64_t Ask(const RequestBody& request, WhenMoved when_moved, Answered answered,
               const Bearer& bearer = {});
  void Cancel(uint64_t number);
  // `answered` is called once.
  void Make(NewAccount account, Answered answered);
  void Tick();

  // Empty: no page asks. nullopt: a page that may not.
  std::optional<std::string> AllowedOrigin(std::string_view origin) const;

  const HttpFrontOptions options;
  const std::shared_ptr<SharedLimits> limits;
  const core::Security security = core::ProcessSecurity();
  // The connections that have not yet shown a valid token or, without [auth], sent a request, and
  // their sockets. They are empty without TLS and tokens, and outlive the handlers of `io`.
  core::StrangerList strangers{kHttpStrangersMax / limits->threads};
  std::unordered_map<uint64_t, std::pair<int, uint64_t>> stranger_sockets;  // With their inodes.
  uint64_t last_stranger = 0;
  FrontMeters meters;
  KeyedBuckets& addresses = *limits;
  std::unordered_map<uint64_t, size_t>& connections_of = limits->connections;
  std::unordered_set<OpenStream*> streams;  // It outlives the handlers of `io`.
  boost::asio::io_context io{1};
  HandshakeQueue handshakes{&io};

 private:
  class Line;

  core::Status Connect(core::Incarnation region);
  void Send(ForwarderOutput::Send send);
  void CarryOut();
  void CarryOutSoon();

  core::Context& context_;
  const core::Incarnation self_;
  std::map<core::Incarnation, std::unique_ptr<Line>> lines_;
  Forwarder forwarder_;
  ForwarderOutput output_;
  std::unordered_map<uint64_t, Answered> answered_;  // never iterated
  std::unordered_map<uint64_t, Answered> making_;    // likewise
  bool is_carry_out_posted_ = false;
  uint64_t malformed_counted_ = 0;
  uint64_t next_making_ = 1;
  AccountMaker maker_;  // last: its thread uses the above
};

}  // namespace homeport::router
