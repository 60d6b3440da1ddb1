// TlsSession is one end of a TLS 1.3 connection, without the socket. Its owner feeds it the bytes
// that arrive, and sends the bytes that it appends to `wire`.
//
// An idle session holds no buffers. Not thread safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/security/audit_record.h"
#include "core/security/identity.h"
#include "core/tls/tls.h"

struct ssl_st;
struct x509_store_ctx_st;

namespace homeport::core {

// A server tells TLS from clear text on one port by the first byte. Neither ZMTP nor HTTP begins
// with this one.
inline constexpr char kTlsFirstByte = 0x16;

enum class ClientCertificate : uint8_t { kNotAsked, kOptional, kRequired };

class TlsSession {
 public:
  // Returns false to end the connection.
  using OnPlain = std::function<bool(std::string_view)>;

  static std::unique_ptr<TlsSession> Accept(std::shared_ptr<Tls> tls, ClientCertificate wanted);
  // Appends the first message of the handshake to `wire`. If `endpoint` is among the known servers
  // of `tls`, that entry replaces `expected`.
  static std::unique_ptr<TlsSession> Connect(std::shared_ptr<Tls> tls, const std::string& endpoint,
                                             ExpectedPeer expected, std::string* wire);
  explicit TlsSession(std::shared_ptr<Tls> tls);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // Takes all of `bytes`, and calls `on_plain` for each decrypted piece. Returns false if the
  // connection is over. `wire` may then end with an alert that tells the peer why.
  bool Receive(std::string_view bytes, const OnPlain& on_plain, std::string* wire);
  // Returns false if the session has failed. REQUIRES: is_open().
  bool Send(std::string_view plain, std::string* wire);
  // Tells the peer that nothing more will come.
  void Close(std::string* wire);

  // Whether the handshake is complete.
  bool is_open() const { return is_open_; }
  // Set once the session is open, if the peer has shown a certificate.
  const std::optional<PeerIdentity>& peer() const { return peer_; }
  // Checks the peer's certificate again if the CAs or the deny list have been reloaded.
  bool IsStillTrusted();

  // Why the session has failed. It is empty if the session has not failed, or was closed in order.
  const std::string& failure() const { return failure_; }
  Refusal refusal() const { return refusal_; }

  // The input and output of the call that is running. Only OpenSSL's callbacks use them.
  struct Buffers {
    std::string_view in;
    std::string* out = nullptr;
  };

 private:
  static int OnCertificate(int is_verified, x509_store_ctx_st* check);
  std::string WhyNotExpected(const PeerIdentity& identity) const;
  bool Handshake();
  // Returns whether a call into OpenSSL only needs more input, and records its failure otherwise.
  bool WantsMore(int result);

  const std::shared_ptr<Tls> tls_;
  uint64_t generation_;
  std::shared_ptr<const TlsMaterial> material_;
  ssl_st* ssl_;
  Buffers buffers_;
  std::optional<ExpectedPeer> expected_;  // Set in a client.
  std::optional<PeerIdentity> peer_;
  std::string failure_;
  size_t handshake_bytes_ = 0;
  Refusal refusal_ = Refusal::kHandshake;
  bool is_open_ = false;
};

}  // namespace homeport::core
