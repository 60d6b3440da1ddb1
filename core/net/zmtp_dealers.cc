#include "core/net/zmtp_dealers.h"

#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <future>
#include <map>
#include <optional>
#include <utility>

#include "core/check.h"
#include "core/io/clock.h"
#include "core/io/socket_address.h"
#include "core/net/zmtp_tcp.h"
#include "core/tls/security.h"
#include "core/tls/tls_session.h"

namespace homeport::core {
namespace {

using Link = ZmtpDealers::Link;

constexpr size_t kReadBytes = 16 << 10;
constexpr size_t kEncryptedReadBytes = 128 << 10;
constexpr int kEventsPerLook = 64;
constexpr Duration kResolvedLookedAtEvery = std::chrono::milliseconds(10);

// One try to reach a peer, and all that is said if it succeeds.
struct Connection {
  Connection(int descriptor, Instant now, const ZmtpDealersOptions& options)
      : fd(descriptor),
        began(now),
        session(options.message_bytes_max, options.frames_max, /*reserves=*/true,
                ZmtpSession::Role::kDealer) {}
  ~Connection() { ::close(fd); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  const int fd;
  const Instant began;
  ZmtpSession session;
  std::unique_ptr<TlsSession> tls;  // Null in clear text.
  SendQueue queue;
  Instant heard_at;
  std::optional<Instant> pinged_at;
  bool has_received = false;  // Since the last Flush.
  bool is_connected = false;
  bool waits_for_room = true;  // the kernel takes no more, or nothing yet
  bool is_deaf = false;        // nothing can be sent any more; what came is still to be read
};

struct Peer {
  bool is_up() const { return connection.has_value() && connection->session.ready(); }
  // When Flush has something to do for it, beside writing.
  Instant due() const {
    if (!connection.has_value()) return next_try.value_or(Instant());
    if (is_up()) return Instant::max();
    return connection->began +
           (connection->is_connected ? ZmtpDealers::kGreetWithin : ZmtpDealers::kConnectWithin);
  }

