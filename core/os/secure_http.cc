#include "core/os/secure_http.h"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>
#include <unistd.h>

#include <cstdlib>
#include <functional>
#include <future>
#include <semaphore>
#include <string>
#include <utility>

#include "core/io/clock.h"
#include "core/io/socket_address.h"
#include "core/tls/audit_log.h"
#include "core/tls/blocking_stream.h"

namespace homeport::core {
namespace {

constexpr Duration kRequestWithin = std::chrono::seconds(5);  // The handshake is included.
constexpr Duration kWriteWithin = std::chrono::seconds(5);
constexpr size_t kConnectionsMax = 64;
constexpr const char* kConnecting = "connect to the monitoring port";
constexpr size_t kRequestReadMax = 64 << 10;
// The server passes the caller to a handler in this header, after it has removed any that came.
constexpr const char* kCallerHeader = "Homeport-Caller";

class StreamAdapter final : public httplib::Stream {
 public:
  StreamAdapter(BlockingStream* stream, socket_t socket) : stream_(stream), socket_(socket) {}

  bool is_readable() const override { return true; }
  bool is_writable() const override { return true; }
  ssize_t read(char* into, size_t size) override {
    const size_t count = stream_->Read(size).copy(into, size);
    read_ += count;
    return read_ <= kRequestReadMax ? static_cast<ssize_t>(count) : -1;
  }
  ssize_t write(const char* bytes, size_t size) override {
    stream_->set_deadline(SteadyNow() + kWriteWithin);
    return stream_->Write({bytes, size}) ? static_cast<ssize_t>(size) : -1;
  }
  void get_remote_ip_and_port(std::string&, int&) const override {}
  void get_local_ip_and_port(std::string&, int&) const override {}
  socket_t socket() const override { return socket_; }

 private:
  BlockingStream* const stream_;
  const socket_t socket_;
  size_t read_ = 0;
};

// Gives each connection a thread, so that a few silent ones delay no other. While kConnectionsMax
// are served, `enqueue` blocks, and further connections wait in the kernel's backlog.
class ConnectionThreads final : public httplib::TaskQueue {
 public:
  void enqueue(std::function<void()> serve) override {
    room_.acquire();
    on_idle();
    running_.push_back(std::async(std::launch::async, [this, serve = std::move(serve)] {
      serve();
      room_.release();
    }));
  }
  void on_idle() override {
    std::erase_if(running_, [](const std::future<void>& one) {
      return one.wait_for(Duration(0)) == std::future_status::ready;
    });
  }
  void shutdown() override { running_.clear(); }

