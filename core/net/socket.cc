#include "core/net/socket.h"

#include <fmt/format.h>
#include <poll.h>
#include <sched.h>
#include <zmq.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>

#include "core/net/dealer_connection.h"
#include "core/net/listen_address.h"
#include "core/net/threaded_dealer.h"
#include "core/tls/security.h"
#include "core/tls/tls.h"

namespace homeport::core {
namespace {

// ZeroMQ reads in batches of this size. A smaller frame may lie anywhere inside such a batch,
// unaligned and keeping all of it alive, so it is copied; a larger one has memory of its own.
constexpr size_t kReceiveCopyBelowBytes = 8192;
constexpr size_t kSendCopyBelowBytes = 1024;
constexpr int kLingerMs = 100;
// Beyond this many unsent bytes, the messages of a dealer with TLS wait in its own queue.
constexpr uint64_t kEncryptingBytesMax = 4 << 20;

// A zmq_msg_t with its life.
struct Message {
  Message() { zmq_msg_init(&raw); }
  ~Message() { zmq_msg_close(&raw); }
  Message(const Message&) = delete;
  Message& operator=(const Message&) = delete;

  std::string_view view() {
    return {static_cast<const char*>(zmq_msg_data(&raw)), zmq_msg_size(&raw)};
  }

  zmq_msg_t raw;
};

void Set(void* socket, int option, int value) {
  const int rc = zmq_setsockopt(socket, option, &value, sizeof value);
  CHECK(rc == 0, "options of ours are known to ZeroMQ", option, value, zmq_strerror(zmq_errno()));
}

void SetCommon(void* socket, uint64_t frame_bytes_max) {
  const auto bytes_max = static_cast<int64_t>(frame_bytes_max);
  CHECK(zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &bytes_max, sizeof bytes_max) == 0,
        "the limit of a frame is positive", frame_bytes_max);
  // Not 0: a socket closed at once, in the middle of a message, while its peer goes away aborts the
  // process (ZeroMQ issue 3442). At most so long a process waits at its end for messages that
  // nobody takes.
  Set(socket, ZMQ_LINGER, kLingerMs);
  Set(socket, ZMQ_SNDHWM, kQueuedMessagesMax);
  Set(socket, ZMQ_RCVHWM, kQueuedMessagesMax);
  Set(socket, ZMQ_IPV6, 0);
  // A machine that vanished without a word is noticed after about 15 seconds, idle (keep-alive) or
  // with data under way (maximum retransmission time).
  Set(socket, ZMQ_TCP_KEEPALIVE, 1);
  Set(socket, ZMQ_TCP_KEEPALIVE_IDLE, 6);
  Set(socket, ZMQ_TCP_KEEPALIVE_INTVL, 3);
  Set(socket, ZMQ_TCP_KEEPALIVE_CNT, 3);
  Set(socket, ZMQ_TCP_MAXRT, 15000);
}

bool ReceiveFrame(void* socket, Message* message) {
  while (zmq_msg_recv(&message->raw, socket, ZMQ_DONTWAIT) < 0) {
    const int error = zmq_errno();
    if (error == EINTR) continue;
    CHECK(error == EAGAIN || error == ETERM, "a socket is used by one thread and closed by us",
          zmq_strerror(error));
    return false;
  }
  return true;
}

SharedBytes Share(std::unique_ptr<Message> message) {
  const std::string_view view = message->view();
  if (view.size() < kReceiveCopyBelowBytes) return SharedBytes(std::string(view));
  return SharedBytes(std::shared_ptr<const void>(std::move(message)), view);
}

// The rest of a message, up to its last frame. False when there are too many frames: all are
// consumed.
bool ReceiveRest(void* socket, bool more, Frames* frames) {
  bool fits = true;
  while (more) {
    auto message = std::make_unique<Message>();
    // ZeroMQ hands over whole messages: their frames are all there.
    if (!ReceiveFrame(socket, message.get())) return false;
    more = zmq_msg_more(&message->raw) != 0;
    fits = fits && frames->size() < kFramesMax;
    if (fits) frames->push_back(Share(std::move(message)));
  }
  return fits;
}

void DropOwner(void*, void* owner) {
  delete static_cast<SharedBytes*>(owner);
}

void Fill(SharedBytes bytes, Message* message) {
  const std::string_view view = bytes.view();
  if (view.size() < kSendCopyBelowBytes) {
    zmq_msg_close(&message->raw);
    CHECK(zmq_msg_init_size(&message->raw, view.size()) == 0, "out of memory", view.size());
    if (!view.empty()) std::memcpy(zmq_msg_data(&message->raw), view.data(), view.size());
    return;
  }
  zmq_msg_close(&message->raw);
  auto owner = std::make_unique<SharedBytes>(std::move(bytes));
  CHECK(zmq_msg_init_data(&message->raw, const_cast<char*>(view.data()), view.size(), DropOwner,
                          owner.get()) == 0,
        "out of memory", view.size());
  owner.release();  // now ZeroMQ's: an I/O thread drops it
}

bool SendFrame(void* socket, SharedBytes bytes, bool more) {
  Message message;
  Fill(std::move(bytes), &message);
  while (zmq_msg_send(&message.raw, socket, ZMQ_DONTWAIT | (more ? ZMQ_SNDMORE : 0)) < 0) {
    const int error = zmq_errno();
    if (error == EINTR) continue;
    CHECK(error == EAGAIN || error == EHOSTUNREACH || error == ETERM,
          "a socket is used by one thread and closed by us", zmq_strerror(error));
    return false;
  }
  return true;
}

// Once the first frame is taken all others must follow, even when one of them is refused because
// the peer has just gone: ZeroMQ discards up to the end of the message and begins a new one after
// it.
bool SendFrames(void* socket, Frames frames, bool first_taken) {
  bool sent = true;
  for (size_t i = 0; i < frames.size(); ++i) {
    const bool more = i + 1 < frames.size();
    if (SendFrame(socket, std::move(frames[i]), more)) {
      first_taken = true;
      continue;
    }
    if (!first_taken) return false;
    sent = false;
  }
  return sent;
}

void CheckFrameCount(const Frames& frames) {
  CHECK(!frames.empty() && frames.size() <= kFramesMax, "the receiver would drop it",
        frames.size());
}

void* NewSocket(Context& context, int type) {
  void* socket = zmq_socket(context.raw(), type);
  CHECK(socket != nullptr, "a process has fewer sockets than the context allows",
        zmq_strerror(zmq_errno()));
  return socket;
}

int DescriptorOf(void* socket) {
  int fd = -1;
  size_t size = sizeof fd;
  CHECK(zmq_getsockopt(socket, ZMQ_FD, &fd, &size) == 0, "a socket has a descriptor");
  return fd;
}

bool IsReadable(const Pollable& pollable, bool by_descriptor) {
  if (pollable.socket == nullptr) return pollable.may_have || by_descriptor;
  int events = 0;
  size_t size = sizeof events;
  while (zmq_getsockopt(pollable.socket, ZMQ_EVENTS, &events, &size) != 0) {
    const int error = zmq_errno();
    CHECK(error == EINTR || error == ETERM, "sockets in a Poller outlive it", zmq_strerror(error));
    if (error == ETERM) return false;
  }
  return (events & ZMQ_POLLIN) != 0;
}

bool MayScheduleAsBatch() {
  if (::sched_getscheduler(0) != SCHED_OTHER) return false;
  const sched_param none = {};
  return ::sched_setscheduler(0, SCHED_BATCH, &none) == 0 &&
         ::sched_setscheduler(0, SCHED_OTHER, &none) == 0;
}

}  // namespace

