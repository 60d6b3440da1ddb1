#include "core/os/http.h"

#include <fmt/format.h>
#include <httplib.h>
#include <prometheus/text_serializer.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <map>
#include <mutex>
#include <sstream>
#include <thread>
#include <utility>

#include "core/io/socket_address.h"
#include "core/os/secure_http.h"

namespace homeport::core {
namespace {

constexpr size_t kRequestBytesMax = 8192;
constexpr auto kClientTimeout = std::chrono::seconds(5);

// The library's own choice, SO_REUSEPORT, would let two processes share the port unnoticed.
void ReuseAddressOnly(int fd) {
  const int yes = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
}

httplib::Server::Handler Answer(std::function<Health()> ask) {
  return [ask = std::move(ask)](const httplib::Request&, httplib::Response& response) {
    const Health health = ask();
    response.status = health.ok ? 200 : 503;
    response.set_content((health.text.empty() ? (health.ok ? "ok" : "not ok") : health.text) + "\n",
                         "text/plain");
  };
}

// What the servers of this process share.
struct ProcessState {
  std::mutex description_mutex;
  std::string description = "{}";
  std::mutex ready_mutex;
  std::map<const HttpServer*, std::function<Health()>> ready;
};
ProcessState& ThisProcess() {
  static auto* const state = new ProcessState;  // Servers may outlive static objects.
  return *state;
}

class HttpServerThread final : public HttpServer {
 public:
  HttpServerThread(std::shared_ptr<prometheus::Registry> registry, std::function<Health()> healthy,
                   std::function<Health()> ready, std::function<void()> before_scrape,
                   const Security& security)
      : server_(security) {
    server_.set_socket_options(ReuseAddressOnly);
    server_.set_payload_max_length(kRequestBytesMax);
    server_.set_read_timeout(kClientTimeout);
    server_.set_write_timeout(kClientTimeout);
    server_.set_keep_alive_max_count(1);  // an idle client must not hold one of few threads
    server_.Get("/healthz", Answer(std::move(healthy)));
    server_.Get("/readyz", Answer(ready));
    server_.Get("/version", [](const httplib::Request&, httplib::Response& response) {
      const std::lock_guard lock(ThisProcess().description_mutex);
      response.set_content(ThisProcess().description + "\n", "application/json");
    });
    server_.Get("/metrics",
                [registry = std::move(registry), before_scrape = std::move(before_scrape),
                 security](const httplib::Request&, httplib::Response& response) {
                  if (before_scrape) before_scrape();
                  std::ostringstream text;
                  prometheus::TextSerializer().Serialize(text, registry->Collect());
                  prometheus::TextSerializer().Serialize(text, SecurityMetrics(security));
                  response.set_content(text.str(), "text/plain; version=0.0.4; charset=utf-8");
                });
    const std::lock_guard lock(ThisProcess().ready_mutex);
    ThisProcess().ready[this] = std::move(ready);
  }

  ~HttpServerThread() override {
    {
      const std::lock_guard lock(ThisProcess().ready_mutex);
      ThisProcess().ready.erase(this);
    }
    if (!thread_.joinable()) return;
    server_.stop();
    thread_.join();
  }

  Status Listen(const HostAndPort& address) {
    const Resolved found = Resolve(address);
    if (!found.ok()) {
      return Status::Io(fmt::format("cannot serve HTTP on {}: {}", JoinHostPort(address),
                                    found.status().message()));
    }
    const std::string host = found->front().Numeric().host;
    const int port = address.port == 0                          ? server_.bind_to_any_port(host)
                     : server_.bind_to_port(host, address.port) ? address.port
                                                                : -1;
    if (port < 0) {
      const int error = errno;
      return Status::Io(fmt::format("cannot serve HTTP on {}: {}{}", JoinHostPort(address),
                                    std::strerror(error),
                                    error == EADDRINUSE ? "; is it running already?" : ""));
    }
    address_ = JoinHostPort({address.host, static_cast<uint16_t>(port)});
    thread_ = std::thread([this] {
      server_.listen_after_bind();
      ended_ = true;
    });
    // stop() before the loop runs would be lost and the destructor would wait for ever.
    while (!server_.is_running() && !ended_) std::this_thread::yield();
    return {};
  }

  const std::string& address() const override { return address_; }

 private:
  SecureHttpServer server_;
  std::string address_;
  std::thread thread_;
  std::atomic<bool> ended_ = false;
};

}  // namespace

Result<std::unique_ptr<HttpServer>> HttpServer::Start(
    const std::string& address, std::shared_ptr<prometheus::Registry> registry,
    std::function<Health()> healthy, std::function<Health()> ready,
    std::function<void()> before_scrape, Security security) {
  const std::optional<HostAndPort> parsed = SplitHostPort(address);
  if (!parsed) {
    return Status::BadRequest(
        fmt::format("cannot serve HTTP on \"{}\": expected HOST:PORT", address));
  }
  auto server =
      std::make_unique<HttpServerThread>(std::move(registry), std::move(healthy), std::move(ready),
                                         std::move(before_scrape), security);
  RETURN_IF_ERROR(server->Listen(*parsed));
  return std::unique_ptr<HttpServer>(std::move(server));
}

void SetProcessDescription(std::string json) {
  const std::lock_guard lock(ThisProcess().description_mutex);
  ThisProcess().description = std::move(json);
}

Health ProcessReadiness() {
  const std::lock_guard lock(ThisProcess().ready_mutex);
  for (const auto& [server, ready] : ThisProcess().ready) {
    if (Health health = ready(); !health.ok) return health;
  }
  return ThisProcess().ready.empty() ? Health{false, "starting"} : Health{};
}

}  // namespace homeport::core
