#include "core/net/threaded_dealer.h"

#include <sched.h>

#include <algorithm>
#include <csignal>
#include <iterator>
#include <utility>

#include "core/io/clock.h"
#include "core/tls/tls.h"

namespace homeport::core {
namespace {

constexpr ZmtpDealers::Link kOnlyLink = 1;
// The thread wakes at least this often, to send pings and to notice new certificates.
constexpr Duration kIdleWait = std::chrono::milliseconds(500);
constexpr size_t kMessagesMax = kQueuedMessagesMax;

void MoveAll(std::deque<Frames>* from, std::deque<Frames>* to) {
  if (to->empty()) return from->swap(*to);
  std::ranges::move(*from, std::back_inserter(*to));
  from->clear();
}

}  // namespace

ThreadedDealer::ThreadedDealer(ZmtpDealersOptions options, WhenDown when_down)
    : tls_(options.tls.value_or(nullptr)), when_down_(when_down), link_(std::move(options)) {}

ThreadedDealer::~ThreadedDealer() {
  stop_ = true;
  has_work_.Wake();
  if (thread_.joinable()) thread_.join();
}

Status ThreadedDealer::Begin(const std::string& endpoint, const ExpectedPeer& expected) {
  RETURN_IF_ERROR(link_.Connect(kOnlyLink, endpoint, expected));
  // The thread inherits this mask, so that it never takes a signal that the program waits for.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  for (const int fault : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT}) sigdelset(&all, fault);
  ::pthread_sigmask(SIG_BLOCK, &all, &before);
  thread_ = std::thread([this] { Run(); });
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return {};
}

bool ThreadedDealer::Send(Frames frames) {
  {
    const std::lock_guard lock(mutex_);
    if (unsent_ >= kMessagesMax || (when_down_ == WhenDown::kDrop && !events_.is_up)) return false;
    ++unsent_;
    outbox_.push_back(std::move(frames));
    if (outbox_.size() > 1) return true;
  }
  has_work_.Wake();
  return true;
}

bool ThreadedDealer::Receive(Frames* frames) {
  if (taken_.empty()) {
    has_messages_.Drain();
    const std::lock_guard lock(mutex_);
    if (inbox_.empty()) return false;
    if (inbox_.size() >= kMessagesMax) has_work_.Wake();
    taken_.swap(inbox_);
  }
  *frames = std::move(taken_.front());
  taken_.pop_front();
  return true;
}

ThreadedDealer::Events ThreadedDealer::TakeEvents() {
  has_events_.Drain();
  const std::lock_guard lock(mutex_);
  return std::exchange(events_, {.is_up = events_.is_up});
}

// Returns false, and reads nothing, while the owner is too far behind.
bool ThreadedDealer::Deliver() {
  {
    const std::lock_guard lock(mutex_);
    if (inbox_.size() >= kMessagesMax) return false;
  }
  std::deque<Frames> received;
  ZmtpDealers::Link link = 0;
  for (Frames frames; link_.Receive(&link, &frames);) received.push_back(std::exchange(frames, {}));
  if (received.empty()) return true;
  {
    const std::lock_guard lock(mutex_);
    MoveAll(&received, &inbox_);
  }
  has_messages_.Wake();
  return true;
}

void ThreadedDealer::NoteConnection() {
  const uint64_t present = link_.ConnectionOf(kOnlyLink);
  const uint64_t before = std::exchange(connection_, present);
  if (present == before) return;
  {
    const std::lock_guard lock(mutex_);
    events_.has_lost |= before != 0;
    events_.has_connected |= present != 0;
    events_.is_up = present != 0;
    if (before != 0 && when_down_ == WhenDown::kDrop) {
      outbox_.clear();
      sending_.clear();
      unsent_ = 0;
    }
  }
  has_events_.Wake();
}

void ThreadedDealer::SendQueued() {
  {
    const std::lock_guard lock(mutex_);
    MoveAll(&outbox_, &sending_);
  }
  do {
    for (; !sending_.empty() && link_.HasRoom(kOnlyLink); sending_.pop_front()) {
      link_.Send(kOnlyLink, std::move(sending_.front()));
      --unsent_;
    }
    link_.Flush(SteadyNow());
  } while (!sending_.empty() && link_.HasRoom(kOnlyLink));
}

void ThreadedDealer::Run() {
  // As with libzmq's threads, waking this one does not interrupt a sender that has more to send.
  const sched_param none = {};
  if (::sched_getscheduler(0) == SCHED_OTHER) ::sched_setscheduler(0, SCHED_BATCH, &none);
  Poller for_all;
  for_all.Add(link_.pollable());
  for_all.AddFd(has_work_.fd());
  Poller for_owner;
  for_owner.AddFd(has_work_.fd());
  while (true) {
    has_work_.Drain();
    const bool is_last = stop_;
    const bool is_reading = Deliver();
    NoteConnection();
    SendQueued();
    NoteConnection();
    if (is_last) return;
    const Instant now = SteadyNow();
    tls_->ReloadIfDue(now);
    const Duration wait = std::min(now + kIdleWait, link_.NextDeadline()) - now;
    (is_reading ? for_all : for_owner)
        .Wait(std::max<int64_t>(0, std::chrono::ceil<std::chrono::microseconds>(wait).count()));
  }
}

}  // namespace homeport::core