Context::Context(int io_threads) : raw_(zmq_ctx_new()) {
  CHECK(raw_ != nullptr, "out of memory");
  zmq_ctx_set(raw_, ZMQ_IO_THREADS, io_threads);
  // An I/O thread that is woken does not interrupt whoever woke it, who mostly has more to send: it
  // takes a free processor, or all of the turn's messages at once. ZeroMQ aborts if the kernel
  // refuses a policy; and one that the operator chose stays.
  if (MayScheduleAsBatch()) zmq_ctx_set(raw_, ZMQ_THREAD_SCHED_POLICY, SCHED_BATCH);
}

Context::Context(std::shared_ptr<Tls> tls) : Context() {
  has_own_tls_ = true;
  own_tls_ = std::move(tls);
}

std::shared_ptr<Tls> Context::tls() const {
  const std::shared_ptr<Tls> tls = has_own_tls_ ? own_tls_ : ProcessSecurity().tls;
  return tls != nullptr && tls->connects_with_tls() ? tls : nullptr;
}

Context::~Context() {
  while (zmq_ctx_term(raw_) != 0 && zmq_errno() == EINTR) {
  }
}

Result<std::unique_ptr<RouterSocket>> RouterSocket::Bind(Context& context,
                                                         const std::string& endpoint,
                                                         uint64_t frame_bytes_max,
                                                         int queued_messages_max) {
  // ZeroMQ binds to addresses of interfaces, not to host names.
  ASSIGN_OR_RETURN(const SocketAddress address, ListenAddress(endpoint));
  std::unique_ptr<RouterSocket> socket(new RouterSocket(NewSocket(context, ZMQ_ROUTER), endpoint));
  void* raw = socket->raw_;
  SetCommon(raw, frame_bytes_max);
  Set(raw, ZMQ_SNDHWM, queued_messages_max);
  Set(raw, ZMQ_ROUTER_MANDATORY, 1);
  Set(raw, ZMQ_ROUTER_HANDOVER, 1);  // who has an identity of its own may come again at once
  Set(raw, ZMQ_BACKLOG, 1024);
  Set(raw, ZMQ_IPV6, address.family() == AF_INET6 ? 1 : 0);
  if (zmq_bind(raw, EndpointOf(address).c_str()) != 0) return CannotListen(endpoint, zmq_errno());
  char bound[256];
  size_t size = sizeof bound;
  CHECK(zmq_getsockopt(raw, ZMQ_LAST_ENDPOINT, bound, &size) == 0,
        "a bound socket has an endpoint");
  socket->endpoint_ = bound;
  return socket;
}

