// ZmtpRouter: a ROUTER socket for very many peers, most of which say nothing for a long time: the
// door for clients; and for a replica's few, who send much. They connect with ZeroMQ's library as
// to any other.
//
// Not ZeroMQ's own: that one takes 28 to 84 KiB for an idle peer (docs/build/gateway.md), this one
// about half of one, and what it sends and receives needs no second thread.
//
// Invariants:
//  (1) a peer's messages come in order, and go out in order, each whole or not at all
//  (2) an idle peer holds no buffer
//  (3) what waits for peers to read it is bounded: for each, and beyond 128 KiB each for all (Send)
//  (4) what came of messages that are not whole is bounded for all: the slowest peers are cut off
//  (5) with TLS or tokens, strangers are bounded in number, bytes and time. A stranger is a peer
//      that has not finished its handshakes, or that must still prove who it is.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "core/net/socket.h"
#include "core/net/stranger_list.h"
#include "core/net/zmtp.h"
#include "core/status.h"
#include "core/time.h"
#include "core/tls/security.h"

namespace homeport::core {

// How a peer proves who it is.
enum class PeerProof : uint8_t {
  kNone,         // It need not.
  kCertificate,  // A peer that uses TLS must show a certificate.
  kByOwner,      // Unless it shows a certificate, it is a stranger until ZmtpRouter::Vouch.
};

struct ZmtpRouterOptions {
  std::string endpoint;                      // as core/listen_address.h
  uint64_t message_bytes_max = 256 << 10;    // received; who sends more is cut off
  uint64_t queued_bytes_max = 256ull << 20;  // sent and not yet taken, of all peers; see Send
  uint64_t held_bytes_max = 256ull << 20;    // of messages that are not whole, of all peers
  // From half of that on a message may take as long as a handshake, too.
  Duration handshake_max = std::chrono::seconds(30);
  size_t frames_max = ZmtpSession::kFramesMax;  // of a message received; as message_bytes_max
  size_t turn_bytes = 16 << 10;                 // read of one peer; then it is another's turn
  bool reserves = false;                        // as ZmtpSession's
  // Accepts nobody on the descriptors that are kept for the process's own (listen_address.h).
  bool spares_descriptors = true;
  // A peer that chose a longer identity is served as if it had chosen none.
  size_t identity_bytes_max = 255;
  // Removes the envelope of a REQ socket from each message, and puts it back on the responses.
  bool serves_req = false;
  Security security = ProcessSecurity();
  PeerProof proof = PeerProof::kCertificate;
  // With kByOwner, a peer without a certificate keeps the identity that it chose only if this
  // returns true. Otherwise it could collect the responses that are meant for another client.
  std::function<bool(const PeerId&)> proves_identity = nullptr;
  size_t strangers_max = StrangerList::kDefaultMax;
  uint64_t stranger_bytes_max = 1 << 20;
};

class ZmtpRouter {
 public:
  static Result<std::unique_ptr<ZmtpRouter>> Listen(ZmtpRouterOptions options);
  ~ZmtpRouter();  // sends what can be sent at once

  // Next message if one came. False when none.
  bool Receive(PeerId* peer, Frames* frames);
  // Who sent the message that Receive has last returned. Null without TLS and tokens.
  const CallerPtr& caller() const;
  bool IsStranger(const PeerId& peer) const;
  // Lifts the limits on a stranger, because it has proved who it is.
  void Vouch(const PeerId& peer);
  // Closes the peer's connection, if it still has one.
  void Disconnect(const PeerId& peer);
  // Goes out with the next Flush. False: the peer is gone, or does not read: `peer_bytes_max` wait
  // for it, or kAlwaysBytes while queued_bytes_max wait for all; or it is larger than that while
  // twice as much waits. The message is dropped and counted.
  static constexpr uint64_t kAlwaysBytes = 64 << 10;
  bool Send(const PeerId& peer, Frames frames, uint64_t peer_bytes_max);
  // To be called after each round of Receive and Send, and now and then.
  void Flush();

  uint64_t dropped() const;
  // Connections that were ended because what came was no such message, or too much of one.
  uint64_t malformed() const;
  size_t connections() const;
  Pollable* pollable();
  const std::string& endpoint() const;  // with the real port

 private:
  struct Impl;
  explicit ZmtpRouter(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace homeport::core
