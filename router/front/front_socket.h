// FrontSocket is a client's connection to the HTTP frontend, as a stream that Beast can use. It
// tells by the first byte whether the client speaks TLS, and the handshake happens within the first
// read.
//
// Asio's own TLS stream keeps about 70 KiB of buffers for every connection. This one keeps a small
// buffer while it waits. As with any Asio stream, one read and one write may be in flight at once,
// and the socket may be moved only while there is neither.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/compose.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/buffers_range.hpp>
#include <boost/beast/core/role.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/websocket/teardown.hpp>
#include <memory>
#include <string>
#include <utility>

#include "core/tls/security.h"
#include "core/tls/tls_session.h"
#include "router/front/handshake_queue.h"

namespace homeport::router {

class FrontSocket {
 public:
  using executor_type = boost::beast::tcp_stream::executor_type;
  using error_code = boost::system::error_code;

  // `security` and `handshakes` must outlive it.
  FrontSocket(boost::asio::ip::tcp::socket socket, const core::Security* security,
              HandshakeQueue* handshakes);

  FrontSocket(FrontSocket&&) = default;
  ~FrontSocket();

  executor_type get_executor() { return tcp_.get_executor(); }
  boost::beast::tcp_stream& next_layer() { return tcp_; }
  core::Caller caller() const;

  template <class Buffers, class Handler>
  auto async_read_some(const Buffers& buffers, Handler&& handler) {
    return boost::asio::async_initiate<Handler, void(error_code, size_t)>(
        [this](auto done, boost::asio::mutable_buffer into) {
          if (secure_ == nullptr) return tcp_.async_read_some(into, std::move(done));
          ReadSecure(into, Erased(std::move(done)));
        },
        handler, FirstOf(buffers));
  }

  template <class Buffers, class Handler>
  auto async_write_some(const Buffers& buffers, Handler&& handler) {
    return boost::asio::async_initiate<Handler, void(error_code, size_t)>(
        [this](auto done, const Buffers& from) {
          if (!is_encrypted()) return tcp_.async_write_some(from, std::move(done));
          std::string plain(std::min(boost::asio::buffer_size(from), kWriteBytesMax), '\0');
          boost::asio::buffer_copy(boost::asio::buffer(plain), from);
          WriteSecure(plain, Erased(std::move(done)));
        },
        handler, buffers);
  }

  // Reads what has arrived, without waiting. It fails with would_block if that is nothing.
  size_t ReadNow(boost::asio::mutable_buffer into, error_code& failed);
  // Sends what the kernel takes at once, and returns how much that was. With TLS it sends nothing.
  size_t WriteNow(std::string_view bytes);
  // With TLS, tells the client that nothing more will come, if that can be sent at once.
  void SayClose();

 private:
  static constexpr size_t kWriteBytesMax = 64 << 10;
  using Done = std::function<void(error_code, size_t)>;

  struct Secure {
    std::unique_ptr<core::TlsSession> tls;  // Null before the first byte, and for clear text.
    std::string incoming;                   // The target of the read in progress.
    std::string plain;                      // Received, and not yet given to the reader.
    size_t plain_taken = 0;
    std::string unsent;   // Produced by TLS while reading. It goes out before the next write.
    std::string sending;  // The source of the write in progress.
    bool was_read_full = false;
    bool is_over = false;
    bool is_clear_text = false;
    bool is_gone = false;  // The socket has been destroyed.
  };

  template <class Buffers>
  static boost::asio::mutable_buffer FirstOf(const Buffers& buffers) {
    for (const boost::asio::mutable_buffer one : boost::beast::buffers_range_ref(buffers)) {
      if (one.size() > 0) return one;
    }
    return {};
  }
  // Beast's handlers cannot be copied. They all run on the connection's thread, so their
  // associated executor does not matter.
  template <class Handler>
  static Done Erased(Handler handler) {
    return [shared = std::make_shared<Handler>(std::move(handler))](
               error_code failed, size_t size) { std::move (*shared)(failed, size); };
  }

  bool is_encrypted() const { return secure_ != nullptr && secure_->tls != nullptr; }
  void ReadSecure(boost::asio::mutable_buffer into, Done done);
  void ReadMore(boost::asio::mutable_buffer into, Done done);
  void Deliver(boost::asio::mutable_buffer into, Done done);
  void WriteSecure(std::string_view plain, Done done);
  void WriteRest(size_t sent, size_t plain_size, Done done);
  void Take(std::string_view bytes);
  size_t TakePlain(boost::asio::mutable_buffer into);
  void SendUnsentNow();

  boost::beast::tcp_stream tcp_;
  const core::Security* security_;
  HandshakeQueue* handshakes_;
  std::shared_ptr<Secure> secure_;  // Null once the connection is known to be clear text.
};

// Beast calls this when a WebSocket has exchanged its close frames.
template <class Handler>
void async_teardown(boost::beast::role_type role, FrontSocket& socket, Handler&& handler) {
  socket.SayClose();
  boost::beast::websocket::async_teardown(role, socket.next_layer().socket(),
                                          std::forward<Handler>(handler));
}

}  // namespace homeport::router
