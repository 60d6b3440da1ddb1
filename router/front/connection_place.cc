#include "router/front/connection_place.h"

#include <sys/socket.h>
#include <sys/stat.h>

#include <utility>

#include "core/io/clock.h"
#include "core/io/socket_address.h"
#include "router/api/stream_session.h"

namespace homeport::router {
namespace {

// One address may have this many connections for each request per second of api_rate.
constexpr size_t kConnectionsPerRate = 100;

// A socket that has timed out is closed a moment before its place is given up, and its descriptor
// may then be another one's. The inode tells.
uint64_t InodeOf(int descriptor) {
  struct stat info = {};
  return ::fstat(descriptor, &info) == 0 ? info.st_ino : 0;
}

}  // namespace

bool ConnectionPlace::IsLeft(const FrontHub& hub, uint64_t address) {
  const auto open = static_cast<size_t>(hub.meters.connections.Value());
  const std::lock_guard lock(hub.limits->mutex);
  const auto own = hub.connections_of.find(address);
  const size_t own_max = kConnectionsPerRate * hub.options.config.api_rate;
  return open < hub.options.connections_max &&
         (own_max == 0 || own == hub.connections_of.end() || own->second < own_max);
}

bool ConnectionPlace::MakeRoomForStranger(FrontHub* hub) {
  if (!hub->strangers.full()) return true;
  const auto oldest =
      hub->strangers.OldestOver(core::StrangerList::kEvictedAfter, core::SteadyNow());
  if (!oldest) return false;
  const auto [socket, inode] = hub->stranger_sockets.extract(*oldest).mapped();
  hub->strangers.Remove(*oldest);
  // Its read fails, which ends it in the usual way.
  if (InodeOf(socket) == inode) ::shutdown(socket, SHUT_RDWR);
  hub->security.Refuse(core::Refusal::kLimit, {}, "connect to the HTTP API",
                       "too many connections are not authenticated");
  return true;
}

ConnectionPlace::ConnectionPlace(FrontHub* hub, uint64_t address, int socket)
    : hub_(hub), address_(address), accepted_at_(core::SteadyNow()) {
  hub_->meters.connections.Increment();
  {
    const std::lock_guard lock(hub_->limits->mutex);
    ++hub_->connections_of[address_];
  }
  if (!hub_->security.is_on()) return;
  core::SocketAddress peer;
  if (::getpeername(socket, peer.raw(), &peer.size) == 0) {
    client_ = core::JoinHostPort(peer.Numeric());
  }
  stranger_ = ++hub_->last_stranger;
  hub_->strangers.Add(stranger_, accepted_at_);
  hub_->stranger_sockets[stranger_] = {socket, InodeOf(socket)};
}

ConnectionPlace::~ConnectionPlace() {
  Vouch();
  hub_->meters.connections.Decrement();
  const std::lock_guard lock(hub_->limits->mutex);
  if (--hub_->connections_of[address_] == 0) hub_->connections_of.erase(address_);
}

bool ConnectionPlace::IsOverdue() const {
  return is_stranger() && core::SteadyNow() - accepted_at_ > kAuthenticateWithin;
}

void ConnectionPlace::Vouch() {
  if (!is_stranger()) return;
  hub_->strangers.Remove(stranger_);
  hub_->stranger_sockets.erase(std::exchange(stranger_, 0));
}

}  // namespace homeport::router
