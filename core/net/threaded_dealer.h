// ThreadedDealer is what a DealerSocket is made of when it uses TLS, which libzmq lacks.
//
// Like a libzmq socket, it connects, reconnects, sends and receives in the background. A thread of
// its own drives one link of ZmtpDealers, and two queues join that thread to the owner's.
//
// Its methods are for one thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "core/io/wakeup.h"
#include "core/net/socket.h"
#include "core/net/zmtp_dealers.h"

namespace homeport::core {

class ThreadedDealer {
 public:
  struct Events {
    bool has_connected = false;
    bool has_lost = false;
    bool is_up = false;
  };

  // `options.tls` must not be null.
  ThreadedDealer(ZmtpDealersOptions options, WhenDown when_down);
  // Sends what can be sent at once.
  ~ThreadedDealer();
  ThreadedDealer(const ThreadedDealer&) = delete;
  ThreadedDealer& operator=(const ThreadedDealer&) = delete;

  // Returns kBadRequest if the endpoint is malformed.
  Status Begin(const std::string& endpoint, const ExpectedPeer& expected);

  // As in DealerSocket. messages_fd() is readable until Receive has returned false.
  bool Send(Frames frames);
  bool Receive(Frames* frames);
  int messages_fd() const { return has_messages_.fd(); }

  // Returns what has happened to the connection since the last call.
  Events TakeEvents();
  int events_fd() const { return has_events_.fd(); }

 private:
  void Run();
  bool Deliver();
  void NoteConnection();
  void SendQueued();

  const std::shared_ptr<Tls> tls_;
  const WhenDown when_down_;
  Wakeup has_messages_;
  Wakeup has_events_;
  Wakeup has_work_;
  std::deque<Frames> taken_;  // Only the owner uses it.

  // Only the background thread uses these once it runs.
  ZmtpDealers link_;
  std::deque<Frames> sending_;
  uint64_t connection_ = 0;

  std::mutex mutex_;  // It guards the next three members.
  std::deque<Frames> outbox_;
  std::deque<Frames> inbox_;
  Events events_;

  std::atomic<size_t> unsent_ = 0;
  std::atomic<bool> stop_ = false;
  std::thread thread_;
};

}  // namespace homeport::core
