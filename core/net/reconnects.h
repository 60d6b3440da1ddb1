// Reconnects: whether a DealerSocket has got a connection since it was asked last, or lost one.
// What the other side held is gone with a connection that was lost, so whoever waits for it asks
// again.
#pragma once

#include <memory>
#include <utility>

#include "core/net/socket.h"
#include "core/status.h"

namespace homeport::core {

class Reconnects {
 public:
  // Watches `socket`, which outlives it. The socket's first connection may count, too. Of the
  // socket's thread.
  static std::unique_ptr<Reconnects> Watch(Context& context, const DealerSocket& socket);
  ~Reconnects();
  Reconnects(const Reconnects&) = delete;
  Reconnects& operator=(const Reconnects&) = delete;

  // True once for all connections made since the last call.
  bool Take();
  // Likewise for connections lost, as far as Take has looked.
  bool TakeLost() { return std::exchange(lost_, false); }
  // Whether the last event that Take has seen was a connection.
  bool is_up() const { return is_up_; }
  Pollable* pollable() { return &pollable_; }  // readable when Take is worth a call
  int fd();                                    // for other loops, as DealerSocket's

 private:
  static int DescriptorOf(void* raw);
  Reconnects(void* watched, void* raw)
      : watched_(watched), raw_(raw), pollable_{raw, DescriptorOf(raw)} {}
  explicit Reconnects(ThreadedDealer* threaded);
  ThreadedDealer* threaded_ = nullptr;  // If it is set, the next two are null.
  void* watched_ = nullptr;
  void* raw_ = nullptr;
  Pollable pollable_;
  bool lost_ = false;
  bool is_up_ = false;
};

}  // namespace homeport::core
