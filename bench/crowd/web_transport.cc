// The crowd's operations over HTTP or WebSockets. A connection has one operation in flight. Over
// HTTP any idle connection takes it, and over WebSockets it waits for that of its user.
#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <list>
#include <optional>
#include <utility>

#include "bench/crowd/transport.h"
#include "bench/crowd/web_connection.h"
#include "core/io/clock.h"

namespace homeport::bench {

using core::Status;

namespace {

// Returns what stands between `prefix` and the next quotation mark.
std::string_view TextAfter(std::string_view json, std::string_view prefix) {
  const size_t at = json.find(prefix);
  if (at == std::string_view::npos) return {};
  json.remove_prefix(at + prefix.size());
  return json.substr(0, json.find('"'));
}

Status StatusOfBody(std::string_view json) {
  const std::string_view name = TextAfter(json.substr(0, 80), R"("type":"urn:homeport:)");
  if (name.empty()) return {};
  auto code = core::Code::kBadRequest;
  for (const auto one :
       {core::Code::kOverloaded, core::Code::kUnavailable, core::Code::kNoQuorum}) {
    if (core::CodeName(one) == name) code = one;
  }
  return {code, std::string(json)};
}

class WebTransport final : public Transport {
 public:
  WebTransport(const CrowdOptions& options, const Population* people, OnResponse on_response)
      : options_(options),
        people_(*people),
        on_response_(std::move(on_response)),
        has_sockets_(options.protocol == CrowdProtocol::kWebSocket),
        lines_(options.connections),
        pools_(has_sockets_ ? lines_.size() : 1) {}
  ~WebTransport() override { ::close(epoll_); }

  Status Connect();
  void Start(const Operation& operation, const std::string& text) override {
    Pool& pool = pools_[has_sockets_ ? operation.user : 0];
    pool.waiting.emplace_back(operation, text);
    SendWaiting(&pool);
  }
  Status Poll(core::Duration wait) override;

 private:
  struct Line {
    WebConnection connection;
    std::optional<Operation> operation;
    bool is_ready = false;
  };
  struct Pool {
    std::list<uint32_t> idle;
    std::list<std::pair<Operation, std::string>> waiting;
  };

  const std::string& address() const { return options_.config.regions[0].api; }
  std::string_view TokenOf(uint32_t user) const {
    return people_.tokens.empty() ? "" : std::string_view(people_.tokens[user]);
  }
  std::string AuthorizationOf(uint32_t user) const {
    return people_.tokens.empty() ? "" : fmt::format("Authorization: Bearer {}\r\n", TokenOf(user));
  }
  std::string RequestOf(const Operation& operation, const std::string& text, int64_t left_ms) const;
  void SendWaiting(Pool* pool);
  void Take(uint32_t index, std::string_view body);

