// HandshakeQueue runs one step of a TLS handshake in each iteration of the frontend's event loop.
//
// A step costs about as much as a hundred requests. If all that are ready ran in a row, a crowd of
// new clients would hold up the connected ones for seconds. It is used on the frontend's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <cstddef>
#include <deque>
#include <functional>
#include <utility>

namespace homeport::router {

class HandshakeQueue {
 public:
  explicit HandshakeQueue(boost::asio::io_context* io) : io_(io) {}

  // While this is true, new connections should wait in the kernel, where they take no memory and
  // their time to authenticate has not begun.
  bool is_long() const { return steps_.size() >= kLong; }

  void Add(std::function<void()> step) {
    steps_.push_back(std::move(step));
    if (!is_running_) RunLater();
  }

 private:
  static constexpr size_t kLong = 32;

  void RunLater() {
    is_running_ = !steps_.empty();
    if (!is_running_) return;
    boost::asio::post(*io_, [this] {
      const std::function<void()> step = std::move(steps_.front());
      steps_.pop_front();
      step();
      RunLater();
    });
  }

  boost::asio::io_context* const io_;
  std::deque<std::function<void()>> steps_;
  bool is_running_ = false;
};

}  // namespace homeport::router
