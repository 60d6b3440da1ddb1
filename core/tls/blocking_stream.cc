#include "core/tls/blocking_stream.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

#include "core/io/clock.h"

namespace homeport::core {

bool BlockingStream::Await(short events) const {
  for (Instant now = SteadyNow(); now < deadline_; now = SteadyNow()) {
    pollfd awaited = {fd_, events, 0};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline_ - now);
    if (::poll(&awaited, 1, static_cast<int>(left.count())) > 0) return true;
  }
  return false;
}

std::optional<char> BlockingStream::Peek() const {
  char byte = 0;
  if (!Await(POLLIN) || ::recv(fd_, &byte, 1, MSG_PEEK | MSG_DONTWAIT) != 1) return std::nullopt;
  return byte;
}

bool BlockingStream::Handshake(std::unique_ptr<TlsSession> session, std::string_view first_bytes) {
  session_ = std::move(session);
  if (!WriteRaw(first_bytes)) return false;
  while (!session_->is_open() && Fill()) {
  }
  return session_->is_open() && session_->failure().empty();
}

bool BlockingStream::Fill() {
  if (is_over_ || !Await(POLLIN)) return false;
  std::array<char, 16 << 10> buffer{};
  const ssize_t got = ::recv(fd_, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return true;
  is_over_ = got <= 0;
  if (is_over_) return false;
  const std::string_view bytes(buffer.data(), static_cast<size_t>(got));
  const auto keep = [this](std::string_view plain) {
    unread_.append(plain);
    return true;
  };
  if (session_ == nullptr) return keep(bytes);
  std::string wire;
  is_over_ = !session_->Receive(bytes, keep, &wire);
  return WriteRaw(wire) && !is_over_;
}

std::string BlockingStream::Read(size_t size) {
  while (unread_.empty() && Fill()) {
  }
  std::string bytes = unread_.substr(0, size);
  unread_.erase(0, bytes.size());
  return bytes;
}

bool BlockingStream::Write(std::string_view bytes) {
  if (session_ == nullptr) return WriteRaw(bytes);
  std::string wire;
  return session_->Send(bytes, &wire) && WriteRaw(wire);
}

void BlockingStream::Close() {
  std::string wire;
  if (session_ != nullptr) session_->Close(&wire);
  WriteRaw(wire);
}

bool BlockingStream::WriteRaw(std::string_view bytes) const {
  while (!bytes.empty()) {
    if (!Await(POLLOUT)) return false;
    const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) return false;
    if (sent > 0) bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return true;
}

}  // namespace homeport::core