RouterSocket::RouterSocket(void* raw, std::string endpoint)
    : raw_(raw), pollable_{raw, DescriptorOf(raw)}, endpoint_(std::move(endpoint)) {}

RouterSocket::~RouterSocket() {
  zmq_close(raw_);
}

bool RouterSocket::Receive(PeerId* peer, Frames* frames) {
  while (pollable_.worth_asking()) {
    frames->clear();
    Message identity;
    pollable_.may_have = ReceiveFrame(raw_, &identity);
    if (!pollable_.may_have) return false;
    *peer = identity.view();
    if (ReceiveRest(raw_, zmq_msg_more(&identity.raw) != 0, frames) && !frames->empty())
      return true;
    ++dropped_;
  }
  return false;
}

bool RouterSocket::Send(const PeerId& peer, Frames frames) {
  CheckFrameCount(frames);
  pollable_.may_have = true;
  if (SendFrame(raw_, SharedBytes(peer), true) && SendFrames(raw_, std::move(frames), true)) {
    return true;
  }
  ++dropped_;
  return false;
}

Result<std::unique_ptr<DealerSocket>> DealerSocket::Connect(
    Context& context, const std::string& endpoint, uint64_t frame_bytes_max, WhenDown when_down,
    const PeerId& identity, const std::function<void(DealerSocket&)>& prepare,
    const ExpectedPeer& expected) {
  if (const std::shared_ptr<Tls> tls = context.tls()) {
    if (!tls->identity() && (expected.kind == ExpectedPeer::Kind::kReplica ||
                             expected.kind == ExpectedPeer::Kind::kCoordinator)) {
      return Status::Refused(
          "replicas and the coordination store accept no token; this needs a certificate (--cert)");
    }
    // The frames of a message hold one frame's worth of bodies, and a head that describes them.
    const ZmtpDealersOptions options = {.message_bytes_max = 2 * frame_bytes_max,
                                        .frames_max = kFramesMax,
                                        .queued_bytes_max = kEncryptingBytesMax,
                                        .tls = tls,
                                        .identity = identity};
    std::unique_ptr<DealerSocket> socket(
        new DealerSocket(context, std::make_unique<ThreadedDealer>(options, when_down)));
    if (prepare) prepare(*socket);
    RETURN_IF_ERROR(socket->threaded_->Begin(endpoint, expected));
    return socket;
  }
  std::unique_ptr<DealerSocket> socket(
      new DealerSocket(std::make_unique<DealerConnection>(context, endpoint)));
  void* raw = socket->raw_;
  SetCommon(raw, frame_bytes_max);
  Set(raw, ZMQ_RECONNECT_IVL, 20);
  Set(raw, ZMQ_RECONNECT_IVL_MAX, 500);
  Set(raw, ZMQ_CONNECT_TIMEOUT, 3000);
  // TCP notices neither a peer that hangs nor a proxy that has forgotten the connection.
  Set(raw, ZMQ_HANDSHAKE_IVL, 10000);
  Set(raw, ZMQ_HEARTBEAT_IVL, 5000);
  Set(raw, ZMQ_HEARTBEAT_TIMEOUT, 10000);
  // Without a domain, libzmq takes any server that does not speak ZMTP for a peer of version 1.0,
  // which has no heartbeats.
  constexpr std::string_view kDomain = "homeport";
  CHECK(zmq_setsockopt(raw, ZMQ_ZAP_DOMAIN, kDomain.data(), kDomain.size()) == 0,
        "the domain is short");
  Set(raw, ZMQ_IMMEDIATE, when_down == WhenDown::kDrop ? 1 : 0);
  if (!identity.empty()) {
    CHECK(zmq_setsockopt(raw, ZMQ_ROUTING_ID, identity.data(), identity.size()) == 0,
          "an identity is short and does not begin with a zero");
  }
  if (prepare) prepare(*socket);
  RETURN_IF_ERROR(socket->connection_->Begin(raw));
  return socket;
}

