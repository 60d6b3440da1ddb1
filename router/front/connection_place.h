// ConnectionPlace is an HTTP or WebSocket connection's place under the frontend's limits: on all
// connections, on those of its address, and on those that have not been authenticated.
//
// It is used on the frontend's thread, and must live as long as the connection's socket.
#pragma once

#include <cstdint>
#include <string>

#include "core/time.h"
#include "router/front/front_hub.h"

namespace homeport::router {

class ConnectionPlace {
 public:
  // Returns whether one more connection from `address` may be served.
  static bool IsLeft(const FrontHub& hub, uint64_t address);
  // Returns false if no connection may be accepted for now. It may end the oldest stranger.
  static bool MakeRoomForStranger(FrontHub* hub);

  ConnectionPlace(FrontHub* hub, uint64_t address, int socket);
  ~ConnectionPlace();
  ConnectionPlace(const ConnectionPlace&) = delete;
  ConnectionPlace& operator=(const ConnectionPlace&) = delete;

  // Returns the client's HOST:PORT, or an empty string in a process without TLS and tokens.
  const std::string& client() const { return client_; }
  bool is_stranger() const { return stranger_ != 0; }
  // Returns whether it is still a stranger after the time that it had to authenticate.
  bool IsOverdue() const;
  // The client has proved who it is, or need not.
  void Vouch();

 private:
  FrontHub* const hub_;
  const uint64_t address_;
  const core::Instant accepted_at_;
  std::string client_;
  uint64_t stranger_ = 0;  // Its number among the hub's strangers.
};

}  // namespace homeport::router
