#include "router/front/front_socket.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>

#include "core/config/addresses.h"

namespace homeport::router {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr size_t kIdleReadBytes = 512;
constexpr size_t kBusyReadBytes = 16 << 10;
// A client can make TLS produce output by asking for new keys.
constexpr size_t kUnsentTlsBytesMax = 64 << 10;

}  // namespace

FrontSocket::FrontSocket(asio::ip::tcp::socket socket, const core::Security* security,
                         HandshakeQueue* handshakes)
    : tcp_(std::move(socket)),
      security_(security),
      handshakes_(handshakes),
      secure_(security->tls != nullptr ? std::make_shared<Secure>() : nullptr) {}

FrontSocket::~FrontSocket() {
  if (secure_ != nullptr) secure_->is_gone = true;
}

core::Caller FrontSocket::caller() const {
  error_code failed;
  const asio::ip::tcp::endpoint from = tcp_.socket().remote_endpoint(failed);
  return {failed ? "" : core::JoinHostPort({from.address().to_string(), from.port()}),
          std::nullopt};
}

void FrontSocket::Take(std::string_view bytes) {
  Secure& secure = *secure_;
  const char* const what = "connect to the HTTP API";
  if (secure.tls == nullptr && bytes.front() != core::kTlsFirstByte) {
    secure.is_over = security_->requires_tls();
    secure.is_clear_text = !secure.is_over;
    if (secure.is_clear_text) secure.plain.append(bytes);
    if (secure.is_over) {
      security_->Refuse(core::Refusal::kClearText, caller(), what, "TLS is required");
    }
    return;
  }
  if (secure.tls == nullptr) {
    secure.tls = core::TlsSession::Accept(
        security_->public_tls != nullptr ? security_->public_tls : security_->tls,
        core::ClientCertificate::kNotAsked);
  }
  const auto keep = [&](std::string_view plain) {
    secure.plain.append(plain);
    return true;
  };
  secure.is_over = !secure.tls->Receive(bytes, keep, &secure.unsent) ||
                   secure.unsent.size() > kUnsentTlsBytesMax;
  if (secure.tls->is_open() || !secure.is_over) return;
  SendUnsentNow();  // An alert says why.
  security_->Refuse(secure.tls->refusal(), caller(), what, secure.tls->failure());
}

size_t FrontSocket::TakePlain(asio::mutable_buffer into) {
  Secure& secure = *secure_;
  const size_t size =
      secure.plain.copy(static_cast<char*>(into.data()), into.size(), secure.plain_taken);
  secure.plain_taken += size;
  if (secure.plain_taken < secure.plain.size()) return size;
  std::string().swap(secure.plain);
  secure.plain_taken = 0;
  if (secure.is_clear_text) secure_.reset();
  return size;
}

void FrontSocket::ReadSecure(asio::mutable_buffer into, Done done) {
  if (into.size() > 0 && secure_->plain.empty() && !secure_->is_over) {
    return ReadMore(into, std::move(done));
  }
  // A handler must not run inside the call that starts its operation.
  const bool is_at_end = into.size() > 0 && secure_->plain.empty();
  const size_t size = TakePlain(into);
  asio::post(get_executor(), [done = std::move(done), is_at_end, size] {
    done(is_at_end ? error_code(asio::error::eof) : error_code(), size);
  });
}

void FrontSocket::ReadMore(asio::mutable_buffer into, Done done) {
  std::string& incoming = secure_->incoming;
  const size_t size = secure_->was_read_full ? kBusyReadBytes : kIdleReadBytes;
  if (incoming.size() != size) std::string(size, '\0').swap(incoming);
  tcp_.async_read_some(asio::buffer(incoming),
                       [this, into, done = std::move(done)](error_code failed, size_t got) mutable {
                         if (failed) return done(failed, 0);
                         secure_->was_read_full = got == secure_->incoming.size();
                         auto step = [this, into, got, done = std::move(done)]() mutable {
                           Take({secure_->incoming.data(), got});
                           Deliver(into, std::move(done));
                         };
                         if (is_encrypted() && secure_->tls->is_open()) return step();
                         handshakes_->Add(std::move(step));
                       });
}

void FrontSocket::Deliver(asio::mutable_buffer into, Done done) {
  Secure& secure = *secure_;
  if (!secure.plain.empty()) return done({}, TakePlain(into));
  if (secure.is_over) return done(asio::error::eof, 0);
  if (secure.tls->is_open() || secure.unsent.empty()) return ReadMore(into, std::move(done));
  // Nobody else writes during the handshake.
  secure.sending = std::exchange(secure.unsent, {});
  asio::async_write(tcp_, asio::buffer(secure.sending),
                    [this, into, done = std::move(done)](error_code failed, size_t) mutable {
                      std::string().swap(secure_->sending);
                      if (failed) return done(failed, 0);
                      ReadMore(into, std::move(done));
                    });
}

void FrontSocket::WriteSecure(std::string_view plain, Done done) {
  Secure& secure = *secure_;
  if (!secure.tls->is_open() || !secure.tls->Send(plain, &secure.unsent)) {
    return asio::post(get_executor(),
                      [done = std::move(done)] { done(asio::error::connection_aborted, 0); });
  }
  secure.sending = std::exchange(secure.unsent, {});
  WriteRest(0, plain.size(), std::move(done));
}

// Nothing keeps a WebSocket alive during an idle ping, so this write can outlive the socket.
void FrontSocket::WriteRest(size_t sent, size_t plain_size, Done done) {
  tcp_.async_write_some(asio::buffer(secure_->sending) + sent,
                        [this, secure = secure_, sent, plain_size, done = std::move(done)](
                            error_code failed, size_t size) mutable {
                          if (secure->is_gone) return done(asio::error::operation_aborted, 0);
                          if (!failed && sent + size < secure->sending.size()) {
                            return WriteRest(sent + size, plain_size, std::move(done));
                          }
                          std::string().swap(secure->sending);
                          done(failed, failed ? 0 : plain_size);
                        });
}

size_t FrontSocket::ReadNow(asio::mutable_buffer into, error_code& failed) {
  tcp_.socket().non_blocking(true, failed);
  if (failed) return 0;
  if (secure_ == nullptr) return tcp_.socket().read_some(into, failed);
  if (secure_->plain.empty() && !secure_->is_over) {
    std::array<char, kIdleReadBytes> bytes{};
    const size_t got = tcp_.socket().read_some(asio::buffer(bytes), failed);
    if (failed) return 0;
    Take({bytes.data(), got});
  }
  if (!secure_->plain.empty()) return TakePlain(into);
  failed = secure_->is_over ? error_code(asio::error::eof) : error_code(asio::error::would_block);
  return 0;
}

size_t FrontSocket::WriteNow(std::string_view bytes) {
  if (is_encrypted()) return 0;
  return std::max<ssize_t>(0, ::send(tcp_.socket().native_handle(), bytes.data(), bytes.size(),
                                     MSG_DONTWAIT | MSG_NOSIGNAL));
}

void FrontSocket::SayClose() {
  if (!is_encrypted() || !secure_->sending.empty()) return;
  secure_->tls->Close(&secure_->unsent);
  SendUnsentNow();
}

void FrontSocket::SendUnsentNow() {
  const std::string bytes = std::exchange(secure_->unsent, {});
  ::send(tcp_.socket().native_handle(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

}  // namespace homeport::router
