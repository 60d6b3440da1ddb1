// The threads of an HTTP frontend. Each has its own event loop and its own links to the gateways.
// They take turns to accept from one listening socket, and a connection stays on its thread.
#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <thread>
#include <utility>

#include "core/io/clock.h"
#include "core/io/socket_address.h"
#include "core/net/listen_address.h"
#include "router/front/client_listener.h"
#include "router/front/connection_place.h"
#include "router/front/http_connection.h"

namespace homeport::router {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using core::Status;
using core::SteadyNow;

namespace {

constexpr auto kShutdownMax = std::chrono::milliseconds(500);
constexpr auto kTickEvery = std::chrono::milliseconds(50);
constexpr auto kAcceptAgainAfter = std::chrono::milliseconds(100);
constexpr int kDefaultThreadsMax = 8;

size_t ThreadCountOf(const core::ClusterConfig& config) {
  if (config.api_threads != 0) return config.api_threads;
  cpu_set_t cores;
  if (::sched_getaffinity(0, sizeof cores, &cores) != 0) return 1;
  return std::clamp(CPU_COUNT(&cores) / 2, 1, kDefaultThreadsMax);
}

// Returns the key of the client's limits. An IPv6 client can choose the low 64 bits of its address.
uint64_t AddressOf(const tcp::socket& socket) {
  error_code failed;
  const asio::ip::address address = socket.remote_endpoint(failed).address();
  if (failed) return 0;
  if (address.is_v4()) return address.to_v4().to_uint();
  const asio::ip::address_v6 v6 = address.to_v6();
  if (v6.is_v4_mapped()) return asio::ip::make_address_v4(asio::ip::v4_mapped, v6).to_uint();
  uint64_t network = 0;
  for (size_t i = 0; i < sizeof network; ++i) network = network << 8 | v6.to_bytes()[i];
  return network;
}

class FrontThread {
 public:
  FrontThread(core::Context& context, HttpFrontOptions options,
              std::shared_ptr<SharedLimits> limits)
      : hub_(context, std::move(options), std::move(limits)),
        acceptor_(hub_.io),
        accept_again_(hub_.io),
        tick_(hub_.io) {}

  // Returns the address with the real port.
  core::Result<std::string> Listen() {
    RETURN_IF_ERROR(CheckProcessSecurity(hub_.options.config));
    RETURN_IF_ERROR(hub_.Connect());
    const auto where = core::SplitHostPort(hub_.options.address);
    if (!where) return Failed("expected HOST:PORT");
    const core::Resolved found = core::Resolve(*where);
    if (!found.ok()) return Failed(found.status().message());
    error_code failed;
    const tcp::endpoint endpoint(asio::ip::make_address(found->front().Numeric().host, failed),
                                 where->port);
    if (!failed) acceptor_.open(endpoint.protocol(), failed);
    if (!failed && endpoint.address().is_v6())
      acceptor_.set_option(asio::ip::v6_only(false), failed);
    if (!failed) acceptor_.set_option(asio::socket_base::reuse_address(true), failed);
    if (!failed) acceptor_.bind(endpoint, failed);
    if (!failed) acceptor_.listen(asio::socket_base::max_listen_connections, failed);
    if (failed) return Failed(failed.message());
    Accept();
    return core::JoinHostPort({where->host, acceptor_.local_endpoint().port()});
  }
  // Shares the socket of a thread that listens, and takes its turn after that one.
  Status ListenWith(FrontThread* first) {
    RETURN_IF_ERROR(hub_.Connect());
    error_code failed;
    acceptor_.assign(first->acceptor_.local_endpoint().protocol(),
                     ::fcntl(first->acceptor_.native_handle(), F_DUPFD_CLOEXEC, 0), failed);
    next_ = std::exchange(first->next_, this);
    return failed ? Failed(failed.message()) : Status();
  }
  void Run() {
    Tick();
    hub_.io.run();
  }
  // Any thread may call it.
  void RequestStop() {
    asio::post(hub_.io, [this] { Stop(); });
  }

