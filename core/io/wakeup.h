// Wakeup: lets another thread end a Poller's wait (core/socket.h).
#pragma once

#include <sys/eventfd.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>

#include "core/check.h"

namespace homeport::core {

class Wakeup {
 public:
  Wakeup() : fd_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
    CHECK(fd_ >= 0, "a process has a descriptor left at its start");
  }
  ~Wakeup() { ::close(fd_); }
  Wakeup(const Wakeup&) = delete;
  Wakeup& operator=(const Wakeup&) = delete;

  int fd() const { return fd_; }
  // From any thread. Full means that it is awake already.
  void Wake() {
    const uint64_t one = 1;
    unread_ += one;
    [[maybe_unused]] const ssize_t written = ::write(fd_, &one, sizeof one);
  }
  // Makes no system call unless it was woken: loops call it in every turn.
  void Drain() {
    uint64_t count = 0;
    if (unread_ > 0 && ::read(fd_, &count, sizeof count) > 0) unread_ -= count;
  }

 private:
  const int fd_;
  std::atomic<uint64_t> unread_ = 0;  // never less than the descriptor counts
};

}  // namespace homeport::core