  const CrowdOptions& options_;
  const Population& people_;
  const OnResponse on_response_;
  const bool has_sockets_;
  const int epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  std::vector<Line> lines_;
  std::vector<Pool> pools_;
  size_t ready_ = 0;
  Status failure_;
};

Status WebTransport::Connect() {
  constexpr size_t kOpenedAtOnce = 128;
  constexpr core::Duration kPatience = std::chrono::seconds(30);
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);  // If this is not enough, Open says so.
  const std::string request = fmt::format(
      "GET {} HTTP/1.1\r\nHost: {}\r\n{}\r\n", has_sockets_ ? "/v1/stream" : "/v1/hello", address(),
      has_sockets_ ? "Upgrade: websocket\r\nConnection: upgrade\r\nSec-WebSocket-Version: 13\r\n"
                     "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
                   : AuthorizationOf(0));
  core::Instant give_up_at;
  for (uint32_t next = 0; ready_ < lines_.size();) {
    for (; next < std::min(lines_.size(), ready_ + kOpenedAtOnce); ++next) {
      RETURN_IF_ERROR(lines_[next].connection.Open(address(), request));
      epoll_event event{EPOLLIN, {.u32 = next}};
      if (::epoll_ctl(epoll_, EPOLL_CTL_ADD, lines_[next].connection.fd(), &event) != 0)
        return Status::Io("cannot watch so many connections");
      give_up_at = core::SteadyNow() + kPatience;
    }
    RETURN_IF_ERROR(Poll(std::chrono::milliseconds(100)));
    if (core::SteadyNow() > give_up_at)
      return Status::Unavailable(address() + " does not respond to new connections");
  }
  return {};
}

std::string WebTransport::RequestOf(const Operation& operation, const std::string& text,
                                    int64_t left_ms) const {
  const bool is_sync = operation.kind == OperationKind::kSync;
  const uint64_t user = people_.users[operation.user].value();
  const std::string arguments =
      is_sync ? fmt::format(R"({{"user":"{}","snapshot":"{}"}})", user, text)
              : fmt::format(R"({{"from":"{}","{}":"{}","client_message_id":"{}","text":"{}"}})",
                            user, operation.kind == OperationKind::kGroupSend ? "group" : "to",
                            operation.to.value(), operation.id, text);
  const std::string_view name = is_sync ? "sync" : "send";
  if (has_sockets_) return fmt::format(R"({{"timeout_ms":{},"{}":{}}})", left_ms, name, arguments);
  return fmt::format(
      "POST /v1/{} HTTP/1.1\r\nHost: {}\r\n{}Homeport-Timeout-Ms: {}\r\nContent-Length: "
      "{}\r\n\r\n{}",
      name, address(), AuthorizationOf(operation.user), left_ms, arguments.size(), arguments);
}

void WebTransport::SendWaiting(Pool* pool) {
  for (; !pool->idle.empty() && !pool->waiting.empty(); pool->waiting.pop_front()) {
    const auto& [operation, text] = pool->waiting.front();
    const int64_t left_ms =
        options_.timeout_ms - (core::SteadyNow() - operation.due) / std::chrono::milliseconds(1);
    if (left_ms <= 0) {
      on_response_(operation, Status::Unavailable("no connection was free in time"), "");
      continue;
    }
    Line& line = lines_[pool->idle.front()];
    pool->idle.pop_front();
    line.operation = operation;
    line.connection.Send(RequestOf(operation, text, left_ms));
  }
}

void WebTransport::Take(uint32_t index, std::string_view body) {
  if (body.starts_with(R"({"news")")) return;
  Line& line = lines_[index];
  const Status status = StatusOfBody(body);
  if (line.operation) {
    on_response_(*std::exchange(line.operation, std::nullopt), status,
                 TextAfter(body, R"("snapshot":")"));
  } else if (!status.ok() || line.is_ready) {
    failure_ = Status::Unavailable(fmt::format("the frontend has sent {}", body));
    return;
  } else if (has_sockets_ && body.empty() && !people_.tokens.empty()) {
    return line.connection.Send(fmt::format(R"({{"auth":"{}"}})", TokenOf(index)));
  } else {
    line.is_ready = true;
    ++ready_;
    if (has_sockets_) {
      line.connection.Send(fmt::format(R"({{"subscribe":{{"user":"{}","snapshot":"{}"}}}})",
                                       people_.users[index].value(), people_.sync_tokens[index]));
    }
  }
  Pool& pool = pools_[has_sockets_ ? index : 0];
  pool.idle.push_back(index);
  SendWaiting(&pool);
}

Status WebTransport::Poll(core::Duration wait) {
  constexpr int kEventsMax = 256;
  epoll_event events[kEventsMax];
  const auto wait_ms = static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(wait).count());
  const int count = ::epoll_wait(epoll_, events, kEventsMax, wait_ms);
  for (int i = 0; i < count && failure_.ok(); ++i) {
    const uint32_t index = events[i].data.u32;
    RETURN_IF_ERROR(lines_[index].connection.Receive(
        [this, index](std::string_view body) { Take(index, body); }));
  }
  return failure_;
}

}  // namespace

core::Result<std::unique_ptr<Transport>> ConnectByWeb(const CrowdOptions& options,
                                                      const Population* people,
                                                      Transport::OnResponse on_response) {
  auto transport = std::make_unique<WebTransport>(options, people, std::move(on_response));
  RETURN_IF_ERROR(transport->Connect());
  return std::unique_ptr<Transport>(std::move(transport));
}

}  // namespace homeport::bench
