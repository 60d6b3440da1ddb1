#include "cli/daemon_notify.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <utility>

#include "core/input.h"
#include "core/os/http.h"
#include "daemon/node/node_host.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::milliseconds kCheckReadyEvery{100};

bool Notify(const std::string& socket, const std::string& message) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (socket.size() >= sizeof address.sun_path) return false;
  socket.copy(address.sun_path, socket.size());
  if (socket.front() == '@') address.sun_path[0] = '\0';  // The abstract namespace.
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket.size());
  const bool is_sent = ::sendto(fd, message.data(), message.size(), MSG_DONTWAIT,
                                reinterpret_cast<const sockaddr*>(&address), size) >= 0;
  ::close(fd);
  return is_sent;
}

}  // namespace

ServiceNotifier::ServiceNotifier() {
  const char* named = std::getenv("NOTIFY_SOCKET");
  if (named == nullptr || *named == '\0') return;
  thread_ = std::thread([this, socket = std::string(named)] {
    for (std::string sent; !is_done_; std::this_thread::sleep_for(kCheckReadyEvery)) {
      const core::Health ready = core::ProcessReadiness();
      std::string message = "STATUS=" + (ready.ok ? "ready" : core::EscapeControls(ready.text));
      if (ready.ok || ready.text.starts_with(router::kOutOfService)) message += "\nREADY=1";
      if (message != sent && Notify(socket, message)) sent = std::move(message);
    }
    Notify(socket, "STOPPING=1");
  });
}

ServiceNotifier::~ServiceNotifier() {
  is_done_ = true;
  if (thread_.joinable()) thread_.join();
}

}  // namespace homeport::cli
