#include "router/front/websocket_stream.h"

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/websocket.hpp>
#include <list>
#include <unordered_map>
#include <utility>

#include "core/io/clock.h"
#include "router/api/api.h"
#include "router/api/http_rules.h"
#include "router/api/stream_session.h"

namespace homeport::router {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
namespace websocket = beast::websocket;
using boost::system::error_code;
using core::SteadyNow;

namespace {

constexpr auto kHandshakeMax = std::chrono::seconds(10);
constexpr size_t kAuthMessageBytesMax = 2 * core::kTokenTextMax;

class Stream final : public OpenStream, public std::enable_shared_from_this<Stream> {
 public:
  Stream(FrontHub* hub, std::shared_ptr<ConnectionPlace> place, FrontSocket stream,
         const ConnectionBucket& bucket)
      : hub_(hub),
        place_(std::move(place)),
        socket_(std::move(stream)),
        session_({}, &hub->options.config, bucket),
        timer_(hub->io) {
    hub_->meters.streams.Increment();
  }
  ~Stream() override {
    hub_->streams.erase(this);
    hub_->meters.streams.Decrement();
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  void CloseForShutdown() override { Close({1001, "the server is shutting down"}); }

  void Start(const http::request<http::string_body>& request) {
    // The stream's own time-outs take over: a ping each half of idle_timeout.
    beast::get_lowest_layer(socket_).expires_never();
    socket_.set_option(websocket::stream_base::timeout{kHandshakeMax, kQuietMax, true});
    if (core::Authenticator* tokens = hub_->security.tokens.get()) {
      session_.RequireToken(SteadyNow(), tokens);
    }
    socket_.auto_fragment(false);
    socket_.set_option(websocket::stream_base::decorator([](websocket::response_type& response) {
      response.set(http::field::date, HttpDate(core::WallNow()));
    }));
    socket_.async_accept(request, [self = shared_from_this()](error_code failed) {
      if (failed) return;
      self->hub_->streams.insert(self.get());
      self->Arm();
      self->Read();
    });
  }

 private:
  void Read() {
    socket_.read_message_max(session_.needs_token() ? kAuthMessageBytesMax : kApiBodyBytesMax);
    socket_.async_read(buffer_, [self = shared_from_this()](error_code failed, size_t) {
      if (failed) return self->Gone();
      self->OnMessage();
      if (!self->closing_) self->Read();
    });
  }
  void OnMessage() {
    hub_->meters.messages.Increment();
    StreamOutput out;
    if (!socket_.got_text()) {
      session_.OnClosed(&out);
      out.close = {1003, "text only"};
    } else {
      const auto bytes = buffer_.data();
      session_.OnText(SteadyNow(), {static_cast<const char*>(bytes.data()), bytes.size()}, &out);
    }
    buffer_.clear();
    buffer_.shrink_to_fit();
    if (!session_.needs_token()) place_->Vouch();
    CarryOut(out);
  }
  void CarryOut(StreamOutput& out) {
    for (const uint64_t token : out.cancels) {
      if (const auto at = numbers_.find(token); at != numbers_.end()) {
        hub_->Cancel(at->second);
        numbers_.erase(at);
      }
    }
    for (StreamOutput::Ask& ask : out.asks) {
      // Signals live at the other party's home, where the client has no reason to go.
      const bool is_signal = std::holds_alternative<SignalsRequest>(ask.request) ||
                             std::holds_alternative<TypingRequest>(ask.request);
      // The same holds for a group's handles, which its owner reads at the group's home.
      const auto* handles = std::get_if<HandlesOfRequest>(&ask.request);
      const bool is_forwarded = is_signal || (handles != nullptr && !handles->latest);
      numbers_[ask.token] =
          hub_->Ask(ask.request, is_forwarded ? WhenMoved::kForward : WhenMoved::kTell,
                    AnswerTo(ask.token), {session_.bearer_token(), place_->client(), ask.deadline});
    }
    for (auto& [token, account] : out.creations) {
      account.token = session_.bearer_token();
      hub_->Make(std::move(account), AnswerTo(token));
    }
    for (std::string& text : out.sends) texts_.push_back(std::move(text));
    if (const auto refusal = out.refusal ? core::RefusalOf(*out.refusal) : std::nullopt) {
      hub_->security.Refuse(*refusal, socket_.next_layer().caller(), "use a WebSocket",
                            out.refusal->ToString());
    }
    Count();
    Write();
    if (out.close) Close(*out.close);
    Arm();
  }
  FrontHub::Answered AnswerTo(uint64_t token) {
    return [weak = weak_from_this(), token](const ResponseBody& body, core::Incarnation) {
      if (const auto self = weak.lock()) self->OnAnswer(token, body);
    };
  }

  void Count() {
    auto& limited = hub_->meters.limited;
    const uint64_t before = std::exchange(limited_, session_.limited());
    limited.Increment(static_cast<double>(limited_ - before));
  }
  void OnAnswer(uint64_t token, const ResponseBody& body) {
    numbers_.erase(token);
    StreamOutput out;
    session_.OnAnswer(SteadyNow(), token, body, &out);
    CarryOut(out);
  }
  void Write() {
    if (writing_ || texts_.empty() || closing_) return;
    writing_ = true;
    socket_.text(true);
    socket_.async_write(asio::buffer(texts_.front()),
                        [self = shared_from_this()](error_code failed, size_t) {
                          self->writing_ = false;
                          self->session_.OnWritten(self->texts_.front().size());
                          self->texts_.pop_front();
                          if (failed) return self->Gone();
                          self->Write();
                        });
  }
  void Arm() {
    const auto due = session_.NextDeadline();
    if (!due || *due >= armed_for_ || closing_) return;
    armed_for_ = *due;
    timer_.expires_after(std::max(core::Duration(0), *due - SteadyNow()));
    timer_.async_wait([self = shared_from_this()](error_code failed) {
      if (failed || self->closing_) return;
      self->armed_for_ = core::Instant::max();
      StreamOutput out;
      self->session_.Tick(SteadyNow(), &out);
      self->CarryOut(out);
    });
  }
  void Close(const StreamOutput::Close& why) {
    if (std::exchange(closing_, true)) return;
    if (why.code == 1008) hub_->meters.slow.Increment();
    // It is told if it reads now; else the connection ends without a word.
    timer_.expires_after(kCloseMax);
    timer_.async_wait([self = shared_from_this()](error_code failed) {
      if (!failed) beast::get_lowest_layer(self->socket_).close();
    });
    socket_.async_close({static_cast<websocket::close_code>(why.code), why.reason},
                        [self = shared_from_this()](error_code) {
                          self->timer_.cancel();
                          beast::get_lowest_layer(self->socket_).close();
                        });
  }
  void Gone() {
    closing_ = true;
    timer_.cancel();
    beast::get_lowest_layer(socket_).close();  // a write to who does not read would wait for ever
    StreamOutput out;
    session_.OnClosed(&out);
    CarryOut(out);
  }

  FrontHub* const hub_;
  const std::shared_ptr<ConnectionPlace> place_;
  websocket::stream<FrontSocket, false> socket_;
  beast::flat_buffer buffer_;
  StreamSession session_;
  asio::steady_timer timer_;
  std::unordered_map<uint64_t, uint64_t> numbers_;  // upstream's, by the session's token
  std::list<std::string> texts_;  // An empty deque would cost every idle connection 600 bytes.
  core::Instant armed_for_ = core::Instant::max();
  uint64_t limited_ = 0;
  bool writing_ = false;
  bool closing_ = false;
};

}  // namespace

void ServeWebSocket(FrontHub* hub, std::shared_ptr<ConnectionPlace> place, FrontSocket stream,
                    const ConnectionBucket& bucket,
                    const http::request<http::string_body>& request) {
  std::make_shared<Stream>(hub, std::move(place), std::move(stream), bucket)->Start(request);
}

}  // namespace homeport::router
