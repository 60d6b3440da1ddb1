// WebConnection is a load generator's connection to an HTTP frontend. It uses the process's TLS, if
// there is any, and becomes a WebSocket after a response with status 101. Not thread safe.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/status.h"
#include "core/tls/tls_session.h"

namespace homeport::bench {

class WebConnection {
 public:
  using OnBody = std::function<void(std::string_view)>;

  WebConnection() = default;
  ~WebConnection();
  WebConnection(const WebConnection&) = delete;
  WebConnection& operator=(const WebConnection&) = delete;

  // Connects to HOST:PORT, and sends `request` as soon as that is possible.
  core::Status Open(const std::string& address, std::string request);
  // Sends an HTTP request or a WebSocket message. Receive reports any failure.
  void Send(std::string_view text);
  // Call it when fd() is readable. Reports the body of each response and each WebSocket message.
  core::Status Receive(const OnBody& on_body);
  int fd() const { return fd_; }

 private:
  void Write(std::string_view bytes);
  void WriteRaw(std::string_view bytes) const;
  // Both return the number of bytes that they have used, which is 0 if more are needed.
  size_t TakeResponse(std::string_view bytes, const OnBody& on_body);
  size_t TakeFrame(std::string_view bytes, const OnBody& on_body);

  int fd_ = -1;
  bool is_websocket_ = false;
  std::unique_ptr<core::TlsSession> tls_;
  std::string first_request_;  // It waits for the TLS handshake.
  std::string input_;
};

}  // namespace homeport::bench
