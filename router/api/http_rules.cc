#include "router/api/http_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <ctime>

#include "core/input.h"

namespace homeport::router {
namespace {

std::string LowerAscii(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

std::vector<std::string> CodingsOf(const std::vector<std::string_view>& lines) {
  std::vector<std::string> codings;
  for (std::string_view line : lines) {
    while (!line.empty()) {
      const size_t comma = std::min(line.find(','), line.size());
      const std::string_view coding = core::Trimmed(line.substr(0, comma));
      if (!coding.empty()) codings.push_back(LowerAscii(coding));
      line.remove_prefix(std::min(comma + 1, line.size()));
    }
  }
  return codings;
}

bool IsHostField(std::string_view value) {
  constexpr std::string_view kMarks = "-._~%!$&'()*+;=:[]";
  return std::ranges::all_of(value, [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           kMarks.find(c) != std::string_view::npos;
  });
}

ApiError HeadError(int http_status, const char* why) {
  return {http_status, core::Status::BadRequest(why), ""};
}

}  // namespace

std::optional<ApiError> CheckRequestHead(const RequestHead& head) {
  if (!head.transfer_encodings.empty()) {
    const std::vector<std::string> codings = CodingsOf(head.transfer_encodings);
    if (!head.is_http_1_1) return HeadError(400, "HTTP/1.0 has no Transfer-Encoding");
    if (codings.empty() || codings.back() != "chunked" ||
        std::ranges::count(codings, "chunked") > 1) {
      return HeadError(400, "Transfer-Encoding must end in a single \"chunked\"");
    }
    if (codings.size() > 1)
      return HeadError(501, "the only supported Transfer-Encoding is \"chunked\"");
  }
  if (head.hosts.size() > 1 || (head.hosts.empty() && head.is_http_1_1)) {
    return HeadError(400, "a request must have exactly one Host field");
  }
  if (!std::ranges::all_of(head.hosts, IsHostField)) {
    return HeadError(400, "the Host field is not HOST or HOST:PORT");
  }
  for (const std::string& coding : CodingsOf(head.content_encodings)) {
    if (coding != "identity")
      return HeadError(415, "Content-Encoding is not supported; send the body uncompressed");
  }
  return std::nullopt;
}

std::string_view OriginFormOf(std::string_view target) {
  if (target.starts_with('/')) return target;
  const size_t scheme_end = target.find("://");
  const std::string scheme = LowerAscii(target.substr(0, scheme_end));
  if (scheme_end == std::string_view::npos || (scheme != "http" && scheme != "https"))
    return target;
  const size_t path = target.find_first_of("/?", scheme_end + 3);
  return path == std::string_view::npos || target[path] == '?' ? "/" : target.substr(path);
}

std::string HttpDate(core::WallMs time) {
  // The names that strftime gives depend on the locale.
  static constexpr std::array kDays = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr std::array kMonths = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                         "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const std::time_t seconds = time.count() / 1000;
  std::tm utc = {};
  ::gmtime_r(&seconds, &utc);
  return fmt::format("{}, {:02} {} {} {:02}:{:02}:{:02} GMT", kDays.at(utc.tm_wday), utc.tm_mday,
                     kMonths.at(utc.tm_mon), utc.tm_year + 1900, utc.tm_hour, utc.tm_min,
                     utc.tm_sec);
}

core::Result<core::Instant> DeadlineAfter(core::Instant now, std::string_view text,
                                          std::string_view name) {
  constexpr uint32_t kTimeoutMsMax = 3'600'000;
  if (text.empty()) return core::Instant::max();
  uint32_t ms = 0;
  const char* const end = text.data() + text.size();
  if (std::from_chars(text.data(), end, ms).ptr != end || ms == 0 || ms > kTimeoutMsMax) {
    return core::Status::BadRequest(
        fmt::format("{} must be a whole number of milliseconds from 1 to {}", name, kTimeoutMsMax));
  }
  return now + std::chrono::milliseconds(ms);
}

std::string_view BearerTokenOf(std::string_view authorization) {
  constexpr std::string_view kScheme = "bearer ";
  const auto is_same = [](unsigned char given, char lower) { return std::tolower(given) == lower; };
  if (!std::ranges::equal(authorization.substr(0, kScheme.size()), kScheme, is_same)) return {};
  return authorization.substr(
      std::min(authorization.find_first_not_of(' ', kScheme.size()), authorization.size()));
}

}  // namespace homeport::router