DealerSocket::DealerSocket(std::unique_ptr<DealerConnection> connection)
    : connection_(std::move(connection)),
      context_(connection_->context()),
      raw_(NewSocket(context_, ZMQ_DEALER)),
      pollable_{raw_, DescriptorOf(raw_)} {}

DealerSocket::DealerSocket(Context& context, std::unique_ptr<ThreadedDealer> threaded)
    : threaded_(std::move(threaded)),
      context_(context),
      raw_(nullptr),
      pollable_{nullptr, threaded_->messages_fd()} {}

Context& DealerSocket::context() const {
  return context_;
}

DealerSocket::~DealerSocket() {
  if (raw_ != nullptr) zmq_close(raw_);
}

bool DealerSocket::Receive(Frames* frames) {
  if (threaded_ != nullptr) return pollable_.may_have = threaded_->Receive(frames);
  while (pollable_.worth_asking()) {
    frames->clear();
    auto first = std::make_unique<Message>();
    pollable_.may_have = ReceiveFrame(raw_, first.get());
    if (!pollable_.may_have) return false;
    connection_->AfterReceive();
    const bool more = zmq_msg_more(&first->raw) != 0;
    frames->push_back(Share(std::move(first)));
    if (ReceiveRest(raw_, more, frames)) return true;
    ++dropped_;
  }
  return false;
}

bool DealerSocket::Send(Frames frames) {
  CheckFrameCount(frames);
  if (threaded_ != nullptr) {
    const bool is_taken = threaded_->Send(std::move(frames));
    if (!is_taken) ++dropped_;
    return is_taken;
  }
  pollable_.may_have = true;
  connection_->BeforeSend();
  const bool sent = SendFrames(raw_, std::move(frames), false);
  connection_->AfterSend(sent);
  if (!sent) ++dropped_;
  return sent;
}

int DealerSocket::fd() {
  pollable_.has_loop = true;
  return pollable_.fd;
}

void Poller::Add(Pollable* socket) {
  socket->polled = true;
  socket->may_have = true;
  sockets_.push_back(socket);
  fds_.push_back({socket->fd, POLLIN, 0});
}
void Poller::AddFd(int fd) {
  sockets_.push_back(nullptr);
  fds_.push_back({fd, POLLIN, 0});
}

// Not zmq_poll, which counts in milliseconds: what waits for half of one would wait for two.
bool Poller::Wait(int64_t timeout_us_max) {
  using Clock = std::chrono::steady_clock;
  const auto end = Clock::now() + std::chrono::microseconds(timeout_us_max);
  bool ready = false;
  // A socket's descriptor tells of changes only, and not of those that a Send has seen.
  for (Pollable* socket : sockets_) {
    if (socket == nullptr || !socket->may_have) continue;
    socket->may_have = IsReadable(*socket, false);
    ready = ready || socket->may_have;
  }
  while (true) {
    const auto left = std::chrono::duration_cast<std::chrono::nanoseconds>(
        ready ? Clock::duration(0) : std::max(Clock::duration(0), end - Clock::now()));
    const timespec wait = {left.count() / 1'000'000'000, left.count() % 1'000'000'000};
    const bool for_ever = timeout_us_max < 0 && !ready;
    const int changed = ppoll(fds_.data(), fds_.size(), for_ever ? nullptr : &wait, nullptr);
    CHECK(changed >= 0 || errno == EINTR, "descriptors in a Poller outlive it", errno);
    if (changed < 0) return ready;
    for (size_t i = 0; i < fds_.size(); ++i) {
      if (fds_[i].revents == 0) continue;
      if (sockets_[i] != nullptr) sockets_[i]->may_have = IsReadable(*sockets_[i], true);
      ready = ready || sockets_[i] == nullptr || sockets_[i]->may_have;
    }
    if (ready || changed == 0) return ready;
  }
}

}  // namespace homeport::core
