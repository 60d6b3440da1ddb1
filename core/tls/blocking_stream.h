// BlockingStream reads and writes one connected socket, with or without TLS, until a deadline. It
// serves the short exchanges with a process's monitoring port. Not thread safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/time.h"
#include "core/tls/tls_session.h"

namespace homeport::core {

class BlockingStream {
 public:
  // It does not own `fd`.
  BlockingStream(int fd, Instant deadline) : fd_(fd), deadline_(deadline) {}

  void set_deadline(Instant deadline) { deadline_ = deadline; }

  // Returns the next byte without consuming it, or nullopt if none comes in time.
  std::optional<char> Peek() const;
  // Sends `first_bytes` and completes the handshake. Afterwards all bytes go through `session`.
  bool Handshake(std::unique_ptr<TlsSession> session, std::string_view first_bytes = {});

  // Returns up to `size` bytes. Returns none at the end of the stream and after a failure.
  std::string Read(size_t size);
  bool Write(std::string_view bytes);
  void Close();

  // It is null in clear text.
  const TlsSession* session() const { return session_.get(); }

 private:
  bool Await(short events) const;
  bool Fill();
  bool WriteRaw(std::string_view bytes) const;

  const int fd_;
  Instant deadline_;
  std::unique_ptr<TlsSession> session_;
  std::string unread_;
  bool is_over_ = false;
};

}  // namespace homeport::core
