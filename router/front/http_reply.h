// HttpReply builds the text of a response in one string. Beast's message allocates each field, and
// its serializer costs more than the rest of a small response.
#pragma once

#include <fmt/format.h>

#include <boost/beast/http/field.hpp>
#include <boost/beast/http/status.hpp>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include "core/io/clock.h"
#include "router/api/http_rules.h"

namespace homeport::router {

class HttpReply {
 public:
  // It adds the fields Date, Connection and Content-Length by itself.
  HttpReply(int status, bool is_http_1_1, bool keep_alive, std::string body)
      : body_(std::move(body)) {
    namespace http = boost::beast::http;
    text_.reserve(kHeadBytes + body_.size());
    fmt::format_to(std::back_inserter(text_), "HTTP/1.{:d} {} {}\r\n", is_http_1_1, status,
                   std::string_view(http::obsolete_reason(static_cast<http::status>(status))));
    Add("Date", Date());
    if (status == 426) {
      Add("Connection", keep_alive ? "upgrade" : "upgrade, close");
    } else if (keep_alive != is_http_1_1) {
      Add("Connection", keep_alive ? "keep-alive" : "close");
    }
    if (status != 204) Add("Content-Length", std::to_string(body_.size()));
  }

  // A value is cut at a line break, so that it cannot add fields.
  void Add(std::string_view name, std::string_view value) {
    value = value.substr(0, std::min(value.find('\r'), value.find('\n')));
    text_.append(name).append(": ").append(value).append("\r\n");
  }
  void Add(boost::beast::http::field name, std::string_view value) {
    Add(std::string_view(to_string(name)), value);
  }

  // The response to HEAD has no body.
  std::string Text(bool has_body) && {
    text_ += "\r\n";
    if (has_body) text_ += body_;
    return std::move(text_);
  }

 private:
  static constexpr size_t kHeadBytes = 192;

  static const std::string& Date() {
    thread_local std::chrono::seconds second;
    thread_local std::string date;
    const auto now = std::chrono::floor<std::chrono::seconds>(core::WallNow());
    if (std::exchange(second, now) != now) date = HttpDate(now);
    return date;
  }

  std::string text_;
  std::string body_;
};

}  // namespace homeport::router
