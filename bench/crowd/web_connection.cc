#include "bench/crowd/web_connection.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <charconv>
#include <cstring>
#include <utility>

#include "core/io/socket_address.h"
#include "core/tls/security.h"

namespace homeport::bench {
namespace {

// The first byte of a whole frame (RFC 6455).
constexpr char kTextFrame = '\x81';
constexpr char kPingFrame = '\x89';
constexpr char kPongFrame = '\x8a';

// The mask is zero, which leaves the payload as it is.
std::string FrameOf(char kind, std::string_view payload) {
  const size_t size = payload.size();
  const int size_bytes = size < 126 ? 0 : size < 65536 ? 2 : 8;
  std::string frame = {kind, static_cast<char>(0x80 | (size_bytes == 0   ? size
                                                       : size_bytes == 2 ? 126
                                                                         : 127))};
  for (int i = size_bytes - 1; i >= 0; --i) frame += static_cast<char>(size >> 8 * i);
  frame.append(4, '\0').append(payload);
  return frame;
}

}  // namespace

WebConnection::~WebConnection() {
  if (fd_ >= 0) ::close(fd_);
}

core::Status WebConnection::Open(const std::string& address, std::string request) {
  const auto where = core::SplitHostPort(address);
  if (!where) return core::Status::BadRequest("the region has no `api` address");
  ASSIGN_OR_RETURN(auto found, core::Resolve(*where));
  fd_ = ::socket(found.front().family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  const timeval patience{30, 0};
  const linger resets{1,
                      0};  // Thousands of closed connections must not use up the next run's ports.
  if (fd_ < 0 || ::setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
      ::setsockopt(fd_, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) != 0 ||
      ::setsockopt(fd_, SOL_SOCKET, SO_LINGER, &resets, sizeof resets) != 0 ||
      ::connect(fd_, found.front().raw(), found.front().size) != 0) {
    return core::Status::Io(fmt::format("cannot connect to {}: {}", address, std::strerror(errno)));
  }
  if (const auto tls = core::ProcessSecurity().tls; tls != nullptr && tls->connects_with_tls()) {
    first_request_ = std::exchange(request, {});
    tls_ = core::TlsSession::Connect(tls, address, {}, &request);
  }
  WriteRaw(request);
  return {};
}

void WebConnection::Send(std::string_view text) {
  is_websocket_ ? Write(FrameOf(kTextFrame, text)) : Write(text);
}

void WebConnection::Write(std::string_view bytes) {
  if (tls_ == nullptr) return WriteRaw(bytes);
  std::string wire;
  if (tls_->Send(bytes, &wire)) WriteRaw(wire);
}

void WebConnection::WriteRaw(std::string_view bytes) const {
  if (!bytes.empty() &&
      ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) != std::ssize(bytes)) {
    ::shutdown(fd_, SHUT_RDWR);
  }
}

core::Status WebConnection::Receive(const OnBody& on_body) {
  char buffer[64 << 10];
  const ssize_t size = ::recv(fd_, buffer, sizeof buffer, MSG_DONTWAIT);
  if (size < 0 && errno == EAGAIN) return {};
  if (size <= 0) {
    return core::Status::Unavailable(
        "the frontend has closed a connection; is `api_rate` 0, and may it open enough files?");
  }
  const std::string_view bytes(buffer, size);
  if (tls_ == nullptr) {
    input_ += bytes;
  } else {
    std::string wire;
    const auto keep = [this](std::string_view plain) {
      input_ += plain;
      return true;
    };
    if (!tls_->Receive(bytes, keep, &wire))
      return core::Status::Unavailable("a TLS connection has ended: " + tls_->failure());
    WriteRaw(wire);
    if (tls_->is_open() && !first_request_.empty()) Write(std::exchange(first_request_, {}));
  }
  while (const size_t used =
             is_websocket_ ? TakeFrame(input_, on_body) : TakeResponse(input_, on_body)) {
    input_.erase(0, used);
  }
  return {};
}

size_t WebConnection::TakeResponse(std::string_view bytes, const OnBody& on_body) {
  constexpr std::string_view kLength = "Content-Length: ";
  const size_t end = bytes.find("\r\n\r\n");
  if (end == std::string_view::npos) return 0;
  size_t size = 0;
  if (const size_t at = bytes.find(kLength); at < end)
    std::from_chars(&bytes[at + kLength.size()], &bytes[end], size);
  if (bytes.size() - end - 4 < size) return 0;
  is_websocket_ = bytes.starts_with("HTTP/1.1 101");
  on_body(bytes.substr(end + 4, size));
  return end + 4 + size;
}

size_t WebConnection::TakeFrame(std::string_view bytes, const OnBody& on_body) {
  if (bytes.size() < 2) return 0;
  size_t size = static_cast<uint8_t>(bytes[1]);
  const size_t head = size < 126 ? 2 : size == 126 ? 4 : 10;
  if (bytes.size() < head) return 0;
  if (head > 2) size = 0;
  for (size_t i = 2; i < head; ++i) size = size << 8 | static_cast<uint8_t>(bytes[i]);
  if (bytes.size() - head < size) return 0;
  if (bytes[0] == kPingFrame) Write(FrameOf(kPongFrame, bytes.substr(head, size)));
  if (bytes[0] == kTextFrame) on_body(bytes.substr(head, size));
  return head + size;
}

}  // namespace homeport::bench
