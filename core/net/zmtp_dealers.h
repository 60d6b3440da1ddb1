// ZmtpDealers: DEALER sockets, each to one ROUTER, that their owner's thread reads and writes
// itself: a region's connections to replicas.
//
// Not ZeroMQ's own: there each message passes an I/O thread, a wake-up each way, and that was a
// large part of what a commit cost (docs/internals/decisions.md).
//
//   Down --(its time)--> [Resolving] --> Connecting --> Greeting --> Up; from each back to Down
//
// Invariants:
//  (1) a link's messages come in order, and go out in order, each whole or not at all
//  (2) nothing is kept for a link that is not up, or sent by a later connection than it was taken
//      for: its owner asks again
//  (3) no call but AwaitUp blocks, not for a name server either
//
// Not thread safe. Nothing happens, no connecting either, but in Receive, Flush and AwaitUp.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/net/socket.h"
#include "core/net/zmtp.h"
#include "core/status.h"
#include "core/time.h"

namespace homeport::core {

struct ZmtpDealersOptions {
  uint64_t message_bytes_max = 256 << 10;       // received; with more the connection is ended
  size_t frames_max = ZmtpSession::kFramesMax;  // likewise
  uint64_t queued_bytes_max = 1ull << 30;       // of one link, sent and not yet taken
  size_t turn_bytes = 1 << 20;                  // read of one link; then it is another's turn
  // If it is not set, the process's is used (core/tls/security.h). Null means clear text.
  std::optional<std::shared_ptr<Tls>> tls = {};
  PeerId identity = {};  // As in DealerSocket::Connect.
};

class ZmtpDealers {
 public:
  using Link = uint64_t;  // any number that the owner chooses

  // After a loss, and twice as long after each try that nobody accepts.
  static constexpr Duration kRetryAfter = std::chrono::milliseconds(20);
  static constexpr Duration kRetryAfterMax = std::chrono::milliseconds(500);
  static constexpr Duration kConnectWithin = std::chrono::seconds(3);
  static constexpr Duration kGreetWithin = std::chrono::seconds(10);
  // Flush pings a peer that has been silent for kPingAfter, and reconnects if the peer stays silent
  // for kPongWithin. NextDeadline does not include these times.
  static constexpr Duration kPingAfter = std::chrono::seconds(5);
  static constexpr Duration kPongWithin = std::chrono::seconds(10);

  explicit ZmtpDealers(ZmtpDealersOptions options);
  ~ZmtpDealers();  // sends what can be sent at once

  // From now on `link` leads to "tcp://HOST:PORT", again after every loss; a name is looked up each
  // time. If it does already nothing changes. kBadRequest: `endpoint` reads otherwise.
  Status Connect(Link link, const std::string& endpoint);
  // With TLS, the server's certificate must be as expected.
  Status Connect(Link link, const std::string& endpoint, const ExpectedPeer& expected);
  // If the link is not up, starts a new attempt with the next Flush. A TLS handshake with a peer
  // that has accepted the connection goes on instead, because a busy peer may need seconds for it.
  void RetryNow(Link link);
  // Also drops what came from it and was not received yet.
  void Disconnect(Link link);
  std::vector<Link> links() const;
  // Returns 0 while the link is not up, and otherwise a number that differs for each connection.
  uint64_t ConnectionOf(Link link) const;
  // Until all links are up, so long at most. For the start: what comes meanwhile is dropped.
  void AwaitUp(Duration wait_max);

  // Next message if one came. False when none, and after one turn of each link: a loop of it ends.
  bool Receive(Link* link, Frames* frames);
  // Goes out with the next Flush. False, and dropped: there is no such link, it is not up, or
  // queued_bytes_max wait. REQUIRES: 1 .. kFramesMax frames.
  bool Send(Link link, Frames frames);
  // Returns whether Send would take a message.
  bool HasRoom(Link link) const;
  // To be called after each round of Receive and Send, and at NextDeadline().
  void Flush(Instant now);
  Instant NextDeadline() const;  // Instant::max(): all are up

  // Connections that were ended because what came was no such message, or too much of one.
  uint64_t malformed() const;
  Pollable* pollable();

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace homeport::core
