#include "router/front/http_front.h"

#include <fmt/format.h>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/websocket/rfc6455.hpp>
#include <utility>

#include "core/check.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "router/api/api.h"
#include "router/api/http_rules.h"
#include "router/api/stream_session.h"
#include "router/front/connection_place.h"
#include "router/front/front_hub.h"
#include "router/front/front_socket.h"
#include "router/front/http_connection.h"
#include "router/front/http_reply.h"
#include "router/front/websocket_stream.h"
#include "router/requests/token_bucket.h"
#include "router/wire/access_rule.h"

namespace homeport::router {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
namespace websocket = beast::websocket;
using asio::ip::tcp;
using boost::system::error_code;
using core::ClusterConfig;
using core::Json;
using core::Result;
using core::Status;
using core::SteadyNow;

namespace {

constexpr size_t kHeadBytesMax = 8 << 10;
constexpr size_t kBufferBytesMax = 16 << 10;  // of what is read and not yet parsed
// The bodies that are being read may have this many bytes together. Small ones get twice the room,
// so that large ones cannot lock them out.
constexpr uint64_t kUnfinishedBytesMax = 128 << 20;
constexpr uint64_t kSmallBodyBytes = 16 << 10;
constexpr size_t kLingerBytesMax = 4 << 20;
constexpr size_t kReadAheadBytes = 512;  // at once, while a request is held
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
constexpr const char* kJsonType = "application/json";
constexpr const char* kProblemType = "application/problem+json";
constexpr const char* kForwardField = "Homeport-Forward";
constexpr const char* kTimeoutField = "Homeport-Timeout-Ms";
constexpr const char* kHomeField = "Homeport-Home";

// ---- HTTP

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(FrontHub* hub, tcp::socket socket, uint64_t address)
      : hub_(hub),
        place_(std::make_shared<ConnectionPlace>(hub, address, socket.native_handle())),
        stream_(std::move(socket), &hub->security, &hub->handshakes),
        bucket_(hub->options.config.api_rate, &hub->addresses, address) {}
  ~Connection() { hub_->limits->unfinished_bytes -= unfinished_bytes_; }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void Read() {
    buffer_.shrink_to_fit();
    parser_.emplace();
    parser_->header_limit(kHeadBytesMax);
    parser_->body_limit(kApiBodyBytesMax);
    Tcp().expires_after(place_->is_stranger() ? kAuthenticateWithin : kQuietMax);
    is_head_ = false;
    origin_.clear();
    ReadHead(0);
  }

 private:
  using Request = http::request<http::string_body>;
  using Reply = HttpReply;

