#include "core/net/zmtp_router.h"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/check.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/net/listen_address.h"
#include "core/net/zmtp.h"
#include "core/net/zmtp_tcp.h"
#include "core/tls/tls_session.h"

namespace homeport::core {
namespace {

constexpr size_t kReadBytes = 16 << 10;
constexpr size_t kEncryptedReadBytes = 128 << 10;
constexpr size_t kEventsPerLook = 256;
constexpr int kAcceptedPerLook = 64;
constexpr int kAcceptBacklog = 1024;
constexpr Duration kAcceptAgainAfter = std::chrono::milliseconds(100);
// Between two looks for messages that do not go on.
constexpr Duration kSweepEvery = std::chrono::seconds(1);
constexpr uint64_t kListener = 0;  // connections count from 1
constexpr uint64_t kHandshakes = UINT64_MAX;
// A step of a TLS handshake costs about as much as a hundred requests. A crowd that connects at
// once must not hold up the peers that are connected.
constexpr int kHandshakeStepsPerLook = 2;
// An owner whose iterations are long takes more steps, so that its peers do not wait for seconds:
// for a quarter of the time since the last ones, up to this limit.
constexpr Duration kHandshakesPerLookMax = std::chrono::milliseconds(10);

struct Connection {
  Connection(int descriptor, const ZmtpRouterOptions& options)
      : fd(descriptor), session(options.message_bytes_max, options.frames_max, options.reserves) {}
  const int fd;
  PeerId id;  // empty until the handshake is over
  ZmtpSession session;
  std::unique_ptr<TlsSession> tls;  // Null in clear text.
  std::shared_ptr<Caller> caller;   // It does not change once the peer has an id.
  SendQueue queue;
  uint64_t stranger_bytes = 0;
  bool is_stranger = false;
  // It has not shown yet whether it uses TLS, or has not finished that handshake.
  bool is_opening = false;
  Frames envelope;  // Of its last message. Every message to it begins with these frames.
  uint64_t held_bytes = 0;
  Instant held_since{};  // of the message that is not whole
  bool in_flush = false;
  bool waits_for_room = false;  // the kernel takes no more
  bool is_deaf = false;         // nothing can be sent any more; what came is still to be read
};

// Removes the frames that a REQ socket puts before a request, and returns them: an empty frame, and
// before that a request id if the socket has ZMQ_REQ_CORRELATE. A proxy's routing frame
// looks the same but must not be taken, because a connection has only one envelope at a time.
Frames TakeEnvelope(Frames* message, bool is_from_req) {
  constexpr size_t kRequestIdBytesMax = 255;
  size_t count = 0;
  if (message->size() > 1 && (*message)[0].size() == 0) {
    count = 1;
  } else if (is_from_req && message->size() > 2 && (*message)[1].size() == 0 &&
             (*message)[0].size() <= kRequestIdBytesMax) {
    count = 2;
  }
  const auto end = message->begin() + static_cast<std::ptrdiff_t>(count);
  Frames envelope(message->begin(), end);
  message->erase(message->begin(), end);
  return envelope;
}

}  // namespace

struct ZmtpRouter::Impl {
  Impl(ZmtpRouterOptions with, int listening, std::string bound)
      : options(std::move(with)),
        endpoint(std::move(bound)),
        listener(listening),
        events_of(OrDie(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")),
        handshakes_of(OrDie(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")),
        strangers(options.strangers_max),
        last_id(static_cast<uint32_t>(RandomBits())) {
    pollable.fd = events_of;
    CHECK(Watch(EPOLL_CTL_ADD, listener, kListener, EPOLLIN), "a new epoll takes one", errno);
    CHECK(Watch(EPOLL_CTL_ADD, handshakes_of, kHandshakes, EPOLLIN), "and another", errno);
    buffer.resize(options.security.tls != nullptr
                      ? std::clamp(options.turn_bytes, kReadBytes, kEncryptedReadBytes)
                      : kReadBytes);
  }
  ~Impl() {
    for (auto& [number, connection] : connections) {
      connection.queue.WriteTo(connection.fd, connection.tls.get());
      ::close(connection.fd);
    }
    ::close(listener);
    ::close(handshakes_of);
    ::close(events_of);
  }

  bool Receive(PeerId* peer, Frames* frames);
  bool Look();
  void Handle(const epoll_event& event);
  void Accept();
  void AcceptLater();
  bool MakeRoomForStranger();
  void StepHandshakes();
  void Open(uint64_t number, Connection& connection);
  bool Decrypt(uint64_t number, Connection& connection, std::string_view bytes);
  void Vouch(uint64_t number, Connection& connection);
  void Refuse(uint64_t number, Refusal reason, std::string why);
  void CloseDistrusted();
  void Read(uint64_t number, Connection& connection);
  bool Take(uint64_t number, Connection& connection, std::string_view bytes);
  bool Identify(uint64_t number, Connection& connection);
  bool Send(const PeerId& peer, Frames frames, uint64_t peer_bytes_max);
  bool HasRoom(const Connection& connection, uint64_t peer_bytes_max) const;
  void Flush();
  void FlushLater(uint64_t number, Connection& connection);
  void CloseUnfinished(Instant now);
  void CloseSlowest(uint64_t spared);
  void Write(uint64_t number, Connection& connection);
  void Close(uint64_t number);
  bool Watch(int change, int fd, uint64_t number, uint32_t events, bool is_opening = false) const;

  const ZmtpRouterOptions options;
  const std::string endpoint;
  const int listener;
  const int events_of;
  const int handshakes_of;  // An epoll of the connections that are opening, inside `events_of`.
  StrangerList strangers;
  uint64_t tls_generation = 0;
  Instant handshakes_stepped_at = SteadyNow();
  Pollable pollable;
  std::unordered_map<uint64_t, Connection> connections;
  std::unordered_map<PeerId, uint64_t> numbers;
  uint64_t last_number = kListener;
  uint32_t last_id;
  std::deque<std::pair<Instant, uint64_t>> handshakes;  // until when, of whom
  std::optional<Instant> accept_again;                  // until then the listener is not watched
  Instant next_sweep{};                                 // CloseUnfinished

  std::array<epoll_event, kEventsPerLook> events;  // those from next_event on are to be handled
  size_t next_event = 0;
  size_t event_count = 0;
  std::vector<char> buffer;
  std::vector<ZmtpSession::Message> messages;  // while one connection is read
  std::string answer;                          // the same
  struct Received {
    PeerId peer;
    Frames frames;
    CallerPtr caller;
  };
  std::deque<Received> received;
  CallerPtr last_caller;
  std::vector<uint64_t> to_flush;
  uint64_t queued_bytes = 0;
  uint64_t held_bytes = 0;
  uint64_t dropped = 0;
  uint64_t malformed = 0;
};

// ---- what comes

bool ZmtpRouter::Impl::Receive(PeerId* peer, Frames* frames) {
  while (received.empty()) {
    if (next_event < event_count) {
      Handle(events[next_event++]);
      continue;
    }
    // What was not read to its end makes the descriptor readable again.
    const bool has_looked = std::exchange(event_count, 0) > 0;
    next_event = 0;
    pollable.may_have = pollable.worth_asking() && !(pollable.polled && has_looked) && Look();
    if (!pollable.may_have) return false;
  }
  *peer = std::move(received.front().peer);
  *frames = std::move(received.front().frames);
  last_caller = std::move(received.front().caller);
  received.pop_front();
  return true;
}

bool ZmtpRouter::Impl::Look() {
  const int count = ::epoll_wait(events_of, events.data(), kEventsPerLook, 0);
  if (count < 0 && errno == EINTR) return false;
  event_count = static_cast<size_t>(OrDie(count, "epoll_wait"));
  return event_count > 0;
}

void ZmtpRouter::Impl::Handle(const epoll_event& event) {
  const uint64_t number = event.data.u64;
  if (number == kListener) return Accept();
  if (number == kHandshakes) return StepHandshakes();
  const auto found = connections.find(number);
  if (found == connections.end()) return;  // closed since
  // At once: until it is written the next look would find it again.
  if ((event.events & EPOLLOUT) != 0) Write(number, found->second);
  if ((event.events & ~uint32_t{EPOLLOUT}) != 0) Read(number, found->second);
}

void ZmtpRouter::Impl::Accept() {
  for (int i = 0; i < kAcceptedPerLook; ++i) {
    if (!MakeRoomForStranger()) return AcceptLater();
    SocketAddress address;
    const int fd = ::accept4(listener, address.raw(), &address.size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0 && errno == EAGAIN) return;
    if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS)) {
      return AcceptLater();
    }
    if (fd < 0) continue;  // it was gone before it was taken
    const uint64_t number = ++last_number;
    const bool is_spared = options.spares_descriptors && IsReservedDescriptor(fd);
    const bool is_opening = options.security.tls != nullptr;
    if (is_spared || !Watch(EPOLL_CTL_ADD, fd, number, EPOLLIN, is_opening)) {
      ::close(fd);
      return AcceptLater();
    }
    Connection& connection = connections.try_emplace(number, fd, options).first->second;
    handshakes.emplace_back(SteadyNow() + options.handshake_max, number);
    if (options.security.is_on()) {
      connection.caller = std::make_shared<Caller>();
      connection.caller->address = JoinHostPort(address.Numeric());
      connection.is_stranger = true;
      strangers.Add(number, SteadyNow());
    }
    connection.is_opening = is_opening;
    if (!is_opening) Open(number, connection);
  }
}

bool ZmtpRouter::Impl::MakeRoomForStranger() {
  if (!strangers.full()) return true;
  const auto oldest = strangers.OldestOver(StrangerList::kEvictedAfter, SteadyNow());
  // A peer with unread input is only waiting for its turn.
  char byte = 0;
  if (!oldest || ::recv(connections.at(*oldest).fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) > 0)
    return false;
  Refuse(*oldest, Refusal::kLimit, "too many connections are not authenticated");
  return true;
}

void ZmtpRouter::Impl::StepHandshakes() {
  std::array<epoll_event, kHandshakeStepsPerLook> ready{};
  const Instant begun = SteadyNow();
  const Instant end = begun + std::min((begun - handshakes_stepped_at) / 4, kHandshakesPerLookMax);
  int count = 0;
  do {
    count = ::epoll_wait(handshakes_of, ready.data(), kHandshakeStepsPerLook, 0);
    for (int i = 0; i < count; ++i) Handle(ready.at(i));
    handshakes_stepped_at = SteadyNow();
  } while (count == kHandshakeStepsPerLook && handshakes_stepped_at < end);
}

// Begins ZMTP, in clear text or after the TLS handshake.
void ZmtpRouter::Impl::Open(uint64_t number, Connection& connection) {
  if (connection.tls != nullptr) connection.caller->identity = connection.tls->peer();
  if (std::exchange(connection.is_opening, false)) {
    Watch(EPOLL_CTL_DEL, connection.fd, number, 0, true);
    connection.waits_for_room = false;
    // Without a watch it stays silent, and is closed as a late handshake.
    connection.is_deaf = !Watch(EPOLL_CTL_ADD, connection.fd, number, EPOLLIN);
    if (connection.is_deaf) return;
  }
  connection.queue.Add(ZmtpSession::Greeting());
  queued_bytes += ZmtpSession::Greeting().size();
  FlushLater(number, connection);
}

// False: the connection is to be closed.
bool ZmtpRouter::Impl::Decrypt(uint64_t number, Connection& connection, std::string_view bytes) {
  const auto take = [&](std::string_view plain) {
    if (connection.is_opening) Open(number, connection);
    const bool is_sound = Take(number, connection, plain);
    if (!is_sound) ++malformed;
    return is_sound;
  };
  std::string wire;
  const bool is_good = connection.tls->Receive(bytes, take, &wire);
  connection.queue.AddWire(wire);
  queued_bytes += wire.size();
  if (is_good && connection.is_opening && connection.tls->is_open()) Open(number, connection);
  if (!wire.empty()) Write(number, connection);
  // A peer can ask for new keys, which must be answered, and then read nothing.
  return is_good && (wire.empty() || connection.queue.bytes() < options.queued_bytes_max);
}

void ZmtpRouter::Impl::Vouch(uint64_t number, Connection& connection) {
  if (std::exchange(connection.is_stranger, false)) strangers.Remove(number);
}

void ZmtpRouter::Impl::Refuse(uint64_t number, Refusal reason, std::string why) {
  options.security.Refuse(reason, *connections.at(number).caller, "connect to " + endpoint,
                          std::move(why));
  Close(number);
}

void ZmtpRouter::Impl::CloseDistrusted() {
  std::vector<uint64_t> distrusted;
  for (auto& [number, connection] : connections) {
    if (connection.tls != nullptr && !connection.tls->IsStillTrusted())
      distrusted.push_back(number);
  }
  for (const uint64_t number : distrusted) {
    Refuse(number, Refusal::kCertificate, connections.at(number).tls->failure());
  }
}

// Some must go first.
void ZmtpRouter::Impl::AcceptLater() {
  Watch(EPOLL_CTL_DEL, listener, kListener, 0);
  accept_again = SteadyNow() + kAcceptAgainAfter;
}

void ZmtpRouter::Impl::Read(uint64_t number, Connection& connection) {
  for (size_t read = 0; read < options.turn_bytes;) {
    const std::span<char> room = connection.session.room();
    const std::span<char> into =
        connection.tls == nullptr && room.size() > buffer.size() ? room : std::span<char>(buffer);
    const ssize_t got = ::recv(connection.fd, into.data(), into.size(), MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got <= 0) return Close(number);
    const auto size = static_cast<size_t>(got);
    const std::string_view bytes(into.data(), size);
    if (connection.is_stranger &&
        (connection.stranger_bytes += size) > options.stranger_bytes_max) {
      return Refuse(number, Refusal::kLimit, "it sent too much before it was authenticated");
    }
    if (connection.is_opening && connection.tls == nullptr) {
      if (bytes.front() == kTlsFirstByte) {
        connection.tls =
            TlsSession::Accept(options.security.tls, options.proof == PeerProof::kCertificate
                                                         ? ClientCertificate::kRequired
                                                         : ClientCertificate::kOptional);
      } else if (options.security.requires_tls()) {
        return Refuse(number, Refusal::kClearText, "TLS is required");
      } else {
        Open(number, connection);
      }
    }
    if (connection.tls != nullptr && !Decrypt(number, connection, bytes)) {
      if (connection.tls->failure().empty()) return Close(number);
      return Refuse(number, connection.tls->refusal(), connection.tls->failure());
    }
    if (connection.tls == nullptr && !Take(number, connection, bytes)) {
      ++malformed;
      return Close(number);
    }
    if (size < into.size()) return;  // that was all
    read += size;
  }
}

// False: the connection is to be closed.
bool ZmtpRouter::Impl::Take(uint64_t number, Connection& connection, std::string_view bytes) {
  messages.clear();
  answer.clear();
  bool is_good = connection.session.Receive(bytes, &messages, &answer);
  if (connection.id.empty() && connection.session.ready()) is_good = Identify(number, connection);
  if (!connection.id.empty()) {
    for (ZmtpSession::Message& message : messages) {
      if (options.serves_req) {
        connection.envelope = TakeEnvelope(&message, connection.session.peer_is_req());
      }
      received.push_back({connection.id, std::move(message), connection.caller});
    }
  }
  const bool is_new = connection.held_bytes == 0 || !messages.empty();
  held_bytes -= std::exchange(connection.held_bytes, connection.session.held_bytes());
  if (connection.held_bytes > 0 && is_new) connection.held_since = SteadyNow();
  held_bytes += connection.held_bytes;
  if (!is_good) return false;
  if (held_bytes > options.held_bytes_max) CloseSlowest(number);
  if (held_bytes > options.held_bytes_max) return false;
  if (answer.empty() || !HasRoom(connection, kAlwaysBytes)) return true;
  connection.queue.Add(answer);
  queued_bytes += answer.size();
  FlushLater(number, connection);
  return true;
}

// Who comes again by the name it chose takes the place of its former connection.
bool ZmtpRouter::Impl::Identify(uint64_t number, Connection& connection) {
  PeerId id = connection.session.identity();
  if (id.starts_with('\0')) return false;  // so begin those that are given
  if (id.size() > options.identity_bytes_max) id.clear();
  const bool is_proven = options.proof != PeerProof::kByOwner ||
                         (connection.caller && connection.caller->identity) ||
                         (options.proves_identity && options.proves_identity(id));
  if (!is_proven) id.clear();
  // A peer must not receive the responses that are meant for another holder of a certificate.
  const auto holder = numbers.find(id);
  if (holder != numbers.end() && connection.caller != nullptr) {
    const std::optional<PeerIdentity>& held_by = connections.at(holder->second).caller->identity;
    if (held_by && held_by != connection.caller->identity) id.clear();
  }
  while (id.empty()) {
    const uint32_t next = ++last_id;
    id = {'\0', static_cast<char>(next >> 24), static_cast<char>(next >> 16),
          static_cast<char>(next >> 8), static_cast<char>(next)};
    if (numbers.contains(id)) id.clear();
  }
  if (const auto former = numbers.find(id); former != numbers.end()) Close(former->second);
  numbers[id] = number;
  connection.id = std::move(id);
  if (is_proven) Vouch(number, connection);
  return true;
}

// ---- what goes

bool ZmtpRouter::Impl::Send(const PeerId& peer, Frames frames, uint64_t peer_bytes_max) {
  const auto found = numbers.find(peer);
  if (found == numbers.end()) return false;
  Connection& connection = connections.at(found->second);
  // Perhaps it only looks as if it did not read: nothing was written since the last Flush.
  if (!HasRoom(connection, peer_bytes_max)) Write(found->second, connection);
  if (!HasRoom(connection, peer_bytes_max)) return false;
  // Large ones to many who read nothing must not add up.
  uint64_t size = 0;
  for (const SharedBytes& frame : frames) size += frame.size();
  if (size > kAlwaysBytes && queued_bytes + size > 2 * options.queued_bytes_max) return false;
  const uint64_t before = connection.queue.bytes();
  frames.insert(frames.begin(), connection.envelope.begin(), connection.envelope.end());
  connection.queue.AddMessage(std::move(frames));
  queued_bytes += connection.queue.bytes() - before;
  FlushLater(found->second, connection);
  return true;
}

bool ZmtpRouter::Impl::HasRoom(const Connection& connection, uint64_t peer_bytes_max) const {
  const bool are_many = queued_bytes >= options.queued_bytes_max;
  const uint64_t bytes_max = are_many ? std::min(kAlwaysBytes, peer_bytes_max) : peer_bytes_max;
  return !connection.is_deaf && connection.queue.bytes() < bytes_max;
}

void ZmtpRouter::Impl::FlushLater(uint64_t number, Connection& connection) {
  if (!std::exchange(connection.in_flush, true)) to_flush.push_back(number);
}

void ZmtpRouter::Impl::Flush() {
  for (const uint64_t number : std::exchange(to_flush, {})) {
    const auto found = connections.find(number);
    if (found == connections.end()) continue;
    found->second.in_flush = false;
    if (!found->second.waits_for_room) Write(number, found->second);
  }
  const bool holds_much = held_bytes > options.held_bytes_max / 2;
  if (const Tls* tls = options.security.tls.get(); tls && tls->generation() != tls_generation) {
    tls_generation = tls->generation();
    CloseDistrusted();
  }
  if (handshakes.empty() && !accept_again && !holds_much) return;
  const Instant now = SteadyNow();
  if (holds_much && next_sweep <= now) CloseUnfinished(now);
  while (!handshakes.empty() && handshakes.front().first <= now) {
    const auto found = connections.find(handshakes.front().second);
    if (found != connections.end() && found->second.is_stranger) {
      Refuse(found->first, Refusal::kLimit, "it was not authenticated in time");
    } else if (found != connections.end() && found->second.id.empty()) {
      Close(found->first);
    }
    handshakes.pop_front();
  }
  if (accept_again && *accept_again <= now) {
    accept_again.reset();
    if (!Watch(EPOLL_CTL_ADD, listener, kListener, EPOLLIN)) accept_again = now + kAcceptAgainAfter;
  }
}

// Whoever does not go on with a message must not keep others from theirs.
void ZmtpRouter::Impl::CloseUnfinished(Instant now) {
  next_sweep = now + kSweepEvery;
  std::vector<uint64_t> late;
  for (const auto& [number, connection] : connections) {
    const bool is_late = now - connection.held_since > options.handshake_max;
    if (connection.held_bytes > 0 && is_late) late.push_back(number);
  }
  malformed += late.size();
  for (const uint64_t number : late) Close(number);
}

// Those who are longest at their message; a quarter of the room at once, since all are looked at.
void ZmtpRouter::Impl::CloseSlowest(uint64_t spared) {
  std::vector<std::pair<Instant, uint64_t>> holders;
  for (const auto& [number, connection] : connections) {
    if (connection.held_bytes > 0 && number != spared) {
      holders.emplace_back(connection.held_since, number);
    }
  }
  std::sort(holders.begin(), holders.end());
  for (const auto& [since, number] : holders) {
    if (held_bytes <= options.held_bytes_max / 4 * 3) return;
    ++malformed;
    Close(number);
  }
}

void ZmtpRouter::Impl::Write(uint64_t number, Connection& connection) {
  const uint64_t before = connection.queue.bytes();
  if (!connection.queue.WriteTo(connection.fd, connection.tls.get())) {
    connection.is_deaf = true;  // Read finds the end
    connection.queue = {};
  }
  queued_bytes -= before - connection.queue.bytes();
  const bool waits = connection.queue.bytes() > 0;
  if (waits == connection.waits_for_room) return;
  connection.waits_for_room = waits;
  const uint32_t awaited = EPOLLIN | (waits ? uint32_t{EPOLLOUT} : 0);
  CHECK(Watch(EPOLL_CTL_MOD, connection.fd, number, awaited, connection.is_opening) ||
            connection.is_deaf,
        "it is watched already", errno);
}

void ZmtpRouter::Impl::Close(uint64_t number) {
  const auto found = connections.find(number);
  Connection& connection = found->second;
  if (!connection.id.empty()) numbers.erase(connection.id);
  if (connection.is_stranger) strangers.Remove(number);
  queued_bytes -= connection.queue.bytes();
  held_bytes -= connection.held_bytes;
  ::close(connection.fd);
  connections.erase(found);
}

bool ZmtpRouter::Impl::Watch(int change, int fd, uint64_t number, uint32_t for_events,
                             bool is_opening) const {
  epoll_event event = {};
  event.events = for_events;
  event.data.u64 = number;
  return ::epoll_ctl(is_opening ? handshakes_of : events_of, change, fd, &event) == 0;
}

// ---- the socket

Result<std::unique_ptr<ZmtpRouter>> ZmtpRouter::Listen(ZmtpRouterOptions options) {
  ASSIGN_OR_RETURN(SocketAddress address, ListenAddress(options.endpoint));
  const int fd = ::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return CannotListen(options.endpoint, errno);
  const int on = 1;
  OrDie(::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), "setsockopt");
  SetTcpOptions(fd);  // connections take them from their listener
  if (address.family() == AF_INET6) {
    const int off = 0;
    OrDie(::setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off), "setsockopt");
  }
  if (::bind(fd, address.raw(), address.size) != 0 || ::listen(fd, kAcceptBacklog) != 0) {
    const int error = errno;
    ::close(fd);
    return CannotListen(options.endpoint, error);
  }
  OrDie(::getsockname(fd, address.raw(), &address.size), "getsockname");
  std::string bound = EndpointOf(address);
  return std::unique_ptr<ZmtpRouter>(
      new ZmtpRouter(std::make_unique<Impl>(std::move(options), fd, std::move(bound))));
}

ZmtpRouter::ZmtpRouter(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ZmtpRouter::~ZmtpRouter() = default;

bool ZmtpRouter::Receive(PeerId* peer, Frames* frames) {
  return impl_->Receive(peer, frames);
}
const CallerPtr& ZmtpRouter::caller() const {
  return impl_->last_caller;
}
bool ZmtpRouter::IsStranger(const PeerId& peer) const {
  if (impl_->strangers.empty()) return false;
  const auto found = impl_->numbers.find(peer);
  return found != impl_->numbers.end() && impl_->connections.at(found->second).is_stranger;
}
void ZmtpRouter::Vouch(const PeerId& peer) {
  const auto found = impl_->numbers.find(peer);
  if (found == impl_->numbers.end()) return;
  impl_->Vouch(found->second, impl_->connections.at(found->second));
}
void ZmtpRouter::Disconnect(const PeerId& peer) {
  const auto found = impl_->numbers.find(peer);
  if (found != impl_->numbers.end()) impl_->Close(found->second);
}
bool ZmtpRouter::Send(const PeerId& peer, Frames frames, uint64_t peer_bytes_max) {
  CHECK(!frames.empty() && frames.size() <= kFramesMax, "the receiver would drop it",
        frames.size());
  const bool sent = impl_->Send(peer, std::move(frames), peer_bytes_max);
  if (!sent) ++impl_->dropped;
  return sent;
}
void ZmtpRouter::Flush() {
  impl_->Flush();
}
uint64_t ZmtpRouter::dropped() const {
  return impl_->dropped;
}
uint64_t ZmtpRouter::malformed() const {
  return impl_->malformed;
}
size_t ZmtpRouter::connections() const {
  return impl_->connections.size();
}
Pollable* ZmtpRouter::pollable() {
  return &impl_->pollable;
}
const std::string& ZmtpRouter::endpoint() const {
  return impl_->endpoint;
}

}  // namespace homeport::core
