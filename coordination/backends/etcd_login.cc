#include "coordination/backends/etcd_login.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/input.h"
#include "core/io/files.h"
#include "core/json.h"

namespace homeport::coordination {
namespace {

constexpr uint64_t kPasswordBytesMax = 4096;
constexpr size_t kReasonBytesMax = 300;
constexpr core::Duration kLoginWithin = std::chrono::seconds(3);
constexpr core::Duration kLoginAgainAfter = std::chrono::milliseconds(250);

std::string MemberOf(std::string_view body, const char* name) {
  const nlohmann::json json = nlohmann::json::parse(body, nullptr, false);
  const auto found = json.find(name);
  return found != json.end() && found->is_string() ? found->get<std::string>() : "";
}

}  // namespace

bool EtcdLogin::Prepare(core::Instant now, const std::string& endpoint, HttpTransfers* transfers) {
  if (access_.user.empty() || has_token_) return true;
  if (transfer_ != 0 || now < again_at_) return false;
  const auto text = core::ReadTextFile(access_.password_file, kPasswordBytesMax);
  unreadable_ = text.status().message();
  const std::string password = text.ok() ? text->substr(0, text->find('\n')) : "";
  transfers->set_authorization("");
  transfer_ = transfers->Begin(endpoint + "/v3/auth/authenticate",
                               core::ToText({{"name", access_.user}, {"password", password}}),
                               kLoginWithin, HttpRepeat::kMay);
  return false;
}

bool EtcdLogin::OnEnd(core::Instant now, HttpTransfers::Id id, const HttpEnd& end,
                      HttpTransfers* transfers, std::string* failure) {
  if (id != transfer_) return false;
  transfer_ = 0;
  again_at_ = now + kLoginAgainAfter;
  const std::string token = end.code == 200 ? MemberOf(end.body, "token") : "";
  const std::string reason = unreadable_.empty() ? ReasonOf(end) : unreadable_;
  // The credentials may be configured before authentication is turned on.
  has_token_ = (!token.empty() && std::ranges::all_of(token, [](char c) { return c > ' '; })) ||
               reason.find("authentication is not enabled") != std::string::npos;
  *failure = has_token_ ? "" : fmt::format("cannot log in as {}: {}", access_.user, reason);
  if (has_token_) transfers->set_authorization(token);
  return true;
}

bool EtcdLogin::TakeRejection(std::string_view body) {
  const auto has = [&](std::string_view text) { return body.find(text) != std::string_view::npos; };
  if (access_.user.empty() || !(has("invalid auth token") || has("user name is empty") ||
                                has("revision of auth store is old"))) {
    return false;
  }
  has_token_ = false;
  return true;
}

std::string ReasonOf(const HttpEnd& end) {
  if (end.code == 0) return end.why;
  std::string reason = MemberOf(end.body, "message");
  if (reason.empty()) reason = end.body.substr(0, end.body.find('\n'));
  if (reason.empty()) reason = fmt::format("HTTP status {}", end.code);
  return core::EscapeControls(reason.substr(0, kReasonBytesMax));
}

}  // namespace homeport::coordination
