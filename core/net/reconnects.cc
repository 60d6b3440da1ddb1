#include "core/net/reconnects.h"

#include <fmt/format.h>
#include <zmq.h>

#include <atomic>
#include <cstdint>
#include <cstring>
#include <string>

#include "core/check.h"
#include "core/net/threaded_dealer.h"

namespace homeport::core {

std::unique_ptr<Reconnects> Reconnects::Watch(Context&, const DealerSocket& socket) {
  if (socket.threaded() != nullptr) {
    return std::unique_ptr<Reconnects>(new Reconnects(socket.threaded()));
  }
  static std::atomic<uint64_t> next = 0;
  const std::string endpoint = fmt::format("inproc://reconnects-{}", next++);
  CHECK(zmq_socket_monitor(socket.raw(), endpoint.c_str(),
                           ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED) == 0,
        "a socket is watched once, under a name of its own", zmq_strerror(zmq_errno()));
  void* raw = zmq_socket(socket.context().raw(), ZMQ_PAIR);
  // With a limit ZeroMQ's thread would stand still at it, for all sockets, until the next Take.
  const int unlimited = 0;
  CHECK(raw != nullptr && zmq_setsockopt(raw, ZMQ_RCVHWM, &unlimited, sizeof unlimited) == 0 &&
            zmq_connect(raw, endpoint.c_str()) == 0,
        "a process has fewer sockets than the context allows", zmq_strerror(zmq_errno()));
  return std::unique_ptr<Reconnects>(new Reconnects(socket.raw(), raw));
}

Reconnects::Reconnects(ThreadedDealer* threaded)
    : threaded_(threaded), pollable_{nullptr, threaded->events_fd()} {}

Reconnects::~Reconnects() {
  if (threaded_ != nullptr) return;
  zmq_socket_monitor(watched_, nullptr, 0);
  zmq_close(raw_);
}

bool Reconnects::Take() {
  if (!pollable_.worth_asking()) return false;
  pollable_.may_have = false;
  if (threaded_ != nullptr) {
    const ThreadedDealer::Events events = threaded_->TakeEvents();
    lost_ |= events.has_lost;
    is_up_ = events.is_up;
    return events.has_connected;
  }
  bool any = false;
  // An event is two frames: its kind, in 16 bits, with a value; and an address.
  zmq_msg_t frame;
  zmq_msg_init(&frame);
  while (zmq_msg_recv(&frame, raw_, ZMQ_DONTWAIT) >= 0) {
    if (zmq_msg_more(&frame) == 0) continue;
    uint16_t kind = 0;
    CHECK(zmq_msg_size(&frame) >= sizeof kind, "an event has a kind");
    std::memcpy(&kind, zmq_msg_data(&frame), sizeof kind);
    is_up_ = kind != ZMQ_EVENT_DISCONNECTED;
    (is_up_ ? any : lost_) = true;
  }
  zmq_msg_close(&frame);
  return any;
}

int Reconnects::fd() {
  pollable_.has_loop = true;
  return pollable_.fd;
}

int Reconnects::DescriptorOf(void* raw) {
  int fd = -1;
  size_t size = sizeof fd;
  CHECK(zmq_getsockopt(raw, ZMQ_FD, &fd, &size) == 0, "a socket has a descriptor");
  return fd;
}

}  // namespace homeport::core