 private:
  Status Failed(const std::string& why) const {
    return Status::Io(fmt::format("cannot serve clients on {}: {}", hub_.options.address, why));
  }
  // Sends a close frame on every WebSocket. Tick ends the loop once they are closed.
  void Stop() {
    if (hub_.streams.empty()) return hub_.io.stop();
    error_code ignored;
    acceptor_.close(ignored);
    stop_by_ = SteadyNow() + kShutdownMax;
    for (OpenStream* stream : hub_.streams) stream->CloseForShutdown();
  }
  void Accept() {
    if (hub_.handshakes.is_long()) {
      return hub_.handshakes.Add([this] {
        if (acceptor_.is_open()) Accept();
      });
    }
    if (!ConnectionPlace::MakeRoomForStranger(&hub_)) return AcceptLater(false);
    acceptor_.async_accept([this](error_code failed, tcp::socket socket) {
      if (failed == asio::error::operation_aborted) return;
      if (failed) return AcceptLater();
      const uint64_t address = AddressOf(socket);
      if (!ConnectionPlace::IsLeft(hub_, address) ||
          core::IsReservedDescriptor(socket.native_handle())) {
        hub_.meters.refused.Increment();
      } else {
        socket.set_option(tcp::no_delay(true), failed);  // news must not wait behind an answer
        ServeHttp(&hub_, std::move(socket), address);
      }
      if (next_ == this) return Accept();
      asio::post(next_->hub_.io, [next = next_] {
        if (next->acceptor_.is_open()) next->Accept();
      });
    });
  }
  // Out of descriptors: some must be closed first.
  void AcceptLater(bool is_refusal = true) {
    if (is_refusal) hub_.meters.refused.Increment();
    accept_again_.expires_after(kAcceptAgainAfter);
    accept_again_.async_wait([this](error_code failed) {
      if (!failed && acceptor_.is_open()) Accept();
    });
  }
  void Tick() {
    tick_.expires_after(kTickEvery);
    tick_.async_wait([this](error_code failed) {
      if (failed) return;
      if (stop_by_ && (hub_.streams.empty() || SteadyNow() >= *stop_by_)) return hub_.io.stop();
      hub_.Tick();
      Tick();
    });
  }

  FrontHub hub_;
  tcp::acceptor acceptor_;
  asio::steady_timer accept_again_;
  asio::steady_timer tick_;
  std::optional<core::Instant> stop_by_;
  FrontThread* next_ = this;
};

class FrontThreads final : public HttpFront {
 public:
  ~FrontThreads() override {
    for (FrontThread& loop : loops_) loop.RequestStop();
    for (std::thread& thread : threads_) thread.join();
  }

  Status Begin(core::Context& context, const HttpFrontOptions& options) {
    const auto limits =
        std::make_shared<SharedLimits>(options.config.api_rate, ThreadCountOf(options.config));
    ASSIGN_OR_RETURN(address_, loops_.emplace_back(context, options, limits).Listen());
    while (loops_.size() < limits->threads) {
      RETURN_IF_ERROR(loops_.emplace_back(context, options, limits).ListenWith(&loops_.front()));
    }
    for (FrontThread& loop : loops_) {
      ::pthread_setname_np(threads_.emplace_back(&FrontThread::Run, &loop).native_handle(), "api");
    }
    return {};
  }
  const std::string& address() const override { return address_; }

 private:
  std::deque<FrontThread> loops_;
  std::vector<std::thread> threads_;
  std::string address_;
};

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the signature is released.
core::Result<std::unique_ptr<HttpFront>> HttpFront::Start(core::Context& context,
                                                          HttpFrontOptions options) {
  auto front = std::make_unique<FrontThreads>();
  RETURN_IF_ERROR(front->Begin(context, options));
  return std::unique_ptr<HttpFront>(std::move(front));
}
// NOLINTEND(performance-unnecessary-value-param)

}  // namespace homeport::router
