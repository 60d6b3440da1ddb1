#include "cli/common/http_get.h"

#include <fmt/format.h>
#include <httplib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "core/io/clock.h"
#include "core/io/socket_address.h"
#include "core/tls/blocking_stream.h"
#include "core/tls/security.h"

namespace homeport::cli {
namespace {

constexpr size_t kResponseReadMax = 16 << 20;

// The server sends one response, without chunks, and closes the connection.
core::Result<HttpAnswer> GetOverTls(int fd, const std::shared_ptr<core::Tls>& tls,
                                    const std::string& name, const std::string& request,
                                    core::Instant deadline) {
  core::BlockingStream stream(fd, deadline);
  std::string hello;
  auto session = core::TlsSession::Connect(tls, name, {}, &hello);
  std::string response;
  if (stream.Handshake(std::move(session), hello) && stream.Write(request)) {
    for (std::string more;
         response.size() < kResponseReadMax && !(more = stream.Read(kResponseReadMax)).empty();) {
      response += more;
    }
  }
  constexpr std::string_view kVersion = "HTTP/1.1 ";
  constexpr std::string_view kLength = "\r\nContent-Length: ";
  const size_t head_end = response.find("\r\n\r\n");
  const size_t length_at = response.find(kLength);
  if (response.starts_with(kVersion) && head_end != std::string::npos && length_at < head_end) {
    const auto number_at = [&](size_t at) { return std::strtoull(&response[at], nullptr, 10); };
    HttpAnswer answer{static_cast<int>(number_at(kVersion.size())), response.substr(head_end + 4)};
    if (answer.body.size() == number_at(length_at + kLength.size())) return answer;
  }
  const std::string& failure = stream.session()->failure();
  return core::Status::Unavailable(failure.empty() ? "the response is incomplete" : failure);
}

core::Result<HttpAnswer> ConnectAndGet(const core::SocketAddress& address,
                                       const std::shared_ptr<core::Tls>& tls,
                                       const std::string& name, const std::string& request,
                                       std::chrono::microseconds timeout) {
  const int fd = ::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return core::Status::Unavailable(std::strerror(errno));
  const timeval limit = {timeout.count() / 1'000'000, timeout.count() % 1'000'000};
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);  // It limits connect, too.
  auto answer = ::connect(fd, address.raw(), address.size) == 0
                    ? GetOverTls(fd, tls, name, request, core::SteadyNow() + 2 * timeout)
                    : core::Status::Unavailable(std::strerror(errno));
  ::close(fd);
  return answer;
}

}  // namespace

core::Result<HttpAnswer> HttpGet(const std::string& address, const std::string& path,
                                 std::chrono::milliseconds timeout) {
  const std::shared_ptr<core::Tls> tls = core::ProcessSecurity().tls;
  const auto no_answer = [&](const std::string& why) {
    return core::Status::Unavailable(
        fmt::format("no response from http{}://{}{}: {}", tls ? "s" : "", address, path, why));
  };
  const auto where = core::SplitHostPort(address);
  if (!where) return no_answer("expected HOST:PORT");
  const core::Resolved found = core::ResolveWithin(*where, timeout);
  if (!found.ok()) return no_answer(found.status().message());
  if (tls != nullptr) {
    tls->ReloadIfDue(core::SteadyNow());
    const auto answer = ConnectAndGet(
        found->front(), tls, address,
        fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n", path, address),
        timeout);
    return answer.ok() ? answer : no_answer(answer.status().message());
  }
  httplib::Client client(found->front().Numeric().host, where->port);
  const auto us = std::chrono::microseconds(timeout).count();
  client.set_connection_timeout(us / 1000000, us % 1000000);
  client.set_read_timeout(us / 1000000, us % 1000000);
  const auto answer = client.Get(path.c_str(), {{"Host", address}});
  if (!answer) return no_answer(httplib::to_string(answer.error()));
  return HttpAnswer{answer->status, answer->body};
}

}  // namespace homeport::cli
