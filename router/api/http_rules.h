// The rules of RFC 9110 and RFC 9112 that the HTTP parser leaves to its user. Pure and thread safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/time.h"
#include "router/api/api.h"

namespace homeport::router {

// The parts of a request's head that decide whether its body can be read. Each list has one element
// for each field line.
struct RequestHead {
  bool is_http_1_1 = true;
  std::vector<std::string_view> hosts = {};
  std::vector<std::string_view> transfer_encodings = {};
  std::vector<std::string_view> content_encodings = {};
};

// Returns the error to respond with, or nullopt if the head is acceptable. After an error the
// connection must be closed, because the end of the request may be unknown.
std::optional<ApiError> CheckRequestHead(const RequestHead& head);

// Returns the path and query of a request target, which may be a whole URL.
std::string_view OriginFormOf(std::string_view target);

// Returns the value of a Date field, such as "Sun, 06 Nov 1994 08:49:37 GMT".
std::string HttpDate(core::WallMs time);

// Returns the deadline for a timeout in milliseconds, or Instant::max() if `text` is empty. `name`
// names the field in the error.
core::Result<core::Instant> DeadlineAfter(core::Instant now, std::string_view text,
                                          std::string_view name);

// Returns the token in an Authorization header, or an empty string if it has no bearer token.
std::string_view BearerTokenOf(std::string_view authorization);

}  // namespace homeport::router