  // Not http::async_read_header: Beast 1.81 holds each read against header_limit, not their sum.
  void ReadHead(size_t parsed) {
    error_code state = http::error::need_more;
    if (!parser_->got_some()) parsed += SkipEmptyLines();
    if (buffer_.size() > 0 && Buffered() != "\r") {
      const size_t taken = parser_->put(buffer_.data(), state);
      buffer_.consume(taken);
      parsed += taken;
    }
    const bool needs_more = state == http::error::need_more;
    const size_t head_bytes_min = parsed + (needs_more ? buffer_.size() + 1 : 0);
    if (head_bytes_min > kHeadBytesMax) return OnHead(http::error::header_limit);
    if (!needs_more) return OnHead(state);
    stream_.async_read_some(buffer_.prepare(beast::read_size(buffer_, kHeadBytesMax)),
                            [self = shared_from_this(), parsed](error_code failed, size_t size) {
                              self->buffer_.commit(size);
                              if (!failed) return self->ReadHead(parsed);
                              const bool is_cut =
                                  failed == asio::error::eof && self->parser_->got_some();
                              self->OnHead(is_cut ? http::error::partial_message : failed);
                            });
  }
  std::string_view Buffered() const {
    return {static_cast<const char*>(buffer_.data().data()), buffer_.size()};
  }
  // Some clients end a body with an empty line (RFC 9112, section 2.2). Returns the bytes skipped.
  size_t SkipEmptyLines() {
    size_t skipped = 0;
    for (; Buffered().starts_with("\r\n"); skipped += 2) buffer_.consume(2);
    return skipped;
  }
  static std::vector<std::string_view> LinesOf(const Request& head, http::field name) {
    std::vector<std::string_view> lines;
    for (auto [line, end] = head.equal_range(name); line != end; ++line)
      lines.push_back(View(line->value()));
    return lines;
  }
  // Some clients send a body only when they are told to (RFC 9110, section 10.1.1).
  void OnHead(error_code failed) {
    if (failed) return OnRead(failed);
    const Request& head = parser_->get();
    if (const auto refused =
            CheckRequestHead({head.version() >= 11, LinesOf(head, http::field::host),
                              LinesOf(head, http::field::transfer_encoding),
                              LinesOf(head, http::field::content_encoding)})) {
      return RefuseAndClose(refused->http_status, refused->status);
    }
    token_status_ = CheckToken(head);
    if (parser_->is_done()) return OnRead(failed);
    const uint64_t size = parser_->content_length().value_or(kApiBodyBytesMax);
    if (!token_status_.ok() && size > kSmallBodyBytes) {
      CountRefusal(token_status_);
      return RefuseAndClose(HttpStatusOf(token_status_.code()), token_status_);
    }
    if (head.version() < 11 || !beast::iequals(head[http::field::expect], "100-continue")) {
      return ReadBody();
    }
    // If that fails the read does, too.
    asio::async_write(stream_, asio::buffer(kContinue),
                      [self = shared_from_this()](error_code, size_t) { self->ReadBody(); });
  }
  Status CheckToken(const Request& head) {
    core::Authenticator* const tokens = hub_->security.tokens.get();
    Status status = tokens != nullptr ? tokens->Verify(TokenOf(head)).status() : Status();
    if (status.ok() && place_->is_stranger()) {
      place_->Vouch();
      Tcp().expires_after(kQuietMax);
    }
    return status;
  }
  std::string_view TokenOf(const Request& head) const {
    // Even a frontend without [auth] passes it on, because the home may have [auth] already.
    return BearerTokenOf(View(head[http::field::authorization]));
  }
  // The record leaves the path out, because a careless client may have put a token there.
  void CountRefusal(const Status& why) {
    if (const auto refusal = core::RefusalOf(why)) {
      hub_->security.Refuse(*refusal, stream_.caller(), "send an HTTP request", why.ToString());
    }
  }
  void ReadBody() {
    // A small body usually arrives with its head.
    if (const auto left = parser_->content_length_remaining(); left && *left <= buffer_.size()) {
      error_code failed;
      buffer_.consume(parser_->put(buffer_.data(), failed));
      return OnBodyPart(failed);
    }
    http::async_read_some(
        stream_, buffer_, *parser_,
        [self = shared_from_this()](error_code failed, size_t) { self->OnBodyPart(failed); });
  }
  // Only bytes that have arrived count, so that announcing a large body takes no room from others.
  void OnBodyPart(error_code failed) {
    if (failed || parser_->is_done()) return OnRead(failed);
    const uint64_t size = parser_->get().body().size();
    hub_->limits->unfinished_bytes += size - std::exchange(unfinished_bytes_, size);
    if (hub_->limits->unfinished_bytes <= kUnfinishedBytesMax * (size > kSmallBodyBytes ? 1 : 2)) {
      return ReadBody();
    }
    hub_->limits->unfinished_bytes -= std::exchange(unfinished_bytes_, 0);
    std::string().swap(parser_->get().body());
    hub_->security.Refuse(core::Refusal::kLimit, stream_.caller(), "send an HTTP request",
                          "too many requests are unfinished");
    RefuseAndClose(
        429, Status::Overloaded(1000, "too many requests are being received here; try again"));
  }

  void OnRead(error_code failed) {
    hub_->limits->unfinished_bytes -= std::exchange(unfinished_bytes_, 0);
    if (failed == beast::error::timeout && place_->is_stranger()) {
      hub_->security.Refuse(core::Refusal::kLimit, {place_->client(), {}},
                            "connect to the HTTP API", "it was not authenticated in time");
    }
    if (!failed) return Handle(parser_->release());
    const bool is_http =
        failed.category() == http::make_error_code(http::error::bad_target).category();
    if (!is_http || failed == http::error::end_of_stream) return Shut();
    int http_status = 400;
    Status why =
        Status::BadRequest(fmt::format("this is not a valid HTTP request: {}", failed.message()));
    if (failed == http::error::body_limit) {
      http_status = 413;
      why = Status::TooLarge(kApiBodyBytesMax,
                             fmt::format("a body may have at most {} bytes", kApiBodyBytesMax));
    }
    if (failed == http::error::header_limit)
      http_status = parser_->get().target().empty() ? 414 : 431;
    RefuseAndClose(http_status, why);
  }
  // Responds to a request that was not read to its end.
  void RefuseAndClose(int http_status, const Status& why) {
    hub_->meters.malformed.Increment();
    keep_alive_ = false;
    version_ = 11;
    const Request& head = parser_->get();
    is_head_ = head.method() == http::verb::head;
    origin_ = hub_->AllowedOrigin(View(head[http::field::origin])).value_or("");
    Refuse(http_status, why);
  }