  std::string endpoint;
  ExpectedPeer expected;
  HostAndPort where;
  std::future<Resolved> resolving;
  size_t attempts = 0;  // Successive attempts use the addresses of a name in turn.
  std::optional<Connection> connection;
  uint64_t connection_number = 0;
  std::optional<Instant> next_try = Instant();  // nullopt: it has just gone down
  Duration retry_after = ZmtpDealers::kRetryAfter;
};

// Sends a ping when one is due. Returns false if the peer has not responded to the last one.
bool KeepAlive(Instant now, Connection& connection) {
  if (std::exchange(connection.has_received, false)) {
    connection.heard_at = now;
    connection.pinged_at.reset();
  }
  if (connection.pinged_at) return now - *connection.pinged_at < ZmtpDealers::kPongWithin;
  if (now - connection.heard_at >= ZmtpDealers::kPingAfter) {
    connection.queue.Add(ZmtpSession::Ping());
    connection.pinged_at = now;
  }
  return true;
}

}  // namespace

struct ZmtpDealers::Impl {
  explicit Impl(ZmtpDealersOptions with)
      : options(std::move(with)),
        tls(options.tls ? *options.tls : ProcessSecurity().tls),
        events_of(OrDie(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")) {
    pollable.fd = events_of;
    if (tls != nullptr && !tls->connects_with_tls()) tls.reset();
    buffer.resize(tls != nullptr ? kEncryptedReadBytes : kReadBytes);
  }
  ~Impl() {
    for (auto& [link, peer] : peers) {
      if (peer.is_up())
        peer.connection->queue.WriteTo(peer.connection->fd, peer.connection->tls.get());
    }
    ::close(events_of);
  }

  void Try(Instant now, Link link, Peer& peer);
  void Open(Instant now, Link link, Peer& peer, const SocketAddress& address);
  void Close(Peer& peer) const;
  void Look();
  void Read(Link link, Peer& peer);
  bool Decrypt(Link link, Peer& peer, std::string_view bytes);
  bool Take(Link link, Connection& connection, std::string_view bytes);
  void Write(Link link, Connection& connection) const;
  bool Watch(int change, Link link, const Connection& connection) const;

  const ZmtpDealersOptions options;
  std::shared_ptr<Tls> tls;  // Null if connections are made in clear text.
  const int events_of;
  Pollable pollable;
  std::map<Link, Peer> peers;
  std::vector<char> buffer;
  std::vector<ZmtpSession::Message> messages;  // while one connection is read
  std::deque<std::pair<Link, Frames>> received;
  bool has_looked = false;  // in this round of Receive
  uint64_t malformed = 0;
  uint64_t connections = 0;
};

// ---- connecting

void ZmtpDealers::Impl::Try(Instant now, Link link, Peer& peer) {
  std::optional<Resolved> address;
  if (IsNumericHost(peer.where.host)) {
    address = Resolve(peer.where);
  } else if (!peer.resolving.valid()) {
    peer.resolving = ResolveInBackground(peer.where);
  } else if (peer.resolving.wait_for(Duration(0)) == std::future_status::ready) {
    address = peer.resolving.get();
  }
  if (!address.has_value()) {
    peer.next_try = now + kResolvedLookedAtEvery;
    return;
  }
  peer.next_try.reset();
  if (address->ok()) Open(now, link, peer, (**address)[peer.attempts++ % (**address).size()]);
}

void ZmtpDealers::Impl::Open(Instant now, Link link, Peer& peer, const SocketAddress& address) {
  const int fd = ::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return;  // perhaps one is left the next time
  Connection& connection = peer.connection.emplace(fd, now, options);
  peer.connection_number = ++connections;
  connection.session.Announce(options.identity);
  if (tls != nullptr) {
    std::string hello;
    connection.tls = TlsSession::Connect(tls, peer.endpoint, peer.expected, &hello);
    connection.queue.AddWire(hello);
  } else {
    connection.queue.Add(ZmtpSession::Greeting());
  }
  SetTcpOptions(fd);
  const int failed = ::connect(fd, address.raw(), address.size);
  if ((failed != 0 && errno != EINPROGRESS) || !Watch(EPOLL_CTL_ADD, link, connection)) Close(peer);
}

void ZmtpDealers::Impl::Close(Peer& peer) const {
  if (!peer.connection.has_value()) return;
  if (const TlsSession* session = peer.connection->tls.get()) {
    if (!session->failure().empty()) tls->NoteConnection(peer.endpoint, session->failure());
  }
  // Closing alone would not do while a child that was just forked has the descriptor, too.
  ::epoll_ctl(events_of, EPOLL_CTL_DEL, peer.connection->fd, nullptr);
  peer.connection.reset();
}

bool ZmtpDealers::Impl::Watch(int change, Link link, const Connection& connection) const {
  epoll_event event = {};
  event.events = EPOLLIN | (connection.waits_for_room ? uint32_t{EPOLLOUT} : 0);
  event.data.u64 = link;
  return ::epoll_ctl(events_of, change, connection.fd, &event) == 0;
}

// ---- what comes and goes

void ZmtpDealers::Impl::Look() {
  std::array<epoll_event, kEventsPerLook> events;
  const int count = ::epoll_wait(events_of, events.data(), kEventsPerLook, 0);
  if (count < 0 && errno == EINTR) return;
  for (const epoll_event& event : std::span(events).first(OrDie(count, "epoll_wait"))) {
    const Link link = event.data.u64;
    Peer& peer = peers.at(link);
    if ((event.events & (EPOLLERR | EPOLLHUP)) == 0) {
      peer.connection->is_connected = true;
      // A server that refuses our certificate must not be asked for a handshake every 20 ms.
      if (tls == nullptr || peer.is_up()) peer.retry_after = kRetryAfter;
    }
    if ((event.events & EPOLLOUT) != 0) Write(link, *peer.connection);
    if ((event.events & ~uint32_t{EPOLLOUT}) != 0) Read(link, peer);
  }
}

void ZmtpDealers::Impl::Read(Link link, Peer& peer) {
  Connection& connection = *peer.connection;
  for (size_t read = 0; read < options.turn_bytes;) {
    const std::span<char> room = connection.session.room();
    const std::span<char> into =
        tls == nullptr && room.size() > buffer.size() ? room : std::span<char>(buffer);
    const ssize_t got = ::recv(connection.fd, into.data(), into.size(), MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got <= 0 && tls != nullptr && connection.is_connected && !connection.tls->is_open()) {
      tls->NoteConnection(peer.endpoint, "the peer ended the handshake; it may have TLS off");
    }
    if (got <= 0) return Close(peer);
    const auto size = static_cast<size_t>(got);
    connection.has_received = true;
    const std::string_view bytes(into.data(), size);
    if (!(tls != nullptr ? Decrypt(link, peer, bytes) : Take(link, connection, bytes))) {
      return Close(peer);
    }
    if (size < into.size()) return;  // that was all
    read += size;
  }
}

// This and Take return false if the connection must be closed.
bool ZmtpDealers::Impl::Decrypt(Link link, Peer& peer, std::string_view bytes) {
  Connection& connection = *peer.connection;
  const bool was_up = peer.is_up();
  bool has_greeted = connection.tls->is_open();
  const auto greet = [&] {
    if (!std::exchange(has_greeted, true)) connection.queue.Add(ZmtpSession::Greeting());
  };
  const auto take = [&](std::string_view plain) {
    greet();
    return Take(link, connection, plain);
  };
  std::string wire;
  const bool is_good = connection.tls->Receive(bytes, take, &wire);
  connection.queue.AddWire(wire);
  if (!is_good) {
    connection.queue.WriteTo(connection.fd, connection.tls.get());  // An alert says why.
    return false;
  }
  if (connection.tls->is_open()) greet();
  if (!was_up && peer.is_up()) {
    peer.retry_after = kRetryAfter;
    tls->NoteConnection(peer.endpoint, "");
  }
  return true;
}

bool ZmtpDealers::Impl::Take(Link link, Connection& connection, std::string_view bytes) {
  std::string answer;
  const bool is_good = connection.session.Receive(bytes, &messages, &answer);
  for (ZmtpSession::Message& message : messages) received.emplace_back(link, std::move(message));
  messages.clear();
  if (!is_good) {
    ++malformed;
  } else if (connection.queue.bytes() < options.queued_bytes_max) {
    connection.queue.Add(answer);
  }
  return is_good;
}

void ZmtpDealers::Impl::Write(Link link, Connection& connection) const {
  if (!connection.queue.WriteTo(connection.fd, connection.tls.get())) {
    connection.is_deaf = true;
    ::shutdown(connection.fd, SHUT_RDWR);  // Read finds the end
    connection.queue = {};
  }
  const bool waits = connection.queue.bytes() > 0;
  if (std::exchange(connection.waits_for_room, waits) == waits) return;
  CHECK(Watch(EPOLL_CTL_MOD, link, connection), "it is watched already", errno);
}

// ---- the sockets

ZmtpDealers::ZmtpDealers(ZmtpDealersOptions options)
    : impl_(std::make_unique<Impl>(std::move(options))) {}
ZmtpDealers::~ZmtpDealers() = default;

Status ZmtpDealers::Connect(Link link, const std::string& endpoint) {
  return Connect(link, endpoint, {});
}

Status ZmtpDealers::Connect(Link link, const std::string& endpoint, const ExpectedPeer& expected) {
  const auto known = impl_->peers.find(link);
  if (known != impl_->peers.end() && known->second.endpoint == endpoint) return {};
  Disconnect(link);
  std::optional<HostAndPort> where = SplitEndpoint(endpoint);
  if (!where.has_value() || where->port == 0 || where->host == "*") {
    return Status::BadRequest(
        fmt::format("cannot connect to \"{}\": expected tcp://HOST:PORT", endpoint));
  }
  Peer& peer = impl_->peers[link];
  peer.endpoint = endpoint;
  peer.expected = expected;
  peer.where = std::move(*where);
  return {};
}

void ZmtpDealers::RetryNow(Link link) {
  const auto known = impl_->peers.find(link);
  if (known == impl_->peers.end() || known->second.is_up()) return;
  Peer& peer = known->second;
  if (impl_->tls != nullptr && peer.connection && peer.connection->is_connected) return;
  impl_->Close(peer);
  peer.next_try = Instant();
  peer.retry_after = kRetryAfter;
}

void ZmtpDealers::Disconnect(Link link) {
  const auto known = impl_->peers.find(link);
  if (known == impl_->peers.end()) return;
  impl_->Close(known->second);
  impl_->peers.erase(known);
  std::erase_if(impl_->received, [&](const auto& one) { return one.first == link; });
}

std::vector<Link> ZmtpDealers::links() const {
  std::vector<Link> links;
  for (const auto& [link, peer] : impl_->peers) links.push_back(link);
  return links;
}

uint64_t ZmtpDealers::ConnectionOf(Link link) const {
  const auto known = impl_->peers.find(link);
  return known != impl_->peers.end() && known->second.is_up() ? known->second.connection_number : 0;
}

void ZmtpDealers::AwaitUp(Duration wait_max) {
  Poller poller;
  poller.AddFd(impl_->events_of);
  Instant now = SteadyNow();
  for (const Instant end = now + wait_max; now < end; now = SteadyNow()) {
    impl_->Look();
    impl_->received.clear();
    Flush(now);
    if (NextDeadline() == Instant::max()) return;
    const Duration wait = std::min(end, NextDeadline()) - now;
    poller.Wait(std::chrono::ceil<std::chrono::microseconds>(wait).count());
  }
}

bool ZmtpDealers::Receive(Link* link, Frames* frames) {
  Impl& self = *impl_;
  // Once in a round: what was not read to its end makes the descriptor readable again.
  if (self.received.empty() && self.pollable.worth_asking() && !self.has_looked) self.Look();
  self.has_looked = self.pollable.may_have = !self.received.empty();
  if (self.received.empty()) return false;
  std::tie(*link, *frames) = std::move(self.received.front());
  self.received.pop_front();
  return true;
}

bool ZmtpDealers::Send(Link link, Frames frames) {
  CHECK(!frames.empty() && frames.size() <= kFramesMax, "the receiver would drop it",
        frames.size());
  if (!HasRoom(link)) return false;
  impl_->peers.at(link).connection->queue.AddMessage(std::move(frames));
  return true;
}

bool ZmtpDealers::HasRoom(Link link) const {
  const auto known = impl_->peers.find(link);
  if (known == impl_->peers.end() || !known->second.is_up()) return false;
  const Connection& connection = *known->second.connection;
  return !connection.is_deaf && connection.queue.bytes() < impl_->options.queued_bytes_max;
}

void ZmtpDealers::Flush(Instant now) {
  for (auto& [link, peer] : impl_->peers) {
    if (peer.is_up() && !KeepAlive(now, *peer.connection)) impl_->Close(peer);
    if (peer.is_up() && impl_->tls != nullptr && !peer.connection->tls->IsStillTrusted()) {
      impl_->Close(peer);
    }
    if (peer.due() <= now) {
      impl_->Close(peer);
      if (peer.next_try.has_value()) impl_->Try(now, link, peer);
    }
    if (peer.connection.has_value()) {
      if (!peer.connection->waits_for_room) impl_->Write(link, *peer.connection);
    } else if (!peer.next_try.has_value()) {
      peer.next_try = now + peer.retry_after;
      peer.retry_after = std::min(2 * peer.retry_after, kRetryAfterMax);
    }
  }
}

Instant ZmtpDealers::NextDeadline() const {
  Instant first = Instant::max();
  for (const auto& [link, peer] : impl_->peers) first = std::min(first, peer.due());
  return first;
}

uint64_t ZmtpDealers::malformed() const {
  return impl_->malformed;
}

Pollable* ZmtpDealers::pollable() {
  return &impl_->pollable;
}

}  // namespace homeport::core
