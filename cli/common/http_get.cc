#include "cli/common/http_get.h"

#include <fmt/format.h>
#include <httplib.h>

#include "core/io/socket_address.h"

namespace homeport::cli {

core::Result<HttpAnswer> HttpGet(const std::string& address, const std::string& path,
                                 std::chrono::milliseconds timeout) {
  const auto no_answer = [&](const std::string& why) {
    return core::Status::Unavailable(
        fmt::format("no answer from http://{}{}: {}", address, path, why));
  };
  const auto where = core::SplitHostPort(address);
  if (!where) return no_answer("expected HOST:PORT");
  const core::Resolved found = core::ResolveWithin(*where, timeout);
  if (!found.ok()) return no_answer(found.status().message());
  httplib::Client client(found->front().Numeric().host, where->port);
  const auto us = std::chrono::microseconds(timeout).count();
  client.set_connection_timeout(us / 1000000, us % 1000000);
  client.set_read_timeout(us / 1000000, us % 1000000);
  const auto answer = client.Get(path.c_str(), {{"Host", address}});
  if (!answer) return no_answer(httplib::to_string(answer.error()));
  return HttpAnswer{answer->status, answer->body};
}

}  // namespace homeport::cli