  void Handle(const Request& request) {
    hub_->meters.requests.Increment();
    version_ = request.version();
    keep_alive_ = request.keep_alive() && !place_->IsOverdue();
    is_head_ = request.method() == http::verb::head;
    const auto origin = hub_->AllowedOrigin(View(request[http::field::origin]));
    origin_ = origin.value_or("");
    if (!origin) {
      return Refuse(
          403, Status::BadRequest("requests from this origin are not allowed; see api_origins"));
    }
    const std::string_view target = OriginFormOf(View(request.target()));
    const bool is_stream = target.substr(0, target.find('?')) == kStreamPath;
    if (const Status refused = bucket_.Take(SteadyNow()); !refused.ok()) {
      hub_->meters.limited.Increment();
      return Refuse(429, refused);
    }
    if (request.method() == http::verb::options && !origin_.empty()) return Preflight();
    if (is_stream) {
      if (!websocket::is_upgrade(request)) {
        return Refuse(426, Status::BadRequest("this path accepts only WebSocket connections"));
      }
      return ServeWebSocket(hub_, place_, std::move(stream_), bucket_, request);
    }
    auto read =
        ReadApiRequest(is_head_ ? "GET" : View(request.method_string()), target, request.body());
    const auto* parsed = std::get_if<RequestBody>(&read);
    if (!token_status_.ok() && !(parsed != nullptr && RuleOf(*parsed).is_public)) {
      CountRefusal(token_status_);
      return Refuse(HttpStatusOf(token_status_.code()), token_status_);
    }
    if (const auto* refused = std::get_if<ApiError>(&read)) {
      return Refuse(refused->http_status, refused->status, refused->allow);
    }
    const auto deadline = DeadlineAfter(SteadyNow(), View(request[kTimeoutField]), kTimeoutField);
    if (!deadline.ok()) return Refuse(400, deadline.status());
    const auto answered = [self = shared_from_this()](const ResponseBody& body,
                                                      core::Incarnation forwarded_to) {
      self->OnAnswer(body, forwarded_to);
    };
    if (auto* account = std::get_if<NewAccount>(&read)) {
      account->token = TokenOf(request);
      return hub_->Make(std::move(*account), answered);
    }
    const auto& asked = std::get<RequestBody>(read);
    const bool goes_itself = beast::iequals(request[kForwardField], "no");
    number_ = hub_->Ask(asked, goes_itself ? WhenMoved::kTell : WhenMoved::kForward, answered,
                        {TokenOf(request), place_->client(), *deadline});
    if (WaitOf(asked) > core::Duration(0)) Watch();
  }

  // Who waits for news and hangs up is to hold nothing. That shows by reading alone; what is read
  // is of his next request, which waits in the buffer.
  void Watch() {
    Tcp().socket().async_wait(tcp::socket::wait_read,
                              [self = shared_from_this(), number = number_](error_code failed) {
                                if (!failed && self->number_ == number) self->ReadAhead();
                              });
  }
  void ReadAhead() {
    error_code failed;
    const size_t room = std::min(kReadAheadBytes, buffer_.max_size() - buffer_.size());
    buffer_.commit(stream_.ReadNow(buffer_.prepare(room), failed));
    const bool is_gone = failed && failed != asio::error::would_block;
    const bool is_full = buffer_.size() == buffer_.max_size();
    if (!is_gone && !is_full) return Watch();
    hub_->Cancel(std::exchange(number_, 0));  // it kept this connection alive
    if (is_gone) return;
    Refuse(429, Status::Overloaded(0,
                                   "too much data was sent after this request while it was "
                                   "waiting; read its response before sending the next request"));
  }

  void OnAnswer(const ResponseBody& body, core::Incarnation forwarded_to) {
    number_ = 0;
    home_ = hub_->options.config.FindRegion(forwarded_to);
    if (home_ != nullptr) hub_->meters.forwarded.Increment();
    error_code ignored;
    Tcp().socket().cancel(ignored);  // Watch
    if (const auto* status = std::get_if<Status>(&body)) {
      return Refuse(HttpStatusOf(status->code()), *status);
    }
    const auto json = AnswerJson(hub_->options.config, body);
    if (!json)
      return Refuse(500, Status::Unavailable("the gateway's response does not match the request"));
    Write(MakeReply(200, kJsonType, core::ToText(*json)));
  }

