#include "cli/local/port_reservation.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

namespace homeport::cli {
namespace {

// A socket that is meant for one loopback port. If it could not be opened, every call fails.
class PortSocket {
 public:
  explicit PortSocket(size_t port) {
    address_.sin_family = AF_INET;
    address_.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address_.sin_port = htons(static_cast<uint16_t>(port));
  }
  ~PortSocket() {
    if (fd_ >= 0) ::close(fd_);
  }
  PortSocket(const PortSocket&) = delete;
  PortSocket& operator=(const PortSocket&) = delete;

  // Does not set SO_REUSEADDR, and therefore fails on a reserved port.
  bool Bind() const { return ::bind(fd_, address(), sizeof address_) == 0; }

  // A server can only bind past a closed connection if that had SO_REUSEADDR too.
  bool Listen() const {
    const int on = 1;
    return ::setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
           ::listen(fd_, 1) == 0;
  }

  bool Connect() const {
    return ::connect(fd_, address(), sizeof address_) == 0 || errno == EINPROGRESS;
  }

  // The side that closes a connection first is the one that stays in TIME_WAIT.
  bool AcceptAndClose() const {
    constexpr int kWaitMs = 10;
    pollfd waiting{fd_, POLLIN, 0};
    if (::poll(&waiting, 1, kWaitMs) != 1) return false;
    const int accepted = ::accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC);
    return accepted >= 0 && ::close(accepted) == 0;
  }

 private:
  const sockaddr* address() const { return reinterpret_cast<const sockaddr*>(&address_); }

  const int fd_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  sockaddr_in address_{};
};

}  // namespace

bool ReservePorts(uint16_t first, size_t count) {
  // Checks all ports first, so that a range that is partly taken is not partly reserved.
  for (size_t port = first; port < first + count; ++port) {
    if (!PortSocket(port).Bind()) return false;
  }
  for (size_t port = first; port < first + count; ++port) {
    const PortSocket server(port);
    const PortSocket client(port);
    if (!server.Bind() || !server.Listen() || !client.Connect() || !server.AcceptAndClose()) {
      return false;
    }
  }
  return true;
}

}  // namespace homeport::cli
