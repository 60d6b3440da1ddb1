// Tells systemd when the process is ready, by the protocol of sd_notify(3).
#pragma once

#include <atomic>
#include <thread>

namespace homeport::cli {

// Does nothing unless NOTIFY_SOCKET is set. It sends READY=1 when /readyz is first ok, or when the
// process is out of service by an operator's choice, and STATUS= whenever /readyz changes.
class ServiceNotifier {
 public:
  ServiceNotifier();
  ~ServiceNotifier();  // Sends STOPPING=1.
  ServiceNotifier(const ServiceNotifier&) = delete;
  ServiceNotifier& operator=(const ServiceNotifier&) = delete;

 private:
  std::atomic<bool> is_done_{false};
  std::thread thread_;
};

}  // namespace homeport::cli