  Reply MakeReply(int http_status, const char* type, std::string body) {
    Reply reply(http_status, version_ >= 11, keep_alive_, std::move(body));
    if (*type != 0) reply.Add(http::field::content_type, type);
    reply.Add(http::field::cache_control, "no-store");
    if (const auto* home = std::exchange(home_, nullptr)) reply.Add(kHomeField, home->name);
    if (!origin_.empty()) {
      reply.Add(http::field::access_control_allow_origin, origin_);
      reply.Add(http::field::access_control_expose_headers,
                fmt::format("Retry-After, {}", kHomeField));
      reply.Add(http::field::vary, "Origin");
    }
    return reply;
  }
  void Refuse(int http_status, const Status& why, const std::string& allow = "") {
    hub_->meters.errors.Increment();
    const Json problem = ProblemJson(hub_->options.config, why, http_status);
    Reply reply = MakeReply(http_status, kProblemType, core::ToText(problem));
    if (!allow.empty()) {
      reply.Add(http::field::allow,
                allow.find("GET") == std::string::npos ? allow : allow + ", HEAD");
    }
    if (http_status == 401) {
      const bool has_token = core::RefusalOf(why) != core::Refusal::kNoToken;
      reply.Add(http::field::www_authenticate,
                has_token ? R"(Bearer error="invalid_token")" : "Bearer");
    }
    if (http_status == 426) {
      reply.Add(http::field::upgrade, "websocket");
    }
    if (why.code() == core::Code::kOverloaded) {
      reply.Add(http::field::retry_after, std::to_string(why.detail() / 1000 + 1));
    }
    Write(std::move(reply));
  }
  void Preflight() {
    Reply reply = MakeReply(204, "", "");
    reply.Add(http::field::access_control_allow_methods, "GET, POST, PUT, DELETE");
    reply.Add(http::field::access_control_allow_headers,
              fmt::format("Authorization, Content-Type, {}, {}", kForwardField, kTimeoutField));
    reply.Add(http::field::access_control_max_age, "600");
    Write(std::move(reply));
  }
  void Write(Reply reply) {
    reply_ = std::move(reply).Text(/*has_body=*/!is_head_);
    const size_t sent = stream_.WriteNow(reply_);
    const auto on_written = [self = shared_from_this()](error_code failed = {}, size_t = 0) {
      std::string().swap(self->reply_);
      if (failed) return;
      if (!self->keep_alive_) return self->Shut();
      self->Read();
    };
    // Posted, so that a pipeline of refused requests does not recurse.
    if (sent == reply_.size()) return asio::post(hub_->io, on_written);
    Tcp().expires_after(kQuietMax);
    asio::async_write(stream_, asio::buffer(reply_) + sent, on_written);
  }
  // Closing at once, with bytes of the client's unread, would take back what it was told.
  void Shut() {
    error_code ignored;
    stream_.SayClose();
    Tcp().socket().shutdown(tcp::socket::shutdown_send, ignored);
    buffer_.clear();
    Tcp().expires_after(kCloseMax);
    Linger(0);
  }
  void Linger(size_t taken) {
    if (taken > kLingerBytesMax) return;
    Tcp().async_read_some(buffer_.prepare(kHeadBytesMax),
                          [self = shared_from_this(), taken](error_code failed, size_t size) {
                            if (!failed) self->Linger(taken + size);
                          });
  }
  beast::tcp_stream& Tcp() { return stream_.next_layer(); }
  static std::string_view View(beast::string_view text) { return {text.data(), text.size()}; }

  FrontHub* const hub_;
  const std::shared_ptr<ConnectionPlace> place_;
  FrontSocket stream_;
  beast::flat_buffer buffer_{kBufferBytesMax};
  std::optional<http::request_parser<http::string_body>> parser_;
  std::string reply_;
  ConnectionBucket bucket_;
  uint64_t number_ = 0;                       // of what is asked and not answered
  const core::RegionConfig* home_ = nullptr;  // to which the request was passed on
  std::string origin_;
  Status token_status_;  // Of the request that is being read.
  uint64_t unfinished_bytes_ = 0;
  unsigned version_ = 11;
  bool keep_alive_ = false;
  bool is_head_ = false;  // the request's method
};

}  // namespace

void ServeHttp(FrontHub* hub, tcp::socket socket, uint64_t address) {
  std::make_shared<Connection>(hub, std::move(socket), address)->Read();
}

}  // namespace homeport::router