 private:
  std::counting_semaphore<kConnectionsMax> room_{kConnectionsMax};
  std::vector<std::future<void>> running_;
};

// Returns the caller if it may send a request, and otherwise records why not.
std::optional<Caller> Admit(const Security& security, socket_t socket, BlockingStream* stream) {
  SocketAddress address;
  if (::getpeername(socket, address.raw(), &address.size) != 0) return std::nullopt;
  Caller caller{JoinHostPort(address.Numeric()), std::nullopt};
  if (security.tls == nullptr) return caller;
  const std::optional<char> first = stream->Peek();
  if (!first) return std::nullopt;
  if (*first != kTlsFirstByte) {
    if (!security.requires_tls()) return caller;
    security.Refuse(Refusal::kClearText, caller, kConnecting, "TLS is required");
    return std::nullopt;
  }
  if (stream->Handshake(TlsSession::Accept(security.tls, ClientCertificate::kOptional))) {
    caller.identity = stream->session()->peer();
    return caller;
  }
  const TlsSession& session = *stream->session();
  if (!session.failure().empty())
    security.Refuse(session.refusal(), caller, kConnecting, session.failure());
  return std::nullopt;
}

}  // namespace

SecureHttpServer::SecureHttpServer(Security security) : security_(std::move(security)) {
  new_task_queue = [] { return new ConnectionThreads; };
  if (security_.audit == nullptr) return;
  Get("/audit", [this](const httplib::Request& request, httplib::Response& response) {
    ServeAudit(request, response);
  });
}

bool SecureHttpServer::process_and_close_socket(socket_t socket) {
  const Instant request_by = SteadyNow() + kRequestWithin;
  BlockingStream stream(socket, request_by);
  const std::optional<Caller> caller = Admit(security_, socket, &stream);
  bool is_served = false;
  bool has_request = false;
  if (caller) {
    StreamAdapter adapter(&stream, socket);
    bool is_closed = false;
    is_served = process_request(adapter, true, is_closed, [&](httplib::Request& request) {
      has_request = true;
      request.headers.erase(kCallerHeader);
      request.set_header(kCallerHeader, FormatCaller(*caller));
    });
    stream.Close();
  }
  if (!has_request && SteadyNow() >= request_by) {
    security_.Refuse(Refusal::kLimit, caller.value_or(Caller()), kConnecting,
                     "it sent no request in time");
  }
  ::shutdown(socket, SHUT_RDWR);
  ::close(socket);
  return is_served;
}

// The first line of the response is the offset of the lines that follow it.
void SecureHttpServer::ServeAudit(const httplib::Request& request,
                                  httplib::Response& response) const {
  const Caller caller = ParseCaller(request.get_header_value(kCallerHeader)).value_or(Caller());
  if (!caller.identity || !caller.identity->IsAtLeast(Role::kViewer)) {
    const std::string why = "this needs an operator's certificate";
    security_.Refuse(Refusal::kForbidden, caller, "read the audit log", why);
    response.status = 403;
    return response.set_content(why + '\n', "text/plain");
  }
  const std::string before = request.get_param_value("before");
  const Result<AuditPage> page = ReadAuditPage(
      security_.audit->file(),
      before.empty() ? UINT64_MAX : std::strtoull(before.c_str(), nullptr, /*base=*/10));
  response.status = page.ok() ? 200 : 500;
  response.set_content(
      page.ok() ? std::to_string(page->begin) + '\n' + page->lines : page.status().message(),
      "text/plain");
}

std::vector<prometheus::MetricFamily> SecurityMetrics(const Security& security) {
  prometheus::Registry registry;
  const auto gauge = [&](const char* name, const char* help) -> auto& {
    return prometheus::BuildGauge().Name(name).Help(help).Register(registry);
  };
  const auto counter = [&](const char* name, const char* help) -> auto& {
    return prometheus::BuildCounter().Name(name).Help(help).Register(registry);
  };
  if (security.audit != nullptr) {
    auto& refusals = counter("homeport_refusals_total",
                             "Connections and requests that were refused for security reasons.");
    for (size_t i = 0; i < kRefusalNames.size(); ++i) {
      refusals.Add({{"reason", std::string(kRefusalNames.at(i))}})
          .Increment(static_cast<double>(security.audit->refusals(static_cast<Refusal>(i))));
    }
    counter("homeport_audit_lost_total", "Audit records that could not be written.")
        .Add({})
        .Increment(static_cast<double>(security.audit->lost()));
  }
  if (security.tls != nullptr) {
    const TlsFigures own = security.tls->figures();
    const TlsFigures api = security.public_tls ? security.public_tls->figures() : TlsFigures();
    auto& expiry = gauge("homeport_tls_expiry_timestamp_seconds", "When a certificate expires.");
    for (const auto& [name, at] :
         {std::pair{"process", own.certificate_expires_at}, std::pair{"ca", own.ca_expires_at},
          std::pair{"api", api.certificate_expires_at}}) {
      if (at) expiry.Add({{"certificate", name}}).Set(std::chrono::duration<double>(*at).count());
    }
    gauge("homeport_tls_files_invalid", "1 while new TLS files are invalid and the old are in use.")
        .Add({})
        .Set(own.has_bad_files || api.has_bad_files ? 1 : 0);
  }
  if (security.tokens != nullptr) {
    gauge("homeport_token_keys_stale", "1 while the keys for tokens cannot be updated.")
        .Add({})
        .Set(security.tokens->HasKeyTrouble() ? 1 : 0);
  }
  return registry.Collect();
}

}  // namespace homeport::core
