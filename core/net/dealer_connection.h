// DealerConnection keeps a libzmq DEALER socket connected where libzmq alone would not.
//
// libzmq resolves host names on the I/O thread of a context, which stalls all of that context's
// sockets while a name server is silent. It also uses one address family only, and it never
// reconnects after a peer has violated the protocol.
//
// Not thread safe.
#pragma once

#include <future>
#include <memory>
#include <optional>
#include <string>

#include "core/io/socket_address.h"
#include "core/net/socket.h"

namespace homeport::core {

class DealerConnection {
 public:
  DealerConnection(Context& shared, std::string endpoint);
  // The socket must be closed first. Does not wait for a name server.
  ~DealerConnection();
  DealerConnection(const DealerConnection&) = delete;
  DealerConnection& operator=(const DealerConnection&) = delete;

  // Returns the context in which to create the socket: a private one if the endpoint has a host
  // name, and the shared one otherwise.
  Context& context() const { return own_ ? *own_ : shared_; }
  // Connects the socket. Returns kBadRequest if the endpoint is malformed.
  Status Begin(void* socket);

  // The socket's owner reports each message. These calls may reconnect the socket, which drops the
  // messages that it has queued.
  void BeforeSend();
  void AfterSend(bool was_taken);
  void AfterReceive() { has_received_ = true; }

 private:
  void UseFamily(int family);
  void Reconnect();

  Context& shared_;
  const std::string endpoint_;
  const std::optional<HostAndPort> where_;
  std::unique_ptr<Context> own_;
  void* socket_ = nullptr;
  int family_ = AF_INET;
  std::future<Resolved> resolving_;
  Instant resolve_at_;
  bool has_received_ = false;  // Since resolve_at_ was set.
  std::optional<Instant> refusing_since_;
  int reconnects_ = 0;  // Since the socket last took a message.
};

}  // namespace homeport::core
