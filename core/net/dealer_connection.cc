#include "core/net/dealer_connection.h"

#include <fmt/format.h>
#include <zmq.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "core/io/clock.h"

namespace homeport::core {
namespace {

// This doubles with each try, because a try also cancels an attempt that waits for a name server.
constexpr Duration kReconnectAfterRefusing = std::chrono::seconds(5);
constexpr int kDoublingsOfWaitMax = 4;
constexpr Duration kResolveAgainAfter = std::chrono::seconds(2);

}  // namespace

DealerConnection::DealerConnection(Context& shared, std::string endpoint)
    : shared_(shared), endpoint_(std::move(endpoint)), where_(SplitEndpoint(endpoint_)) {
  if (where_ && !IsNumericHost(where_->host)) own_ = std::make_unique<Context>();
}

DealerConnection::~DealerConnection() {
  if (own_) std::thread([context = std::move(own_)]() mutable { context.reset(); }).detach();
}

Status DealerConnection::Begin(void* socket) {
  socket_ = socket;
  if (where_ && where_->host.find(':') != std::string::npos) UseFamily(AF_INET6);
  if (zmq_connect(socket_, endpoint_.c_str()) != 0) {
    return Status::BadRequest(fmt::format("cannot connect to \"{}\": {}; expected tcp://HOST:PORT",
                                          endpoint_, zmq_strerror(zmq_errno())));
  }
  BeforeSend();
  return {};
}

// While the peer is silent, finds out whether its name has only IPv6 addresses.
void DealerConnection::BeforeSend() {
  if (!own_ || !where_) return;
  if (!resolving_.valid()) {
    const Instant now = SteadyNow();
    if (now < resolve_at_) return;
    resolve_at_ = now + kResolveAgainAfter;
    if (!std::exchange(has_received_, false)) resolving_ = ResolveInBackground(*where_);
    return;
  }
  if (resolving_.wait_for(Duration(0)) != std::future_status::ready) return;
  const Resolved addresses = resolving_.get();
  if (!addresses.ok() || addresses->front().family() == family_ || has_received_) return;
  UseFamily(addresses->front().family());
  Reconnect();
}

// A socket that has given up its connection refuses every message.
void DealerConnection::AfterSend(bool was_taken) {
  if (was_taken) {
    refusing_since_.reset();
    reconnects_ = 0;
    return;
  }
  const Instant now = SteadyNow();
  if (!refusing_since_) refusing_since_ = now;
  if (now - *refusing_since_ < kReconnectAfterRefusing * (1 << reconnects_)) return;
  reconnects_ = std::min(reconnects_ + 1, kDoublingsOfWaitMax);
  refusing_since_ = now;
  Reconnect();
}

void DealerConnection::UseFamily(int family) {
  family_ = family;
  const int is_ipv6 = family == AF_INET6 ? 1 : 0;
  zmq_setsockopt(socket_, ZMQ_IPV6, &is_ipv6, sizeof is_ipv6);
}

void DealerConnection::Reconnect() {
  zmq_disconnect(socket_, endpoint_.c_str());
  zmq_connect(socket_, endpoint_.c_str());  // It accepted this endpoint in Begin.
}

}  // namespace homeport::core
